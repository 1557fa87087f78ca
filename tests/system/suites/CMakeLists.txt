# The tests of client libraries against `lead`, where they come with the registry's package. The others need a checkout:
# python3 -m tests.system.suites --help. They fail if Go is too old to build them.
function(slipstream_add_suite suite size seconds)  # size is all or long; further arguments go to the runner
  string(REPLACE - _ name suite_${suite})
  slipstream_add_test(${name} ${seconds}
    TIMEOUT 1500  # the first run has to compile the suite too
    LABELS kafka ${size}
    ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream>
    NEEDS slipstream
    COMMAND ${Python3_EXECUTABLE} -B -m tests.system.suites ${suite} ${ARGN})
  slipstream_keep_apart(${name})
endfunction()

slipstream_add_suite(franz-go long 60)
# Their tests have deadlines of a few seconds, which a busy machine misses. So a test fails only if it fails three times. scripts/test
# names those that passed only when tried again.
slipstream_add_suite(kafka-go long 240 --tries 3)
slipstream_add_suite(sarama long 240 --tries 3 --seconds 900)
