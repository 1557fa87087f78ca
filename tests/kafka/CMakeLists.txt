# Tests with real Apache Kafka brokers, tools and clients. scripts/test installs them before it calls ctest.
file(GLOB modules_left CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules_left REPLACE "\\.py$" "")

# Adds kafka_NAME, which runs the modules, classes or methods that follow, or else test_NAME.py.
function(slipstream_kafka_test name version cost)
  set(modules test_${name})
  if(ARGN)
    set(modules ${ARGN})
  endif()
  slipstream_python_test(kafka_${name} ${cost} MODULES ${modules} LABELS kafka all ENVIRONMENT SLIPSTREAM_KAFKA_VERSION=${version})
  list(REMOVE_ITEM modules_left ${modules})
  set(modules_left ${modules_left} PARENT_SCOPE)
endfunction()

# Plain scripts/test runs this one: a test for each main command.
slipstream_kafka_test(quick 4.4.0 150)
slipstream_label_test(kafka_quick kafka slipstream kafka)

# This class needs no JVM. The module's other classes belong to scripts/test --long replicas.
slipstream_python_test(equal_replicas 15 MODULES test_equal_replicas.LeadTest)
list(REMOVE_ITEM modules_left test_equal_replicas)

# Clusters of `lead` with Kafka's clients.
slipstream_kafka_test(cluster 4.1.0 120)
slipstream_kafka_test(cluster_clients 4.1.0 80)
slipstream_kafka_test(cluster_topics 4.1.0 5)

# Classes share a cluster only within one process: see shares_clusters in harness.py.
slipstream_kafka_test(copies 4.1.0 300 test_compaction test_consume test_gap test_lead test_quota test_trouble test_write_modes)
slipstream_kafka_test(elections 4.1.0 300 test_leader_changes test_log_dir_moves)
slipstream_kafka_test(link 4.1.0 260 test_quick.LinkTest test_link)
slipstream_kafka_test(join 4.1.0 320)
slipstream_kafka_test(clients 4.1.0 60)
slipstream_kafka_test(controller_model 4.1.0 30)
slipstream_kafka_test(logins 4.1.0 150)
slipstream_kafka_test(tiered_source 4.1.0 100)
slipstream_keep_apart(kafka_cluster kafka_cluster_clients kafka_link kafka_join)

# Where the brokers' version may matter most, the tests run with the newest.
slipstream_kafka_test(backup 4.4.0 120)
slipstream_kafka_test(restore 4.4.0 80)
slipstream_kafka_test(restore_append 4.4.0 70)
slipstream_kafka_test(backup_damage 4.4.0 60)
slipstream_kafka_test(backup_rights 4.4.0 25)
slipstream_kafka_test(backup_troubles 4.4.0 100)
slipstream_kafka_test(boot 4.4.0 70)
slipstream_kafka_test(hand_over 4.4.0 70)
slipstream_kafka_test(join_consumers 4.4.0 70)
slipstream_kafka_test(like_kafka 4.4.0 280 test_like_kafka.MembershipTest test_like_kafka.MissingDiskTest test_like_kafka.ControllerTest)
slipstream_kafka_test(like_kafka_disks 4.4.0 150 test_like_kafka.FailingDiskTest)
set_tests_properties(kafka_like_kafka_disks PROPERTIES SKIP_REGULAR_EXPRESSION "OK \\(skipped=" RESOURCE_LOCK disk)
list(REMOVE_ITEM modules_left test_like_kafka)
slipstream_kafka_test(join_rules 4.4.0 70)
slipstream_kafka_test(link_topics 4.4.0 190 test_link_topics test_link_failback test_link_guides test_link_placement test_link_targets)
slipstream_kafka_test(mirror 4.4.0 130)
slipstream_kafka_test(mirror_kills 4.4.0 90)
slipstream_kafka_test(killed_brokers 4.4.0 60)
slipstream_keep_apart(kafka_killed_brokers)
slipstream_kafka_test(mirror_maker_files 4.4.0 100)
slipstream_kafka_test(mirror_topics 4.4.0 70)
slipstream_kafka_test(moves 4.4.0 200)
slipstream_kafka_test(produce 4.4.0 70)
slipstream_kafka_test(go_broker 4.4.0 130)

# Each other file is an entry of its own.
foreach(module ${modules_left})
  string(REGEX REPLACE "^test_" "" name ${module})
  slipstream_kafka_test(${name} 4.1.0 60)
endforeach()

# Some tests run with other versions too.
slipstream_kafka_test(older_quick 4.1.0 40 test_quick.FollowTest test_quick.JoinTest)
slipstream_kafka_test(older_boot 4.1.0 50 test_boot.BootTest.test_kafka_boots_from_a_cleanly_stopped_copy)
slipstream_kafka_test(older_hand_over 4.1.0 60 test_hand_over.HandOverTest.test_a_new_cluster_begins_with_the_topics_of_a_copy)
slipstream_kafka_test(older_produce 4.1.0 30 test_produce.ProduceTest.test_transactions_are_seen_whole_or_not_at_all)
slipstream_kafka_test(oldest_source 3.9.1 70
  test_follow.FollowTest.test_bytes_are_the_leaders
  test_follow.FollowTest.test_kafka_accepts_our_files)
# Its producers keep their epoch from one transaction to the next.
slipstream_kafka_test(oldest_backup_transactions 3.9.1 70 test_quick.BackupTest)
# Its topics may have settings that later releases removed.
slipstream_kafka_test(oldest_topic_settings 3.9.1 50
  test_topic_settings.TopicSettingsTest.test_join_keeps_what_kafka_keeps
  test_topic_settings.TopicSettingsTest.test_kafka_keeps_these_records)
slipstream_kafka_test(newest_source 4.4.0 110
  test_gap.GapTest.test_restart_policy_continues_at_the_new_start
  test_leader_changes.LeaderChangesTest.test_leaders_killed_while_following_under_load
  test_leader_changes.LeaderChangesTest.test_unclean_election_to_a_log_that_grew_longer)
