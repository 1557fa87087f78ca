# One test program per folder under test; a test file mirrors the header it tests.
#
# scripts/test selects tests by their labels. A test declares these:
#   all       only --all runs it
#   long      only --long tables runs it
#   quick     --all runs it in the quick build, because it needs a program of unit tests or benchmarks
#   cxx       unit tests and simulators, which --long runs under the sanitizers
#   kafka     needs a JVM
#   disk      needs root and loop devices
#   bindings  needs Rust and Go
# slipstream_add_test derives these:
#   plain     it has neither all nor long, so plain scripts/test runs it; it also gets the label quick
#   engine    a plain test of the engine, which is built and run first
#   release   --all runs it in the optimized build
#   tests/FOLDER  each folder of its path: a test in tests/tools/mirror has one label for tools and one for mirror
#
# Plain ctest sees the plain tests that need no JVM. With `-C all` it sees those of --all, and with `-C long` every test.
cmake_minimum_required(VERSION 4.4)
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

# The environment that scripts/setup installs has cryptography, which Debian's package gives only to Debian's Python.
execute_process(COMMAND ${PROJECT_SOURCE_DIR}/scripts/setup --tools OUTPUT_VARIABLE tools OUTPUT_STRIP_TRAILING_WHITESPACE)
if(EXISTS ${tools}/python)
  set(Python3_EXECUTABLE ${tools}/python)
endif()

# The time limits end a test that hangs. They leave room for a machine that is busy with other work.
set(cxx_test_seconds 900)
if(SLIPSTREAM_SANITIZE)
  set(cxx_test_seconds 7200)
endif()

