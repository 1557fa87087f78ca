# Headers that have moved: the paths that they had in earlier releases, and where they are now. Programs that include them by an old path
# still compile.
set(released_headers
  broker/partition/append_turn.h log/append_turn.h
  fetcher/fetch_error.h fetcher/lane/fetch_error.h
  fetcher/fetch_lane.h fetcher/lane/fetch_lane.h
  fetcher/fetcher_id.h fetcher/threads/fetcher_id.h
  fetcher/fetcher_thread.h fetcher/threads/fetcher_thread.h
  fetcher/follow/refresh_schedule.h fetcher/source/refresh_schedule.h
  fetcher/follow/repeated_finding.h fetcher/source/repeated_finding.h
  fetcher/follow/topic_selection.h fetcher/source/topic_selection.h
  fetcher/followed_partition.h fetcher/lane/followed_partition.h
  fetcher/lane_choice.h fetcher/lane/lane_choice.h
  fetcher/lane_group.h fetcher/lane/lane_group.h
  fetcher/lane_partitions.h fetcher/lane/lane_partitions.h
  fetcher/lane_quota.h fetcher/lane/lane_quota.h
  fetcher/lane_run.h fetcher/lane/lane_run.h
  fetcher/leader/append_turn.h log/append_turn.h
  fetcher/leader/configs_handler.h broker/requests/configs_handler.h
  fetcher/leader/coordinator_handler.h broker/requests/coordinator_handler.h
  fetcher/leader/create_topics_handler.h broker/requests/create_topics_handler.h
  fetcher/leader/delayed_operation.h broker/partition/delayed_operation.h
  fetcher/leader/delete_records_handler.h broker/requests/delete_records_handler.h
  fetcher/leader/delete_topics_handler.h broker/requests/delete_topics_handler.h
  fetcher/leader/error_responses.h broker/requests/error_responses.h
  fetcher/leader/exchange.h broker/requests/exchange.h
  fetcher/leader/fetch_handler.h broker/requests/fetch_handler.h
  fetcher/leader/find_coordinator.h broker/requests/find_coordinator.h
  fetcher/leader/followed_partitions.h broker/replicas/followed_partitions.h
  fetcher/leader/generated_run.h broker/generated_run.h
  fetcher/leader/groups/consumer_group.h broker/groups/consumer_group.h
  fetcher/leader/groups/group_coordinator.h broker/groups/group_coordinator.h
  fetcher/leader/groups/group_offsets.h broker/groups/group_offsets.h
  fetcher/leader/hosted_partition.h broker/hosted_partition.h
  fetcher/leader/in_sync_replicas.h broker/partition/in_sync_replicas.h
  fetcher/leader/leader_service.h broker/leader_service.h
  fetcher/leader/log_dirs_handler.h broker/requests/log_dirs_handler.h
  fetcher/leader/log_responses.h fetcher/log_responses.h
  fetcher/leader/metadata_handler.h broker/requests/metadata_handler.h
  fetcher/leader/named_once.h broker/requests/named_once.h
  fetcher/leader/offsets_handler.h broker/requests/offsets_handler.h
  fetcher/leader/partition_use.h broker/partition/partition_use.h
  fetcher/leader/partition_watchers.h broker/partition/partition_watchers.h
  fetcher/leader/produce_checks.h broker/requests/produce_checks.h
  fetcher/leader/produce_handler.h broker/requests/produce_handler.h
  fetcher/leader/producer_ids.h broker/partition/producer_ids.h
  fetcher/leader/producer_sequence.h broker/partition/producer_sequence.h
  fetcher/leader/recent_records.h broker/partition/recent_records.h
  fetcher/leader/record_generator.h broker/record_generator.h
  fetcher/leader/request_rights.h broker/requests/request_rights.h
  fetcher/leader/session_watch.h broker/requests/session_watch.h
  fetcher/leader/timing_wheel.h broker/partition/timing_wheel.h
  fetcher/leader/topic_catalog.h broker/topic_catalog.h
  fetcher/leader/topic_name.h broker/topic_name.h
  fetcher/leader/topic_settings.h broker/topic_settings.h
  fetcher/leader/topic_settings_file.h broker/topic_settings_file.h
  fetcher/leader/topic_settings_table.h broker/topic_settings_table.h
  fetcher/leader/transactions.h broker/transactions.h
  fetcher/leader/txn_markers_handler.h broker/requests/txn_markers_handler.h
  fetcher/leader_news.h fetcher/follow/leader_news.h
  fetcher/leader_watch.h fetcher/follow/leader_watch.h
  fetcher/log_answers.h fetcher/log_responses.h
  fetcher/log_owner.h fetcher/threads/log_owner.h
  fetcher/notice_joiner.h fetcher/follow/notice_joiner.h
  fetcher/offset_reset.h fetcher/lane/offset_reset.h
  fetcher/one_minute_rate.h fetcher/threads/one_minute_rate.h
  fetcher/partition_fetch_state.h fetcher/lane/partition_fetch_state.h
  fetcher/refresh_schedule.h fetcher/source/refresh_schedule.h
  fetcher/truncation.h fetcher/lane/truncation.h
)
while(released_headers)
  list(POP_FRONT released_headers old new)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/released/${old} @ONLY CONTENT
"// Kept for programs that include it by this path: the header is now ${new}.
#pragma once

#include \"${new}\"  // IWYU pragma: export
")
endwhile()
