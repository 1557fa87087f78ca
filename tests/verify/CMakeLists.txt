# `verify` with embedded leaders.
slipstream_python_test(verify_gate 50 MODULES test_gate test_gate_requests LABELS all)
slipstream_python_test(verify_keys 15 MODULES test_keys test_threads)
slipstream_python_test(verify_requests 15 MODULES test_requests)
