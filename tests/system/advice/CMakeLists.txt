# The table of advice: see README.md.
slipstream_python_test(advice_sources 5 MODULES test_sources LABELS all)
slipstream_python_test(advice_sample 20 MODULES test_sample LABELS all)
slipstream_python_test(advice 240 MODULES rows_mirror rows_settings rows_backup rows_appends rows_log_dirs LABELS long)
slipstream_python_test(kafka_advice 250 MODULES rows_kafka LABELS kafka long)
