# Brokers with several threads. The modules long_*.py belong to scripts/test --long tsan and frozen.
slipstream_python_test(threads_order 10 MODULES test_order LABELS all)
slipstream_python_test(threads_memory 40 MODULES test_memory LABELS long)
