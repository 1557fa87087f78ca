// Asks one leader for the ends and sizes of its partitions, and reads samples of their records.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/base/asio.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/admin/admin.h"
#include "session/client/connection.h"

namespace slipstream {

// What some batches have shown.
struct RecordSample {
  int64_t bytes = 0, offsets = 0;  // that were read
  int64_t batch_bytes_max = 0;
  int64_t record_bytes_max = 0;  // of batches with one record, which nobody can split
  bool has_old_format = false;   // message format 0 or 1
  bool has_transactions = false;
  bool has_holes = false;  // compaction has removed offsets
};

struct SurveyedPartition {
  TopicPartition name;
  Uuid topic_id;
  Offset start{-1}, end{-1};         // -1: not known
  std::optional<int64_t> log_bytes;  // on the leader's disk; nullopt: it does not say
  RecordSample sample;
  bool is_read_whole = false;
  absl::Status end_error;  // why `end` is not known

  bool is_known() const { return start >= Offset{0} && end >= start; }
  int64_t offsets() const { return is_known() ? end - start : 0; }
  bool has_records() const { return offsets() > 0; }
};

RecordSample JoinSamples(const std::vector<SurveyedPartition>& partitions);

// Fills in where the partitions start and end. Returns an error only if their leader does not respond in time.
asio::awaitable<absl::Status> SurveyEnds(PartitionReader& reader, const std::vector<SurveyedPartition*>& partitions);
// Reads the oldest and newest records, about 40 MB at most; the first partition of each topic comes first. Many
// partitions share a response. Skips partitions with an error. REQUIRES: the partitions of a topic follow each other.
asio::awaitable<absl::Status> SurveyRecords(Connection& leader, int16_t fetch_version_max,
                                            const std::vector<SurveyedPartition*>& partitions);
// Fills in `log_bytes`. Hosted clusters lack the request, and others want the permission to describe the cluster.
asio::awaitable<void> SurveySizes(Admin& cluster, BrokerId leader, const std::vector<SurveyedPartition*>& partitions);

}  // namespace slipstream
