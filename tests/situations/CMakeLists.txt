# The table of situations: see README.md.
slipstream_python_test(situations 80 MODULES test_table)
slipstream_python_test(kafka_situations 170 MODULES test_with_kafka LABELS kafka all ENVIRONMENT SLIPSTREAM_KAFKA_VERSION=4.1.0)
