cmake_minimum_required(VERSION 4.4)
file(STRINGS include/slipstream/version.h version REGEX "define SLIPSTREAM_VERSION_[A-Z]+ [0-9]+$")
string(REGEX MATCHALL "[0-9]+" version "${version}")
list(JOIN version "." version)

# Without a build type CMake would not optimize. A plain `cmake -B build` gets the settings of the preset release.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR AND NOT CMAKE_BUILD_TYPE AND NOT DEFINED ENV{CMAKE_BUILD_TYPE}
    AND NOT CMAKE_GENERATOR MATCHES Multi-Config)
  message(STATUS "No CMAKE_BUILD_TYPE is set, so this build is optimized like the preset release")
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug, RelWithDebInfo or None" FORCE)
  set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG" CACHE STRING "The flags of the build type Release")
  set(levels_by_default ON)
endif()
project(slipstream VERSION ${version} LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)  # the installed headers need only C++20
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
if(PROJECT_IS_TOP_LEVEL)  # a host project would get a file with our sources only
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(SLIPSTREAM_TESTS "Build the unit tests and benchmarks" ${PROJECT_IS_TOP_LEVEL})
option(SLIPSTREAM_UNITY "Compile the files of a folder together: a whole build takes a fraction of the time" ON)
option(SLIPSTREAM_LEVELS "Optimize by folder, from -O2 to -Og, whatever the build type says" ${levels_by_default})
option(SLIPSTREAM_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(SLIPSTREAM_INSTALL "cmake --install also installs Slipstream, not only the project that contains it" ${PROJECT_IS_TOP_LEVEL})
set(SLIPSTREAM_SANITIZE "" CACHE STRING "Value for -fsanitize=, empty for none")
set(SLIPSTREAM_UNGROUPED "" CACHE STRING "Source files to compile one by one, so that a change of them builds quickly")

# The libraries build without tools/. The program and the tests need it.
set(has_tools OFF)
if(EXISTS ${PROJECT_SOURCE_DIR}/tools/CMakeLists.txt)
  set(has_tools ON)
endif()
# A project that contains Slipstream builds only the libraries that it links, unless it asks for more.
set(builds_everything OFF)
if(PROJECT_IS_TOP_LEVEL OR SLIPSTREAM_INSTALL OR SLIPSTREAM_TESTS)
  set(builds_everything ON)
endif()

include(cmake/toolchain.cmake)
include(cmake/required_packages.cmake)

# What every target of ours is compiled with, and no target of an embedder. A warning ends only .ci/run and scripts/check: another
# compiler or library may cause more of them.
add_library(slipstream_options INTERFACE)
target_link_libraries(slipstream_options INTERFACE slipstream_uses::headers)
target_compile_options(slipstream_options INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wcast-align -Wunused-result -Wno-missing-field-initializers
  -Wno-cpp  # Debian's Abseil includes <ciso646>, which has a #warning since C++20
  -fstack-protector-strong
  -fno-lto  # cmake/public_libraries.cmake can hide symbols only in machine code
  # For embedders who build a shared library, such as a Python module. Their process has room for our few thread-local bytes.
  -fPIC -ftls-model=initial-exec $<$<CXX_COMPILER_ID:GNU>:-fno-semantic-interposition>
  $<$<CXX_COMPILER_ID:Clang>:-Wno-gnu-zero-variadic-macro-arguments>
  $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
if(SLIPSTREAM_UNITY)
  # g++ takes the files that a grouped file includes for headers, and warns of their anonymous namespaces.
  target_compile_options(slipstream_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
else()
  target_compile_options(slipstream_options INTERFACE "SHELL:-include cstdint")  # as in cmake/precompiled_base.h
endif()
target_compile_definitions(slipstream_options INTERFACE
  SLIPSTREAM_VERSION="${PROJECT_VERSION}" $<$<CONFIG:Release>:_FORTIFY_SOURCE=2>)
if(SLIPSTREAM_SANITIZE)
  target_compile_options(slipstream_options INTERFACE -fsanitize=${SLIPSTREAM_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(slipstream_options INTERFACE -fsanitize=${SLIPSTREAM_SANITIZE})
endif()
if(SLIPSTREAM_SANITIZE STREQUAL thread)
  # g++ warns of each fence in Boost.Asio. ThreadSanitizer ignores them, and sees the mutexes beside them.
  target_compile_options(slipstream_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
endif()
if(SLIPSTREAM_FUZZ)
  target_compile_options(slipstream_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

# The program and the shared library run on systems with an older C++ library, so they contain their own. So they do
# with __extendbfsf2, which std::format calls and the libgcc_s of GCC 12 lacks. -static-libgcc would add a second unwinder.
set(own_runtime "")
if(PROJECT_IS_TOP_LEVEL AND NOT SLIPSTREAM_SANITIZE)
  set(own_runtime -static-libstdc++ LINKER:--exclude-libs,libstdc++.a LINKER:--undefined=__extendbfsf2 -lgcc)
endif()

set(third_party Threads::Threads absl::status absl::statusor absl::strings absl::btree absl::flat_hash_map absl::flat_hash_set
  slipstream_uses::liburing slipstream_uses::isal slipstream_uses::zstd slipstream_uses::lz4 slipstream_uses::zlib slipstream_uses::snappy
  OpenSSL::SSL OpenSSL::Crypto)
include(cmake/compiling.cmake)

# One library per folder, which links only folders below it: scripts/check-includes has the order.
# Ninja compiles them in the order of these lines. The largest come first, or else the other cores would wait for them at the end.
if(has_tools)
  add_subdirectory(tools)
endif()
foreach(folder broker session fetcher log embed controller audit settings throttle)
  add_subdirectory(${folder})
endforeach()
slipstream_objects_by_level(engine_objects log throttle session fetcher broker)
include(cmake/public_libraries.cmake)
include(cmake/c_library.cmake)

# The first part of scripts/demo. examples/ builds the same file with an installed Slipstream.
if(PROJECT_IS_TOP_LEVEL)
  add_executable(three_brokers EXCLUDE_FROM_ALL examples/three_brokers.cc)
  target_link_libraries(three_brokers PRIVATE slipstream_embed_replicas slipstream_embed_records slipstream_options)

  # For its test, and for trying it without an installation.
  file(GLOB key_value_sources CONFIGURE_DEPENDS examples/key-value/*.cc)
  slipstream_group_sources(grouped key_value ${key_value_sources})
  add_executable(key_value EXCLUDE_FROM_ALL ${grouped})
  target_link_libraries(key_value PRIVATE slipstream_embed_node slipstream_options)
  if(TARGET slipstream_embed_rocksdb)
    target_link_libraries(key_value PRIVATE slipstream_embed_rocksdb)
    target_compile_definitions(key_value PRIVATE WITH_ROCKSDB)
  endif()
endif()

include(GNUInstallDirs)
set(not_by_default EXCLUDE_FROM_ALL)
if(SLIPSTREAM_INSTALL)
  set(not_by_default)
endif()
include(cmake/install.cmake)

if(has_tools)
  slipstream_objects_by_level(tool_objects mirror copies backup link audit kraft controller restore verify common status doctor console tool)
  add_executable(slipstream tools/main.cc ${engine_objects} ${tool_objects})
  target_link_libraries(slipstream PRIVATE slipstream_tool slipstream_options)
  target_link_options(slipstream PRIVATE ${own_runtime})
  install(TARGETS slipstream RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT program ${not_by_default})
  if(PROJECT_IS_TOP_LEVEL AND NOT SLIPSTREAM_SANITIZE)
    include(packaging/package.cmake)
  endif()
endif()

if(SLIPSTREAM_TESTS AND has_tools)
  enable_testing()
  add_subdirectory(tests)
  add_subdirectory(bench)
endif()

if(NOT builds_everything)
  slipstream_exclude_from_all(${PROJECT_SOURCE_DIR})
endif()
