# One ctest entry per test_*.py, against real Apache Kafka brokers. scripts/test sets up Java, Kafka and kcat before it calls
# ctest.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(kafka_test_seconds 600)
math(EXPR kafka_test_seconds_own "${kafka_test_seconds} - 40")

function(slipstream_add_kafka_test name version)  # then what unittest is to run
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B -m unittest -v ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    LABELS kafka
    ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>;SLIPSTREAM_TEST_SECONDS=${kafka_test_seconds_own};SLIPSTREAM_KAFKA_VERSION=${version}"
    TIMEOUT ${kafka_test_seconds})
endfunction()

# Where the version of the brokers may matter most, all tests meet the newest ones, and some the older ones too.
file(GLOB kafka_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
foreach(file ${kafka_tests})
  string(REGEX REPLACE "^test_(.*)\\.py$" "\\1" name ${file})
  set(version 4.1.0)
  if(name MATCHES "^(backup|mirror|boot|hand_over|produce|join_consumers)")
    set(version 4.4.0)
  endif()
  slipstream_add_kafka_test(kafka_${name} ${version} test_${name})
endforeach()
# It compares delays, which other tests would cause too.
set_tests_properties(kafka_join_limits PROPERTIES RUN_SERIAL ON)

slipstream_add_kafka_test(kafka_older_boot 4.1.0 test_boot.BootTest.test_kafka_boots_from_a_cleanly_stopped_copy)
slipstream_add_kafka_test(kafka_older_hand_over 4.1.0 test_hand_over.HandOverTest.test_a_new_cluster_begins_with_the_topics_of_a_copy)
slipstream_add_kafka_test(kafka_older_produce 4.1.0 test_produce.ProduceTest.test_transactions_are_seen_whole_or_not_at_all)
slipstream_add_kafka_test(kafka_oldest_source 3.9.1
  test_follow.FollowTest.test_bytes_are_the_leaders
  test_follow.FollowTest.test_kafka_accepts_our_files)
# Its producers keep their epoch from one transaction to the next.
slipstream_add_kafka_test(kafka_oldest_backup_transactions 3.9.1 test_backup_transactions)
# Its topics may have settings that later releases removed.
slipstream_add_kafka_test(kafka_oldest_topic_settings 3.9.1
  test_topic_settings.TopicSettingsTest.test_join_keeps_what_kafka_keeps
  test_topic_settings.TopicSettingsTest.test_kafka_keeps_these_records)
slipstream_add_kafka_test(kafka_newest_source 4.4.0
  test_gap.GapTest.test_restart_policy_continues_at_the_new_start
  test_leader_changes.LeaderChangesTest.test_leaders_killed_while_following_under_load
  test_leader_changes.LeaderChangesTest.test_unclean_election_to_a_log_that_grew_longer)
slipstream_add_kafka_test(kafka_newest_link 4.4.0 test_link.LinkTest.test_every_kind_of_topic_moves_over)
