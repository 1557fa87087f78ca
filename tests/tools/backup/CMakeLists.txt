# The stores against a real S3 server, which needs a JVM; and the subcommands with embedded leaders.
slipstream_python_test(backup_s3 30 MODULES test_stores LABELS kafka all quick ENVIRONMENT SLIPSTREAM_BACKUP_TESTS=$<TARGET_FILE:backup_tests>)
slipstream_python_test(backup_killed_server 30 MODULES test_killed_server LABELS kafka long)
slipstream_python_test(backup_commands 50 MODULES test_commands)
slipstream_python_table(backup_prune 90 MODULES test_places test_prune)
slipstream_python_table(backup_encryption 60 MODULES test_encryption test_own_sts)
slipstream_python_test(backup_scrub 20 MODULES test_scrub LABELS all)
slipstream_python_test(backup_unreadable 25 MODULES test_unreadable LABELS all)
slipstream_python_test(backup_minio 20 MODULES test_minio LABELS all quick ENVIRONMENT SLIPSTREAM_BACKUP_TESTS=$<TARGET_FILE:backup_tests>)
