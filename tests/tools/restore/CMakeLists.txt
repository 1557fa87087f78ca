# `restore` from a backup in a directory, into log dirs and embedded leaders.
slipstream_python_test(restore_commands 50 MODULES test_to_cluster test_damage test_resume)
slipstream_python_test(restore_proof 30 MODULES test_proof LABELS all)
slipstream_python_table(restore_append 90 MODULES test_append test_parts)
slipstream_python_table(restore_append_choice 30 MODULES test_append_choice)
slipstream_python_table(restore_model 75 MODULES test_model)
