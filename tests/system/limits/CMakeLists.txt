# Requests that are cheap to send and could cost a broker much, sent to `lead`.
slipstream_python_test(limits 40 MODULES test_limits LABELS all)
# Responses, backups and files beyond their limits, given to the commands.
slipstream_python_test(input_limits 30 MODULES test_input_limits LABELS all)

# The table of shortages. Its sample has each shortage, and needs neither Kafka nor Go.
set(sample lead_lacks_memory lead_lacks_disk lead_as_follower_lacks_descriptors follow_lacks_bandwidth mirror_lacks_descriptors backup_lacks_disk)
list(TRANSFORM sample PREPEND test_shortages.ShortagesTest.test_)
slipstream_python_test(shortages_sample 45 MODULES ${sample} LABELS disk all)
slipstream_python_test(shortages 400 MODULES test_shortages LABELS disk kafka long)
set_tests_properties(shortages shortages_sample PROPERTIES RESOURCE_LOCK disk)
