# The table of situations: see README.md.
slipstream_python_test(situations 60 MODULES test_table)
slipstream_python_test(verify_requests 15 MODULES test_verify_requests)
slipstream_python_test(kafka_situations 130 MODULES test_with_kafka LABELS kafka all ENVIRONMENT SLIPSTREAM_KAFKA_VERSION=4.1.0)
