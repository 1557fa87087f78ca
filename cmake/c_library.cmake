# libslipstream.so, the library behind <slipstream/slipstream.h>. It shows the linker only the functions of cmake/slipstream.map, and asks
# its users for nothing but an include path. libslipstream.a has the same functions.
set(c_abi 2)  # of the soname. It changes only if a program that is built today would stop working

add_library(slipstream_c SHARED ${engine_objects} $<TARGET_OBJECTS:slipstream_embed_c>)
add_library(slipstream::c ALIAS slipstream_c)
set(symbols ${PROJECT_SOURCE_DIR}/cmake/slipstream.map)
set_target_properties(slipstream_c PROPERTIES OUTPUT_NAME slipstream EXPORT_NAME c LINKER_LANGUAGE CXX
  SOVERSION ${c_abi} VERSION ${c_abi}.${PROJECT_VERSION} LINK_DEPENDS ${symbols})
target_include_directories(slipstream_c INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:include>)

# By files, because packaging/package.cmake points the absl:: targets to archives that Debian compiles without -fPIC.
set(archives)
set(c_on_disk)
if(TARGET slipstream_state)
  set(c_on_disk embed_rocksdb state)
endif()
set(c_folders embed embed_replicas embed_records embed_table embed_node ${c_on_disk} ${engine_folders})
foreach(folder ${c_folders})
  list(APPEND archives $<TARGET_FILE:slipstream_${folder}>)
  add_dependencies(slipstream_c slipstream_${folder})
endforeach()
set(c_abseil ${abseil})
if(slipstream_abseil_paths)
  set(c_abseil ${slipstream_abseil_paths})
endif()
foreach(library -Wl,--start-group ${archives} ${c_abseil} -Wl,--end-group ${others} slipstream_uses::pcre2 slipstream_uses::pugixml slipstream_options)
  target_link_libraries(slipstream_c PRIVATE $<BUILD_INTERFACE:${library}>)
endforeach()

if(c_on_disk)
  target_link_libraries(slipstream_c PRIVATE $<BUILD_INTERFACE:slipstream_uses::rocksdb>)
endif()

# nodelete: a thread that looks up a host name may outlive its handle, and so dlclose.
target_link_options(slipstream_c PRIVATE LINKER:--version-script=${symbols} LINKER:-z,nodelete LINKER:--as-needed ${own_runtime})
if(NOT SLIPSTREAM_SANITIZE)  # a sanitizer's functions are in the program
  target_link_options(slipstream_c PRIVATE LINKER:-z,defs)
endif()

# Programs in C, Go and Rust may be linked where the C++ library is older. The references to __cxa_pure_virtual are weak, and would not
# take it from its archive.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.a OUTPUT_VARIABLE cxx_archive OUTPUT_STRIP_TRAILING_WHITESPACE)
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-libgcc-file-name OUTPUT_VARIABLE gcc_archive OUTPUT_STRIP_TRAILING_WHITESPACE)
slipstream_public_library(c_static SYMBOLS slipstream_* OBJECTS ${engine_objects} $<TARGET_OBJECTS:slipstream_embed_c> USED ${c_folders}
  ARCHIVES --undefined=__cxa_pure_virtual ${cxx_archive} ${gcc_archive})
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/c_static.o APPEND
    COMMAND python3 -B ${PROJECT_SOURCE_DIR}/packaging/unrelax_pushes.py ${PROJECT_BINARY_DIR}/c_static.o)
endif()
add_dependencies(slipstream_c_static slipstream_embed_c)
set_target_properties(slipstream_c_static PROPERTIES OUTPUT_NAME slipstream)
list(APPEND public_archives slipstream_c_static)

# The system's libraries that the archive needs, by name: cgo refuses the flags in abseil's own .pc files.
list(TRANSFORM slipstream_abseil REPLACE "^lib([^.]+).*" "\\1" OUTPUT_VARIABLE c_system_libraries)
list(APPEND c_system_libraries uring isal zstd lz4 z snappy ssl crypto pcre2-8 pugixml m pthread)
if(c_on_disk)
  list(PREPEND c_system_libraries rocksdb)
endif()
list(TRANSFORM c_system_libraries PREPEND -l)
cmake_path(GET OPENSSL_SSL_LIBRARY PARENT_PATH libraries_folder)
if(NOT libraries_folder MATCHES "^(/usr)?/lib")  # such as that of conda-forge
  list(PREPEND c_system_libraries -L${libraries_folder} -Wl,-rpath,${libraries_folder})
endif()
list(JOIN c_system_libraries " " c_system_libraries)

# Our own part of that library as one object. scripts/release adds the other libraries to it.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(c_object
    COMMAND ${CMAKE_LINKER} -r -o slipstream_c.o $<TARGET_OBJECTS:slipstream_embed_c> --start-group ${archives} --end-group
    COMMAND_EXPAND_LISTS VERBATIM)
  add_dependencies(c_object slipstream_embed_c)
endif()
