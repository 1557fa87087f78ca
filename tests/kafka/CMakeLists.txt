# Tests with real Apache Kafka brokers. scripts/test sets up Java, Kafka and the clients before it calls ctest.
# The label `kafka` says that a test needs a JVM, and `all` that only scripts/test --all runs it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# `seconds`: roughly what it takes beside two other tests. ctest starts the longest first.
function(slipstream_add_kafka_test name version seconds)  # then what unittest is to run
  math(EXPR timeout "600 + 3 * ${seconds}")
  math(EXPR own_timeout "${timeout} - 40")  # the test ends its processes before ctest kills it
  add_test(NAME kafka_${name} COMMAND ${Python3_EXECUTABLE} -B -m unittest -v ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(kafka_${name} PROPERTIES
    LABELS "kafka;all"
    COST ${seconds}
    ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>;SLIPSTREAM_TEST_SECONDS=${own_timeout};SLIPSTREAM_KAFKA_VERSION=${version}"
    TIMEOUT ${timeout})
  list(REMOVE_ITEM modules_left ${ARGN})
  set(modules_left ${modules_left} PARENT_SCOPE)
endfunction()

file(GLOB modules_left CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules_left REPLACE "\\.py$" "")

slipstream_add_kafka_test(quick 4.4.0 150 test_quick)
set_tests_properties(kafka_quick PROPERTIES LABELS kafka)

# Classes share a cluster only within one process: see shares_clusters in harness.py.
slipstream_add_kafka_test(copies 4.1.0 200 test_compaction test_consume test_gap test_lead test_quota test_trouble test_write_modes)
slipstream_add_kafka_test(elections 4.1.0 200 test_leader_changes test_log_dir_moves)
slipstream_add_kafka_test(link 4.1.0 330 test_quick.LinkTest test_link)

# Each other file is an entry of its own. Where the brokers' version may matter most, it meets the newest ones.
set(seconds_of
  backup=120 backup_rights=25 backup_troubles=150 clients=120 cluster=120 cluster_clients=80 cluster_topics=5 doctor=25 join=300
  join_limits=30 logins=150 mirror=130 mirror_kills=170 mirror_maker_files=100 msk_login=30 security=40)
foreach(module ${modules_left})
  string(REGEX REPLACE "^test_" "" name ${module})
  set(version 4.1.0)
  if(name MATCHES "^(backup|mirror|boot|hand_over|produce|join_consumers)")
    set(version 4.4.0)
  endif()
  set(seconds 70)
  if(";${seconds_of}" MATCHES ";${name}=([0-9]+)")
    set(seconds ${CMAKE_MATCH_1})
  endif()
  slipstream_add_kafka_test(${name} ${version} ${seconds} ${module})
endforeach()

# Some tests meet other versions too.
slipstream_add_kafka_test(older_boot 4.1.0 50 test_boot.BootTest.test_kafka_boots_from_a_cleanly_stopped_copy)
slipstream_add_kafka_test(older_hand_over 4.1.0 60 test_hand_over.HandOverTest.test_a_new_cluster_begins_with_the_topics_of_a_copy)
slipstream_add_kafka_test(older_produce 4.1.0 30 test_produce.ProduceTest.test_transactions_are_seen_whole_or_not_at_all)
slipstream_add_kafka_test(oldest_source 3.9.1 70
  test_follow.FollowTest.test_bytes_are_the_leaders
  test_follow.FollowTest.test_kafka_accepts_our_files)
# Its producers keep their epoch from one transaction to the next.
slipstream_add_kafka_test(oldest_backup_transactions 3.9.1 70 test_quick.BackupTest)
# Its topics may have settings that later releases removed.
slipstream_add_kafka_test(oldest_topic_settings 3.9.1 50
  test_topic_settings.TopicSettingsTest.test_join_keeps_what_kafka_keeps
  test_topic_settings.TopicSettingsTest.test_kafka_keeps_these_records)
slipstream_add_kafka_test(newest_source 4.4.0 110
  test_gap.GapTest.test_restart_policy_continues_at_the_new_start
  test_leader_changes.LeaderChangesTest.test_leaders_killed_while_following_under_load
  test_leader_changes.LeaderChangesTest.test_unclean_election_to_a_log_that_grew_longer)
