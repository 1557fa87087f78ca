# `verify` with embedded leaders.
slipstream_python_table(verify_gate 80 MODULES test_gate test_gate_requests test_uncompared)
slipstream_python_test(service_files 10 MODULES test_service_files LABELS all)
slipstream_python_table(verify_steps 75 MODULES test_steps test_reports)
slipstream_python_test(verify_keys 15 MODULES test_keys test_threads)
slipstream_python_test(verify_waiting 60 MODULES test_waiting LABELS all)
slipstream_python_test(verify_requests 15 MODULES test_requests LABELS all)
slipstream_python_test(verify_records 10 MODULES test_records LABELS all)
