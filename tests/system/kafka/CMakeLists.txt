# Tests with real Apache Kafka brokers, tools and clients. scripts/test installs them before it calls ctest.
#
# Starting a broker takes about 10 CPU seconds. So scripts/test --all runs only a sample of most tables, and
# scripts/test --long tables runs them whole. A sample has the main path and the cases that guard against lost or forked data.
# A table has no sample if its command has another one here or in test_quick, and tests of its own on `lead`.
file(GLOB modules_left CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules_left REPLACE "\\.py$" "")

# Adds kafka_NAME with the label `size`, which is all or long.
#   MODULES names...      its modules, classes or methods; test_NAME by default
#   SAMPLE cost names...  adds kafka_NAME_sample with the label all; these cases must pass without the others
# Classes share a cluster only within one entry: see shares_clusters in harness.py.
function(slipstream_kafka_test name size version cost)
  cmake_parse_arguments(PARSE_ARGV 4 test "" "" "MODULES;SAMPLE")
  if(NOT test_MODULES)
    set(test_MODULES test_${name})
  endif()
  set(environment SLIPSTREAM_KAFKA_VERSION=${version})
  slipstream_python_test(kafka_${name} ${cost} MODULES ${test_MODULES} LABELS kafka ${size} ENVIRONMENT ${environment})

  if(test_SAMPLE)
    list(POP_FRONT test_SAMPLE sample_cost)
    slipstream_python_test(kafka_${name}_sample ${sample_cost} MODULES ${test_SAMPLE} LABELS kafka all ENVIRONMENT ${environment})
  endif()

  list(REMOVE_ITEM modules_left ${test_MODULES})
  set(modules_left ${modules_left} PARENT_SCOPE)
endfunction()

# Plain scripts/test runs a test for each main command.
slipstream_python_test(kafka_quick 75 MODULES test_quick.BackupTest test_quick.FollowTest test_quick.JoinTest
  LABELS kafka)
slipstream_python_test(kafka_quick_mirrors 85 MODULES test_quick.LinkTest test_quick.MirrorTest
  LABELS kafka)
# This class needs no JVM. The module's other classes belong to scripts/test --long replicas.
slipstream_python_test(equal_replicas 15 MODULES test_equal_replicas.LeadTest)
list(REMOVE_ITEM modules_left test_quick test_equal_replicas)

# Our own brokers with Kafka's clients. Here and below, a test has the newest Kafka where the version may matter most.
slipstream_kafka_test(cluster long 4.4.0 120 SAMPLE 50
  test_cluster.ClusterThroughKillsTest)
slipstream_kafka_test(cluster_clients long 4.4.0 80)
slipstream_kafka_test(cluster_topics all 4.4.0 5)
slipstream_kafka_test(clients long 4.4.0 60 SAMPLE 15
  test_clients.ClientsTest.test_confluent_kafka
  test_clients.ClientsTest.test_kafka_python)
slipstream_kafka_test(go_broker long 4.4.0 130 SAMPLE 30
  test_go_broker.GoBrokerTest.test_all_are_killed_and_the_first_returns_empty
  test_go_broker.UpgradeTest.test_directories_with_a_cluster_json_are_upgraded)
slipstream_kafka_test(go_broker_etcd long 4.4.0 150)
slipstream_keep_apart(kafka_cluster kafka_cluster_sample kafka_cluster_clients)

# All six services.
slipstream_kafka_test(run_loop all 4.4.0 40)

# follow, consume and produce.
slipstream_kafka_test(copies long 4.4.0 300
  MODULES test_compaction test_consume test_gap test_lead test_quota test_trouble test_write_modes)
slipstream_kafka_test(elections long 4.4.0 300
  MODULES test_leader_changes test_log_dir_moves
  SAMPLE 85
  test_leader_changes.LeaderChangesTest.test_unclean_election_to_a_log_that_grew_longer
  test_log_dir_moves.LogDirMovesTest.test_killed_at_random_moments_of_its_moves)
