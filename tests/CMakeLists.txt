# One test program per folder under test; a test file mirrors the header it tests.
#
# scripts/test selects tests by their labels:
#   cxx    unit tests and simulators, which --long runs under the sanitizers
#   all    only --all runs it
#   kafka  needs a JVM
#   disk   needs root and loop devices
#   bindings  needs Rust and Go
#   engine    a test of the engine, which plain scripts/test builds and runs first
#   tests/FOLDER  where the test lies
# The COST of a test is about the seconds that it takes. ctest starts the most costly tests first.
find_package(GTest REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# The time limits end a test that hangs. They leave room for a machine that is busy with other work.
set(cxx_test_seconds 900)
if(SLIPSTREAM_SANITIZE)
  set(cxx_test_seconds 7200)
endif()

# These targets build what a selection of tests runs. So does folder_FOLDER for the tests of a folder that lack the label all.
add_custom_target(cxx_tests)
add_custom_target(engine_tests)
add_custom_target(plain_tests)
set(engine_programs "^((log|log_crash|throttle|session|fetcher|broker|controller|library|c|sim)_tests|slipstream-sim)$")

# Labels a test with ARGN and with its folder, and has its program built for the selections that include it.
function(slipstream_label_test name folder program)
  set(labels ${ARGN} tests/${folder})
  if(NOT all IN_LIST labels)
    if(NOT TARGET folder_${folder})
      add_custom_target(folder_${folder})
    endif()
    add_dependencies(folder_${folder} ${program})
    add_dependencies(plain_tests ${program})
    if(program MATCHES "${engine_programs}")
      add_dependencies(engine_tests ${program})
      list(APPEND labels engine)
    endif()
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}")
endfunction()

