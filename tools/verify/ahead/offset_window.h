// Looks up where partitions begin and end, for the next 1,000 that `verify` compares at once.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "fetcher/client/partition_reader.h"

namespace slipstream {

struct PartitionBounds {
  Offset start, end;  // log start offset and high watermark
  // The leader had this end at some moment between the two.
  std::chrono::steady_clock::time_point asked_at, received_at;
};

// Offsets are used for one second, so that old ones cannot hide a lag. Neither retries nor explains errors: the caller
// looks up by itself what this cannot deliver. Used on one thread, one call at a time.
class OffsetWindow {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using OnRange = std::function<void(size_t partition, Offset start, Offset end)>;

  // All references outlive this. `partitions`: in the order in which they are compared.
  OffsetWindow(asio::io_context& io, const ClusterMetadata& metadata, PartitionReader& reader,
               const std::vector<TopicPartition>& partitions)
      : io_(io), metadata_(metadata), reader_(reader), partitions_(partitions) {}

  // Looks up the window that begins with this partition. Calls `on_range` for each partition with a result.
  asio::awaitable<void> LookUp(size_t first, const OnRange& on_range);
  // Returns bounds that were asked for at `not_before` or later, from a new LookUp if necessary.
  asio::awaitable<std::optional<PartitionBounds>> BoundsOf(size_t partition, TimePoint not_before,
                                                           const OnRange& on_range);
  // Returns an end that was asked for at `not_before` or later, or any that has reached `enough`. BoundsOf is
  // unchanged.
  asio::awaitable<std::optional<Offset>> LaterEndOf(size_t partition, TimePoint not_before, Offset enough,
                                                    const OnRange& on_range);
  // Starts the second in which the bounds are used. The time before is spent waiting for the other side's bounds.
  void StartUsing();
  // Includes the partitions of this one's leader in look-ups again: the caller has reached it.
  void ResumeLeaderOf(size_t partition);

 private:
  struct Ends {
    std::map<size_t, Offset> offsets;
    TimePoint asked_at, used_until;
  };

  // Returns the offsets of the window, without partitions that fail.
  asio::awaitable<std::map<size_t, Offset>> Ask(size_t first, Timestamp which);

  asio::io_context& io_;
  const ClusterMetadata& metadata_;
  PartitionReader& reader_;
  const std::vector<TopicPartition>& partitions_;
  std::map<size_t, PartitionBounds> bounds_;
  std::optional<TimePoint> used_since_;  // of bounds_
  bool is_handed_out_ = false;           // a partition has got bounds_
  Ends later_;
  std::set<size_t> failed_;  // left out, so that a silent broker delays the other brokers' partitions only once
};

}  // namespace slipstream