slipstream_kafka_test(bad_input long 4.4.0 60)
slipstream_kafka_test(produce long 4.4.0 70 SAMPLE 35
  test_produce.ProduceTest.test_keys_headers_and_nulls
  test_produce.ProduceTest.test_transactions_are_seen_whole_or_not_at_all)

# Kafka reads our log dirs, and we read Kafka's.
slipstream_kafka_test(hand_over long 4.4.0 150 SAMPLE 50
  test_hand_over.HandOverTest.test_a_broker_with_a_lost_disk_starts_from_a_copy)
slipstream_kafka_test(boot long 4.4.0 70)
slipstream_kafka_test(foreign_log_dir long 4.4.0 100)

# join.
slipstream_kafka_test(join long 4.4.0 320 SAMPLE 80
  test_join.JoinTest.test_is_in_the_isr_and_leaves_it
  test_join.JoinTest.test_takes_the_place_of_a_kafka_broker_and_gives_it_back
  test_join.LostLogDirTest.test_other_replica_stopped_before)
slipstream_keep_apart(kafka_join kafka_join_sample)
slipstream_kafka_test(judges long 4.4.0 70)
slipstream_keep_apart(kafka_judges)
slipstream_kafka_test(join_consumers long 4.4.0 70)
slipstream_kafka_test(join_mishaps long 4.4.0 50 MODULES test_join_mishaps.MishapsTest)
slipstream_kafka_test(join_lost_coordinator long 4.4.0 100 MODULES test_join_mishaps.LostCoordinatorTest)
slipstream_kafka_test(join_full_disks long 4.4.0 300 MODULES test_join_mishaps.FullDisksTest)
set_tests_properties(kafka_join_full_disks PROPERTIES RESOURCE_LOCK disk)
list(REMOVE_ITEM modules_left test_join_mishaps)
slipstream_kafka_test(same_responses long 4.4.0 300)
slipstream_kafka_test(older_same_responses long 4.1.0 300 MODULES test_same_responses)
slipstream_kafka_test(join_limits long 4.4.0 60)
slipstream_kafka_test(join_rules long 4.4.0 70)
slipstream_kafka_test(topic_settings long 4.4.0 60)
slipstream_kafka_test(like_kafka long 4.4.0 280
  MODULES test_like_kafka.MembershipTest test_like_kafka.MissingDiskTest test_like_kafka.ControllerTest)
slipstream_kafka_test(like_kafka_disks long 4.4.0 150 MODULES test_like_kafka.FailingDiskTest)
set_tests_properties(kafka_like_kafka_disks PROPERTIES RESOURCE_LOCK disk)
list(REMOVE_ITEM modules_left test_like_kafka)

# mirror.
slipstream_kafka_test(mirror long 4.4.0 130 SAMPLE 60
  test_mirror.MirrorTest.test_a_gap_stops_one_partition_and_names_the_range
  test_mirror.MirrorTest.test_a_group_moves_without_a_gap_and_reads_nothing_twice
  test_mirror.MirrorTest.test_a_topic_that_was_written_by_others_is_not_touched
  test_mirror.MirrorTest.test_kills_of_the_mirror_lose_and_double_nothing
  test_mirror.MirrorTest.test_no_batch_is_skipped_after_the_target_has_forgotten_the_producer)
slipstream_kafka_test(mirror_topics long 4.4.0 70)
slipstream_kafka_test(mirror_kills long 4.4.0 90)
slipstream_kafka_test(mirror_maker_files long 4.4.0 100)

# Links and promote.
slipstream_kafka_test(link long 4.4.0 260
  MODULES test_quick.LinkTest test_link
  SAMPLE 65
  test_link.LinkTest.test_copies_every_byte_and_offset
  test_link.LinkTest.test_copies_survive_the_loss_of_the_source
  test_link.LinkTest.test_failback_leaves_records_alone_that_the_source_lacks)
slipstream_keep_apart(kafka_link kafka_link_sample)
slipstream_kafka_test(link_topics long 4.4.0 190
  MODULES test_link_topics test_link_failback test_link_guides test_link_placement test_link_targets)
