# The chaos run: see README.md. `scripts/test --long chaos` plays long seeds.
slipstream_python_test(chaos_judge 1 MODULES test_judge)
