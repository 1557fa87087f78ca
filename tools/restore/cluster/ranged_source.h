// A FixedSource whose partitions end at chosen offsets, and whose responses are no larger than a throttle allows.
#pragma once

#include <memory>
#include <utility>

#include "fetcher/client/fixed_source.h"
#include "fetcher/client/record_set.h"
#include "tools/restore/cluster/restore_order.h"

namespace slipstream {

// Transactions end as in `whole`, also if their markers lie after a range.
class RangedSource final : public FixedSource {
 public:
  // `whole` outlives this, and starts where the ranges do. A partition without a range keeps its end.
  // `is_throttled`: a response has at most the bytes that its request asks for, or one batch.
  // `chosen`: of these partitions it has only these records, and all markers.
  RangedSource(FixedSource& whole, PartitionRanges ranges, bool is_throttled, RecordSets chosen = {})
      : whole_(whole), ranges_(std::move(ranges)), chosen_(std::move(chosen)), is_throttled_(is_throttled) {}

  const ClusterMetadata& metadata() const override { return whole_.metadata(); }
  Offset StartOf(const TopicPartition& partition) const override { return whole_.StartOf(partition); }
  std::unique_ptr<LeaderEndpoint> Connect(asio::io_context& io) override;
  absl::Status FailureOf(const TopicPartition& partition) const override { return whole_.FailureOf(partition); }
  bool HasHole(const TopicPartition& partition) const override { return whole_.HasHole(partition); }

 private:
  class Leader;

  FixedSource& whole_;
  const PartitionRanges ranges_;
  const RecordSets chosen_;
  const bool is_throttled_;
};

}  // namespace slipstream
