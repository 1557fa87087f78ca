# The program as a mirror between embedded leaders.
slipstream_python_test(mirror_runs 60 MODULES test_options test_runs test_far.RequestSizeTest)
# All commands that copy, over a long link.
slipstream_python_test(far_runs 60 MODULES test_far.FarTest LABELS all)