# Without RocksDB, the tests that all state backends share skip that backend, and its own tests are not built.
set(state_library slipstream_state)
set(without_library "")
set(table_on_disk slipstream_embed_rocksdb)
if(NOT TARGET slipstream_state)
  set(state_library slipstream_log)
  set(table_on_disk "")
  file(GLOB without_library log/state/rocksdb/*_test.cc)
endif()

# LABEL_tests builds what the tests with that label run. So does folder_FOLDER for the plain tests of a folder.
foreach(label cxx engine plain quick release long)
  add_custom_target(${label}_tests)
endforeach()
foreach(label release long)  # some of these tests install the build
  add_dependencies(${label}_tests slipstream slipstream_c ${public_archives} slipstream-link-sim durable_writer print_deliveries)
endforeach()
set(engine_programs "^((log|throttle|session|fetcher|broker|controller|library|table|c)_tests|slipstream-sim)$")

# Adds a test that runs COMMAND in the repository's root. NEEDS names the targets that it runs. FOLDER is the calling one by default.
# `cost` is about the seconds that it takes: ctest starts the most costly tests first.
function(slipstream_add_test name cost)
  cmake_parse_arguments(PARSE_ARGV 2 test "" "FOLDER;TIMEOUT" "COMMAND;NEEDS;LABELS;ENVIRONMENT")
  if(NOT test_FOLDER)
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/tests OUTPUT_VARIABLE test_FOLDER)
  endif()
  string(REPLACE / ";" folders ${test_FOLDER})

  list(TRANSFORM folders PREPEND tests/ OUTPUT_VARIABLE labels)
  list(APPEND labels ${test_LABELS})
  if(NOT all IN_LIST labels AND NOT long IN_LIST labels)
    list(APPEND labels plain quick)
    if(test_NEEDS MATCHES "${engine_programs}")
      list(APPEND labels engine)
    endif()
    foreach(folder ${folders})
      if(NOT TARGET folder_${folder})
        add_custom_target(folder_${folder})
      endif()
      add_dependencies(folder_${folder} ${test_NEEDS})
    endforeach()
  elseif(all IN_LIST labels AND NOT quick IN_LIST labels)
    list(APPEND labels release)
  endif()

  foreach(label ${labels})
    if(TARGET ${label}_tests)
      add_dependencies(${label}_tests ${test_NEEDS})
    endif()
  endforeach()

  set(seen_with "")
  if(long IN_LIST labels)
    set(seen_with CONFIGURATIONS long)
  elseif(all IN_LIST labels OR kafka IN_LIST labels)
    set(seen_with CONFIGURATIONS all long)
  endif()
  # scripts/test has six slots. A test that computes, or starts a JVM, takes two. The others mostly wait.
  set(slots 1)
  if(cxx IN_LIST labels OR kafka IN_LIST labels)
    set(slots 2)
  endif()

  add_test(NAME ${name} COMMAND ${test_COMMAND} ${seen_with} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES COST ${cost} PROCESSORS ${slots} TIMEOUT ${test_TIMEOUT}
    LABELS "${labels}" ENVIRONMENT "${test_ENVIRONMENT}")
endfunction()

# Further arguments are the program's, and then FOLDER and LABELS.
function(slipstream_cxx_test name cost program)
  cmake_parse_arguments(PARSE_ARGV 3 test "" "FOLDER" "LABELS")
  slipstream_add_test(${name} ${cost} COMMAND ${program} ${test_UNPARSED_ARGUMENTS} NEEDS ${program}
    FOLDER ${test_FOLDER} LABELS cxx ${test_LABELS} TIMEOUT ${cxx_test_seconds})
  set_tests_properties(${name} PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  if(SLIPSTREAM_SANITIZE STREQUAL thread)
    set_tests_properties(${name} PROPERTIES ENVIRONMENT TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/support/tsan.supp)
  endif()
endfunction()

# Runs unittest from the repository's root, on MODULES of the calling folder or else on its every test_*.py.
# With SAMPLE it runs only every third case.
function(slipstream_python_test name cost)
  cmake_parse_arguments(PARSE_ARGV 2 test "SAMPLE" "PYTHON" "MODULES;LABELS;ENVIRONMENT")
  if(NOT test_PYTHON)
    set(test_PYTHON ${Python3_EXECUTABLE})
  endif()
  if(NOT test_MODULES)
    file(GLOB test_MODULES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
    list(TRANSFORM test_MODULES REPLACE "\\.py$" "")
  endif()
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE package)
  string(REPLACE / . package ${package})
  list(TRANSFORM test_MODULES PREPEND ${package}.)
  math(EXPR seconds "600 + 3 * ${cost}")
  math(EXPR own_seconds "${seconds} - 40")  # the test ends its processes before ctest kills it
  list(APPEND test_ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream> SLIPSTREAM_TEST_SECONDS=${own_seconds})
  set(runner unittest -v)
  if(test_SAMPLE)
    set(runner tests.support.sample)
  endif()
  slipstream_add_test(${name} ${cost} COMMAND ${test_PYTHON} -B -m ${runner} ${test_MODULES} NEEDS slipstream
    LABELS ${test_LABELS} TIMEOUT ${seconds} ENVIRONMENT ${test_ENVIRONMENT})
endfunction()

# A long table of a command: --long tables runs it whole, and --all runs NAME_sample. Further arguments are MODULES and ENVIRONMENT.
function(slipstream_python_table name cost)
  math(EXPR third "${cost} / 3")
  slipstream_python_test(${name} ${cost} ${ARGN} LABELS long)
  slipstream_python_test(${name}_sample ${third} SAMPLE ${ARGN} LABELS all)
endfunction()

# Lets only one of these tests run at a time. It is for tests that load all cores with compilers, and for those that such a load
# can break: their brokers have sessions of a few seconds, or their clients such deadlines.
function(slipstream_keep_apart)
  set_tests_properties(${ARGN} PROPERTIES RESOURCE_LOCK cores)
endfunction()

# Most tests run their code once, and optimizing it would take longer than running it.
set(unoptimized -O0 -U_FORTIFY_SOURCE)
slipstream_declare_level(tests FLAGS ${unoptimized} HEADERS <cmake/precompiled_engine.h> <gmock/gmock.h> <gtest/gtest.h> LIBRARIES GTest::gmock)

# The only file that knows where the sources are, so that a compiler cache serves other clones too.
set(test_data ${CMAKE_CURRENT_SOURCE_DIR}/support/test_data.cc)
set_source_files_properties(${test_data} PROPERTIES
  COMPILE_DEFINITIONS SLIPSTREAM_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}" SKIP_PRECOMPILE_HEADERS ON)
set(test_run ${CMAKE_CURRENT_SOURCE_DIR}/support/run.cc)
add_library(slipstream_test_base STATIC ${test_run} ${test_data})
slipstream_use_level(slipstream_test_base tests)
# It needs the session, because g++ 16 compiles the inline coroutines of the precompiled headers even if nothing calls them.
target_link_libraries(slipstream_test_base PUBLIC slipstream_log slipstream_session slipstream_options GTest::gmock)

# The preset release optimizes it, because the simulators and the crash tests spend their time in it.
file(GLOB support CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cc)
list(REMOVE_ITEM support ${test_run} ${test_data})
slipstream_library(test_support "${support}" slipstream_fetcher slipstream_test_base)

include(slow_cases.cmake)

# Builds NAME_tests and adds it as the test NAME, and its slow cases as NAME_slow.
# OPTIMIZED is for simulations, which repeat their code thousands of times: only --all runs them, in the optimized build.
function(slipstream_test_program name cost)
  cmake_parse_arguments(PARSE_ARGV 2 test "OPTIMIZED" "FOLDER" "SOURCES;LIBRARIES")
  slipstream_group_sources(grouped ${name}_tests ${test_SOURCES})
  add_executable(${name}_tests ${grouped})
  target_link_libraries(${name}_tests PRIVATE ${test_LIBRARIES} slipstream_test_support GTest::gtest_main)
  if(test_OPTIMIZED)
    slipstream_use_level(${name}_tests O1)
    slipstream_cxx_test(${name} ${cost} ${name}_tests FOLDER ${test_FOLDER} LABELS all)
    return()
  endif()

  slipstream_use_level(${name}_tests tests)
  set(filter "")
  if(slow_in_${name})
    list(JOIN slow_in_${name} ":" slow)
    set(labels all quick)
    if(test_FOLDER MATCHES "^tools/")
      set(labels long)
    endif()
    slipstream_cxx_test(${name}_slow 60 ${name}_tests --gtest_filter=${slow} FOLDER ${test_FOLDER} LABELS ${labels})
    set(filter --gtest_filter=-${slow})
  endif()
  slipstream_cxx_test(${name} ${cost} ${name}_tests ${filter} FOLDER ${test_FOLDER})
endfunction()

file(GLOB crash_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/log/crash/*_test.cc)
slipstream_test_program(log_crash 50 OPTIMIZED FOLDER log SOURCES ${crash_tests} LIBRARIES slipstream_log)

function(slipstream_tests name cost)  # then the libraries under test, and the FOLDER if that is not the name
  cmake_parse_arguments(PARSE_ARGV 2 test "" "FOLDER" "")
  if(NOT test_FOLDER)
    set(test_FOLDER ${name})
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${test_FOLDER}/*_test.cc)
  list(REMOVE_ITEM sources ${crash_tests} ${without_library})
  slipstream_test_program(${name} ${cost} FOLDER ${test_FOLDER} SOURCES ${sources} LIBRARIES ${test_UNPARSED_ARGUMENTS})
endfunction()

slipstream_tests(log 40 ${state_library})
if(without_library)
  target_compile_definitions(log_tests PRIVATE SLIPSTREAM_WITHOUT_ROCKSDB)
endif()
slipstream_tests(throttle 1 slipstream_throttle)
slipstream_tests(session 30 slipstream_broker)  # these two have a broker of ours to talk to
slipstream_tests(fetcher 40 slipstream_broker)
slipstream_tests(broker 20 slipstream_broker)
slipstream_tests(controller 1 slipstream_controller)
slipstream_tests(settings 1 slipstream_settings)
slipstream_tests(audit 1 slipstream_audit)
slipstream_tests(library 10 slipstream_embed slipstream_embed_replicas slipstream_embed_records FOLDER embed/library)
slipstream_tests(table 20 slipstream_embed_table ${table_on_disk} FOLDER embed/table)
if(NOT table_on_disk)
  target_compile_definitions(table_tests PRIVATE SLIPSTREAM_WITHOUT_ROCKSDB)
endif()
slipstream_tests(node 20 slipstream_embed_node FOLDER embed/node)
slipstream_tests(tool 10 slipstream_tool FOLDER tools/cli)
slipstream_tests(doctor_checks 1 slipstream_doctor FOLDER tools/doctor)
slipstream_tests(console 1 slipstream_console FOLDER tools/console)
slipstream_tests(status 1 slipstream_status FOLDER tools/status)
slipstream_tests(common 1 slipstream_common FOLDER tools/common)
slipstream_tests(mirror 1 slipstream_mirror FOLDER tools/mirror)
slipstream_tests(copies 1 slipstream_copies FOLDER tools/copies)
slipstream_tests(kraft 1 slipstream_kraft FOLDER tools/kraft)
slipstream_tests(backup 20 slipstream_backup FOLDER tools/backup)
slipstream_tests(link 1 slipstream_link FOLDER tools/link)
slipstream_tests(restore 1 slipstream_restore FOLDER tools/restore)
slipstream_tests(verify 1 slipstream_verify FOLDER tools/verify)

# The C interface, through the shared library and nothing else of ours.
file(GLOB c_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/embed/c/*_test.cc)
slipstream_group_sources(grouped c_tests ${c_tests})
add_executable(c_tests ${grouped})
target_include_directories(c_tests PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(c_tests PRIVATE ${unoptimized})
target_link_libraries(c_tests PRIVATE slipstream_c slipstream_options GTest::gmock GTest::gtest_main)
slipstream_cxx_test(c 10 c_tests FOLDER embed/c)

foreach(folder sim fuzz controller embed/bindings embed/key_value embed/members embed/node embed/promises packaging released scripts)
  add_subdirectory(${folder})
endforeach()
file(GLOB_RECURSE lists CONFIGURE_DEPENDS tools/CMakeLists.txt system/CMakeLists.txt)
foreach(list ${lists})
  cmake_path(GET list PARENT_PATH folder)
  add_subdirectory(${folder})
endforeach()

# tests/embed is a project of its own, which uses an installed Slipstream.
set(embed_test FOLDER embed TIMEOUT 900 NEEDS slipstream COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/run ${PROJECT_BINARY_DIR})
slipstream_add_test(embed 60 ${embed_test} installed LABELS all)
slipstream_add_test(embed_rest 60 ${embed_test} rest LABELS long)
slipstream_keep_apart(embed embed_rest)