slipstream_kafka_test(link_departure long 4.4.0 450)
slipstream_kafka_test(link_producers long 4.4.0 70)
slipstream_kafka_test(link_far long 4.4.0 60)
slipstream_kafka_test(link_first_mistakes long 4.4.0 60)
slipstream_kafka_test(controller_model long 4.1.0 30)

# backup and restore.
slipstream_kafka_test(backup long 4.4.0 120)
slipstream_kafka_test(backup_troubles long 4.4.0 100)
slipstream_kafka_test(backup_damage long 4.4.0 60)
slipstream_kafka_test(backup_rights long 4.4.0 25)
slipstream_kafka_test(restore long 4.4.0 80 SAMPLE 40
  test_restore.RestoreTest.test_deleted_topics_come_back_in_their_cluster)
slipstream_kafka_test(restore_append long 4.4.0 70)

# Several commands together.
slipstream_kafka_test(moves long 4.4.0 200)
slipstream_kafka_test(healthy_reports long 4.4.0 120)
slipstream_kafka_test(kfake long 4.4.0 60)
slipstream_kafka_test(killed_brokers long 4.4.0 60)
slipstream_keep_apart(kafka_killed_brokers)

# Tiered storage. The test jar of Kafka 4.4 lacks LocalTieredStorage.
slipstream_kafka_test(tiered_source long 4.1.0 100)
slipstream_kafka_test(tiered long 4.1.0 100 SAMPLE 50
  test_tiered.TieredTest.test_a_new_replica_goes_on_behind_remote_storage)
slipstream_kafka_test(join_tiered long 4.1.0 80)

# Authentication and permissions.
slipstream_kafka_test(logins long 4.4.0 150 SAMPLE 30
  test_logins.LoginsTest.test_every_command_logs_in)
slipstream_kafka_test(join_security long 4.4.0 70)
slipstream_kafka_test(msk_login long 4.4.0 60 SAMPLE 20
  test_msk_login.MskLoginTest.test_both_forms_are_those_of_aws)
slipstream_kafka_test(doctor long 4.4.0 60 SAMPLE 15
  test_doctor.DoctorTest.test_kafka_as_the_source_of_a_plan
  test_doctor.DoctorTest.test_rights)

# Each other file is an entry of its own in scripts/test --all. Its cost is a guess.
foreach(module ${modules_left})
  string(REGEX REPLACE "^test_" "" name ${module})
  slipstream_kafka_test(${name} all 4.4.0 60)
endforeach()

# Some tests run with other versions too.
slipstream_kafka_test(older_quick long 4.1.0 40 MODULES test_quick.FollowTest test_quick.JoinTest)
slipstream_kafka_test(older_boot long 4.1.0 50 MODULES test_boot.BootTest.test_kafka_boots_from_a_cleanly_stopped_copy)
slipstream_kafka_test(older_hand_over long 4.1.0 60 MODULES test_hand_over.HandOverTest.test_a_new_cluster_begins_with_the_topics_of_a_copy)
slipstream_kafka_test(older_produce long 4.1.0 30 MODULES test_produce.ProduceTest.test_transactions_are_seen_whole_or_not_at_all)
slipstream_kafka_test(oldest_source long 3.9.1 70 MODULES
  test_follow.FollowTest.test_bytes_are_the_leaders
  test_follow.FollowTest.test_kafka_accepts_our_files)
# Its producers keep their epoch from one transaction to the next.
slipstream_kafka_test(oldest_backup_transactions long 3.9.1 70 MODULES test_quick.BackupTest)
# Its topics may have settings that later releases removed.
slipstream_kafka_test(oldest_topic_settings long 3.9.1 50 MODULES
  test_topic_settings.TopicSettingsTest.test_join_keeps_what_kafka_keeps
  test_topic_settings.TopicSettingsTest.test_kafka_keeps_these_records)
slipstream_kafka_test(newest_source long 4.4.0 110 MODULES
  test_gap.GapTest.test_restart_policy_continues_at_the_new_start
  test_leader_changes.LeaderChangesTest.test_leaders_killed_while_following_under_load
  test_leader_changes.LeaderChangesTest.test_unclean_election_to_a_log_that_grew_longer)