# Further arguments are the program's. FOLDER is the calling one by default.
function(slipstream_cxx_test name cost program)
  cmake_parse_arguments(PARSE_ARGV 3 test "" "FOLDER" "LABELS")
  if(NOT test_FOLDER)
    get_filename_component(test_FOLDER ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  endif()
  add_dependencies(cxx_tests ${program})
  add_test(NAME ${name} COMMAND ${program} ${test_UNPARSED_ARGUMENTS})
  slipstream_label_test(${name} ${test_FOLDER} ${program} cxx ${test_LABELS})
  set_tests_properties(${name} PROPERTIES COST ${cost} TIMEOUT ${cxx_test_seconds})
  if(SLIPSTREAM_SANITIZE STREQUAL thread)
    set_tests_properties(${name} PROPERTIES ENVIRONMENT TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/support/tsan.supp)
  endif()
endfunction()

# Runs unittest from the repository's root, on MODULES of the calling folder or else on its every test_*.py.
function(slipstream_python_test name cost)
  cmake_parse_arguments(PARSE_ARGV 2 test "" "PYTHON" "MODULES;LABELS;ENVIRONMENT")
  if(NOT test_PYTHON)
    set(test_PYTHON ${Python3_EXECUTABLE})
  endif()
  if(NOT test_MODULES)
    file(GLOB test_MODULES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
    list(TRANSFORM test_MODULES REPLACE "\\.py$" "")
  endif()
  get_filename_component(package ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  list(TRANSFORM test_MODULES PREPEND tests.${package}.)
  math(EXPR seconds "600 + 3 * ${cost}")
  math(EXPR own_seconds "${seconds} - 40")  # the test ends its processes before ctest kills it
  list(APPEND test_ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream> SLIPSTREAM_TEST_SECONDS=${own_seconds})
  add_test(NAME ${name} COMMAND ${test_PYTHON} -B -m unittest -v ${test_MODULES} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  slipstream_label_test(${name} ${package} slipstream ${test_LABELS})
  set_tests_properties(${name} PROPERTIES COST ${cost} TIMEOUT ${seconds} ENVIRONMENT "${test_ENVIRONMENT}")
endfunction()

# Lets only one of these tests run at a time. It is for tests that load all cores with compilers, and for those that such a load
# can break: their brokers have sessions of a few seconds, or their clients such deadlines.
function(slipstream_keep_apart)
  set_tests_properties(${ARGN} PROPERTIES RESOURCE_LOCK cores)
endfunction()

# Most tests run their code once, and optimizing it would take longer than running it.
set(unoptimized -O0 -U_FORTIFY_SOURCE)
slipstream_declare_level(O0 FLAGS ${unoptimized} HEADERS <cmake/precompiled_engine.h> <gmock/gmock.h> <gtest/gtest.h> LIBRARIES GTest::gmock)

# The only file that knows where the sources are, so that a compiler cache serves other clones too.
set(test_data ${CMAKE_CURRENT_SOURCE_DIR}/support/test_data.cc)
set_source_files_properties(${test_data} PROPERTIES
  COMPILE_DEFINITIONS SLIPSTREAM_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}" SKIP_PRECOMPILE_HEADERS ON)
set(test_run ${CMAKE_CURRENT_SOURCE_DIR}/support/run.cc)
add_library(slipstream_test_base STATIC ${test_run} ${test_data})
slipstream_use_level(slipstream_test_base O0)
target_link_libraries(slipstream_test_base PUBLIC slipstream_log slipstream_options GTest::gmock)

# Optimized, because the simulators and the crash tests spend their time in it.
file(GLOB support CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cc)
list(REMOVE_ITEM support ${test_run} ${test_data})
slipstream_library(test_support "${support}" slipstream_fetcher slipstream_test_base)

include(slow_cases.cmake)

# Builds NAME_tests and adds it as the test NAME, and its slow cases as NAME_slow.
# OPTIMIZED is for tests that repeat their code thousands of times.
function(slipstream_test_program name cost)
  cmake_parse_arguments(PARSE_ARGV 2 test "OPTIMIZED" "FOLDER" "SOURCES;LIBRARIES")
  slipstream_group_sources(grouped ${name}_tests ${test_SOURCES})
  add_executable(${name}_tests ${grouped})
  target_link_libraries(${name}_tests PRIVATE ${test_LIBRARIES} slipstream_test_support GTest::gtest_main)
  if(test_OPTIMIZED)
    slipstream_use_level(${name}_tests O1)
  else()
    slipstream_use_level(${name}_tests O0)
  endif()

  set(filter "")
  if(slow_in_${name})
    list(JOIN slow_in_${name} ":" slow)
    slipstream_cxx_test(${name}_slow 60 ${name}_tests --gtest_filter=${slow} FOLDER ${test_FOLDER} LABELS all)
    set(filter --gtest_filter=-${slow})
  endif()
  slipstream_cxx_test(${name} ${cost} ${name}_tests ${filter} FOLDER ${test_FOLDER})
endfunction()

file(GLOB crash_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/log/crash/*_test.cc)
slipstream_test_program(log_crash 10 OPTIMIZED FOLDER log SOURCES ${crash_tests} LIBRARIES slipstream_log)

function(slipstream_tests folder cost)  # then the libraries under test
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_test.cc)
  list(REMOVE_ITEM sources ${crash_tests})
  slipstream_test_program(${folder} ${cost} FOLDER ${folder} SOURCES ${sources} LIBRARIES ${ARGN})
endfunction()

slipstream_tests(log 40 slipstream_state)
slipstream_tests(throttle 1 slipstream_throttle)
slipstream_tests(session 30 slipstream_broker)  # these two have a broker of ours to talk to
slipstream_tests(fetcher 40 slipstream_broker)
slipstream_tests(broker 20 slipstream_broker)
slipstream_tests(controller 1 slipstream_controller)
slipstream_tests(settings 1 slipstream_command_settings)
slipstream_tests(library 10 slipstream_embed_replicas slipstream_embed_records)
slipstream_tests(kraft 1 slipstream_kraft)
slipstream_tests(mirror 1 slipstream_mirror)
slipstream_tests(audit 1 slipstream_audit)
slipstream_tests(link 1 slipstream_link)
slipstream_tests(backup 20 slipstream_backup)
slipstream_tests(jobs 1 slipstream_jobs)
slipstream_tests(tool 10 slipstream_tool)

# The C interface, through the shared library and nothing else of ours.
file(GLOB c_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/c/*_test.cc)
slipstream_group_sources(grouped c_tests ${c_tests})
add_executable(c_tests ${grouped})
target_include_directories(c_tests PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(c_tests PRIVATE ${unoptimized})
target_link_libraries(c_tests PRIVATE slipstream_c slipstream_options GTest::gmock GTest::gtest_main)
slipstream_cxx_test(c 10 c_tests FOLDER c)

# Consumer groups once more, with the address sanitizer: their requests wait for each other, and keep references meanwhile.
# Only what uses the groups is compiled for it, in one file. Since 2023 abseil's hash tables have another layout with the sanitizer, and
# the system's library is built without.
if(NOT SLIPSTREAM_SANITIZE AND absl_VERSION VERSION_LESS 20230125)
  file(GLOB groups CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/broker/groups/*.cc ${PROJECT_SOURCE_DIR}/log/state/heap_*.cc
    ${PROJECT_SOURCE_DIR}/log/state/state_*.cc
    ${CMAKE_CURRENT_SOURCE_DIR}/broker/groups/*_test.cc)
  slipstream_group_sources(grouped groups_sanitized_tests ${groups} ${PROJECT_SOURCE_DIR}/broker/partition/delayed_operation.cc
    ${PROJECT_SOURCE_DIR}/broker/partition/timing_wheel.cc ${test_run})
  add_executable(groups_sanitized_tests ${grouped} ${test_data})
  target_compile_options(groups_sanitized_tests PRIVATE -fsanitize=address -fno-omit-frame-pointer ${unoptimized})
  # Abseil's trees have another layout with the sanitizer too. So the state backend is compiled once more, and used instead of the library's.
  target_link_options(groups_sanitized_tests PRIVATE -fsanitize=address -Wl,--allow-multiple-definition)
  target_link_libraries(groups_sanitized_tests PRIVATE slipstream_session slipstream_options GTest::gmock GTest::gtest_main)
  slipstream_cxx_test(groups_sanitized 1 groups_sanitized_tests FOLDER broker LABELS all)
  set_tests_properties(groups_sanitized PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_leaks=0)
endif()

add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(kafka)
add_subdirectory(backup)
add_subdirectory(bindings)
add_subdirectory(chaos)
add_subdirectory(controller)
add_subdirectory(disk)
add_subdirectory(doctor)
add_subdirectory(follow)
add_subdirectory(guides)
add_subdirectory(hosted)
add_subdirectory(http)
add_subdirectory(input)
add_subdirectory(limits)
add_subdirectory(mirror)
add_subdirectory(packaging)
add_subdirectory(produce)
add_subdirectory(released)
add_subdirectory(restore)
add_subdirectory(sabotage)
add_subdirectory(schemas)
add_subdirectory(scripts)
add_subdirectory(situations)
add_subdirectory(suites)
add_subdirectory(threads)
add_subdirectory(verify)

# tests/embed is a project of its own, which uses an installed Slipstream.
add_test(NAME embed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/run ${PROJECT_BINARY_DIR} installed)
add_test(NAME embed_rest COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/run ${PROJECT_BINARY_DIR} rest)
set_tests_properties(embed embed_rest PROPERTIES COST 60 TIMEOUT 900 LABELS "all;tests/embed")
slipstream_keep_apart(embed embed_rest)
