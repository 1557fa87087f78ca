// A cluster as `verify` reads it: it waits for leaders, and notices a topic that is replaced meanwhile.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "session/client/cluster_client.h"
#include "tools/common/warning_sink.h"
#include "tools/verify/ahead/offset_window.h"
#include "tools/verify/ahead/read_ahead.h"

namespace slipstream {

// OffsetWindow and ReadAhead ask for many partitions at once. What they cannot deliver is asked for alone, with
// retries. Used on one thread, one call at a time. Errors do not name the partition.
class ComparedCluster {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `name`: such as "first cluster", for messages.
  ComparedCluster(asio::io_context& io, std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name,
                  ReadMode mode, const WarningSink& warn);

  // Errors carry ExitCode::kCannotStart.
  asio::awaitable<absl::Status> Open();
  // The same for a further thread: topics must be those that `first` has seen at its Open.
  asio::awaitable<absl::Status> OpenLike(const ComparedCluster& first);
  const ClusterMetadata& metadata() const { return cluster_.metadata(); }
  const ClientConfig& client() const { return client_; }
  bool online() const { return online_; }  // at the last request for metadata; for any thread

  // Names the partitions that will be compared, and looks up the first ones. `reads_all`: their records will be read.
  // A further call gives up the partitions of the earlier ones.
  asio::awaitable<void> Expect(std::vector<TopicPartition> partitions, bool reads_all);
  // Makes it the present partition, and finds bounds that were asked for at `not_before` or later.
  // REQUIRES: it is expected, and comes after the last one.
  asio::awaitable<absl::Status> Begin(TopicPartition partition, TimePoint not_before, PartitionBounds& bounds);

  // The following are for the present partition.
  asio::awaitable<absl::Status> LookUpStart(Offset& start);
  // Finds an end that was asked for at `not_before` or later, or any that has reached `enough`.
  asio::awaitable<absl::Status> LookUpLaterEnd(TimePoint not_before, Offset enough, Offset& end);
  // `fetched` may begin below `from`. It ends at `from` only if an open transaction hides the records. kOutOfRange:
  // they were deleted. REQUIRES: `from` was below the high watermark.
  asio::awaitable<absl::Status> Read(Offset from, FetchedStretch& fetched);
  // The same without reading ahead, so also for offsets that were read before.
  asio::awaitable<absl::Status> ReadAlone(Offset from, FetchedStretch& fetched);

  // Returns kNotFound if the partition's topic is not the one that Open has seen.
  asio::awaitable<absl::Status> CheckTopic(TopicPartition partition);
  void Close();

 private:
  using Attempt = std::function<asio::awaitable<absl::Status>()>;

  // `which`: kEarliestTimestamp or kLatestTimestamp.
  asio::awaitable<absl::Status> LookUpAlone(Timestamp which, Offset& offset);
  // Repeats an attempt whose error may pass, after a pause and a refresh of the metadata.
  asio::awaitable<absl::Status> Retry(const TopicPartition& partition, const Attempt& attempt);
  asio::awaitable<void> Refresh();
  absl::Status CheckTopicId(const std::string& topic) const;

  const ReadMode mode_;
  const ClientConfig client_;
  ClusterClient cluster_;
  PartitionReader reader_;
  std::vector<TopicPartition> expected_;
  size_t present_ = 0;  // in expected_
  OffsetWindow offsets_;
  ReadAhead ahead_;
  OffsetWindow::OnRange fetch_range_;  // hands a range to ahead_ if records are read
  asio::io_context& io_;
  std::map<std::string, Uuid> topic_ids_;             // as they were at first
  std::chrono::steady_clock::time_point wait_until_;  // for partitions without a leader
  std::atomic<bool> online_ = true;
};

}  // namespace slipstream
