# The table of situations: see README.md.
slipstream_python_test(situations 60 MODULES test_table LABELS all)
slipstream_python_table(situations_audits 50 MODULES test_audits)
slipstream_python_test(kafka_situations 130 MODULES test_with_kafka LABELS kafka long)
slipstream_python_test(kafka_situations_sample 40 MODULES test_with_kafka.WithKafkaTest.test_kafka_1_1
  LABELS kafka all)

add_executable(print_deliveries print_deliveries.cc)
target_link_libraries(print_deliveries PRIVATE slipstream_c slipstream_options)
slipstream_python_test(situations_library 45 MODULES test_library LABELS all)
