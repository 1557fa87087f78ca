# Samples of the table of sabotage: see README.md. `scripts/test --long sabotage endurance` runs the rest.
slipstream_python_test(sabotage 25 MODULES test_reader test_sample.CompletenessTest test_sample.LeadTest LABELS all)
slipstream_python_test(kafka_sabotage 110 MODULES test_sample.KafkaTest LABELS kafka long)
