# The program as a mirror between embedded leaders.
slipstream_python_test(mirror_runs 60)
