# The program as a mirror between embedded leaders.
slipstream_python_test(mirror_runs 60 MODULES test_options test_runs test_far.RequestSizeTest)
slipstream_python_test(mirror_moves 40 MODULES test_settings test_standby test_translate LABELS all)
slipstream_python_test(mirror_takeover 8 MODULES test_takeover)
slipstream_python_test(mirror_failback 20 MODULES test_failback LABELS all)
slipstream_python_test(mirror_audit 30 MODULES test_audit LABELS all)
slipstream_python_test(mirror_budget 20 MODULES test_budget LABELS all)
slipstream_python_test(mirror_emptied 30 MODULES test_emptied LABELS all)
slipstream_python_test(mirror_second 20 MODULES test_second_mirror LABELS all)
slipstream_python_test(mirror_names 25 MODULES test_names LABELS all)
slipstream_python_test(mirror_changed_source 20 MODULES test_changed_source LABELS all)
slipstream_python_test(mirror_sharing 30 MODULES test_sharing test_passing_faults LABELS all)
slipstream_python_test(mirror_shared_groups 70 MODULES test_shared_groups LABELS all)
slipstream_python_test(mirror_rebalance 30 MODULES test_rebalance LABELS all)
slipstream_python_test(start_requests 10 MODULES test_start_requests LABELS all)
slipstream_python_test(mirror_groups 20 MODULES test_group_costs test_group_patterns LABELS all)
slipstream_python_test(mirror_keys 30 MODULES test_repair_keys LABELS all)
slipstream_python_test(mirror_direction 40 MODULES test_direction test_left_out test_failures LABELS all)
slipstream_python_test(copy_threads 15 MODULES test_threads LABELS all)
# The rules of a copy also hold where another thread moves its records.
slipstream_python_test(mirror_on_threads 40 MODULES test_emptied test_repair_keys test_changed_source LABELS all
  ENVIRONMENT SLIPSTREAM_COPY_THREADS=2)
# All commands that copy, over a distant network.
slipstream_python_test(far_runs 60 MODULES test_far.FarTest LABELS all)
