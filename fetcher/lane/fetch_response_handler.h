// Decides what a fetch response means for each partition in it (FT-30..FT-39). First it returns the records to write:
// whole batches that continue the log. PartitionLog checks their CRCs before it writes them. Then it is told how each
// write ended, and publishes what is written.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "fetcher/lane/batch_run.h"
#include "fetcher/lane/lane_partitions.h"
#include "fetcher/lane/lane_writer.h"

namespace slipstream {

class FetchResponseHandler {
 public:
  // Both outlive this.
  FetchResponseHandler(const FetcherConfig& config, LanePartitions& partitions)
      : config_(config), partitions_(partitions), reports_(partitions.reports()) {}

  // Returns the position in the segment file that the partition's records will be written to. The connection receives
  // them at a memory address with the same alignment, so that direct writes need no copy.
  std::optional<FilePosition> PlaceOfRecords(const FetchableTopicResponse& topic, int32_t partition_index);
  // Returns what is to be written, valid until the next call; nullopt: the response does not fit the fetch session.
  std::optional<std::span<const FetchedRecords>> Process(const FetchResponse& response);
  // Returns true if Process may take the response while writes are under way: it names none of their partitions.
  bool LeavesWritesAlone(const FetchResponse& response) const;
  // Call it for each entry that Process has returned, also for one without records.
  void OnWriteEnded(const FetchedRecords& fetched, const WriteResult& result);

 private:
  // Both return the bytes of records that were accepted; nullopt: the partition's part of the response is not used.
  // `asked` is a copy: the session's own is gone once the partition is taken out of fetch requests.
  std::optional<size_t> ProcessPartition(FollowedPartition& partition, FetchPartitionData asked,
                                         const PartitionData& data);
  std::optional<size_t> AcceptRecords(FollowedPartition& partition, const FetchPartitionData& asked,
                                      const PartitionData& data);
  void OnRefused(FollowedPartition& partition, KafkaError error);
  void OnUnusableRecords(FollowedPartition& partition, const BatchRun& run, ByteSpan records);
  void OnWritten(const FetchedRecords& fetched);
  void OnWriteFailed(const FetchedRecords& fetched, const WriteResult& result);
  void CountWritten(size_t bytes, uint64_t records, uint64_t batches);
  absl::Status FollowOffsetsOfLeader(FollowedPartition& partition, const FetchedRecords& fetched);

  const FetcherConfig& config_;
  LanePartitions& partitions_;
  LaneReports& reports_;
  std::vector<FetchedRecords> accepted_;     // from the last response; a member to reuse its memory
  std::vector<std::vector<std::byte>> cut_;  // records of the last response whose first batch overlapped the log
};

}  // namespace slipstream
