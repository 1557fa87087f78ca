# The tests of client libraries against `lead`, where they come with the registry's package. The others need a checkout:
# tests/suites/run --help.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(slipstream_add_suite suite seconds)  # then further arguments of `run`
  string(REPLACE - _ name suite_${suite})
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run ${suite} ${ARGN})
  set_tests_properties(${name} PROPERTIES
    LABELS kafka
    ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>"
    # What Go says of a module that is too new for it, as on Debian 12.
    SKIP_REGULAR_EXPRESSION "requires go >= |module requires Go "
    TIMEOUT ${seconds})
endfunction()

slipstream_add_suite(franz-go 600)
# Each takes 4 minutes on a busy machine, and as long again if Go has to compile it. Their tests have deadlines of a few seconds.
slipstream_add_suite(kafka-go 1200 --tries 3 --seconds 600)
slipstream_add_suite(sarama 1200 --tries 3 --seconds 600)
