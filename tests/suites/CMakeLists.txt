# The tests of client libraries against `lead`, where they come with the registry's package. The others need a checkout:
# python3 -m tests.suites --help. They fail if Go is too old to build them.
function(slipstream_add_suite suite seconds)  # then further arguments of the runner
  string(REPLACE - _ name suite_${suite})
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B -m tests.suites ${suite} ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    LABELS "kafka;all;tests/suites"
    COST ${seconds}
    ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>"
    TIMEOUT 1500)  # the first run has to compile the suite too
  slipstream_keep_apart(${name})
endfunction()

slipstream_add_suite(franz-go 60)
# Their tests have deadlines of a few seconds, which a busy machine misses. So a test fails only if it fails three times. scripts/test
# names those that passed only when tried again.
slipstream_add_suite(kafka-go 240 --tries 3)
slipstream_add_suite(sarama 240 --tries 3 --seconds 900)
