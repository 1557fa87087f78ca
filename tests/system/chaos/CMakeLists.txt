# The chaos run: see README.md. `scripts/test --long chaos` plays long seeds.
slipstream_python_test(chaos_judge 1 MODULES test_judge)
slipstream_python_test(kafka_chaos 150 MODULES test_seed LABELS kafka long)
