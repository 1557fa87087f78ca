// Reads the batches that partitions had at the moment of a plan. Those of one partition come in offset order.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "backup/read/partition_at_moment.h"
#include "backup/read/range_reader.h"
#include "log/status.h"

namespace slipstream {

// Used on one thread. Blocks.
class MomentReader {
 public:
  struct Batches {
    const TopicPartition* partition = nullptr;
    ByteSpan bytes;  // at least one batch; until the next call
  };

  // Reads the partitions that `is_wanted`. The others outlive this.
  MomentReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
               const std::function<bool(const TopicPartition&)>& is_wanted)
      : ranges_(store, plan, plan.RangesOf(is_wanted)) {
    for (const auto& [name, partition] : plan.partitions)
      if (is_wanted(name)) partitions_.try_emplace(name, name, partition.mark, ledger, plan.summary.time);
    unfinished_ = partitions_.begin();
  }
  // Reads one partition. REQUIRES: the plan has it.
  MomentReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger, const TopicPartition& name)
      : ranges_(store, plan, plan.partitions.at(name).ranges) {
    const auto& [planned_name, partition] = *plan.partitions.find(name);
    unfinished_ = partitions_.try_emplace(name, planned_name, partition.mark, ledger, plan.summary.time).first;
  }
  MomentReader(const MomentReader&) = delete;
  MomentReader& operator=(const MomentReader&) = delete;

  // Returns the next batches; nullopt: there are none. kDataLoss names what is missing or damaged.
  absl::StatusOr<std::optional<Batches>> Next() {
    for (;;) {
      SLIP_ASSIGN_OR_RETURN(const std::optional<RangeReader::Read> read, ranges_.Next());
      if (!read) break;
      const TopicPartition& partition = *read->range->partition;
      const absl::StatusOr<ByteSpan> bytes = partitions_.at(partition).Take(read->bytes, read->range->end);
      if (!bytes.ok()) return Annotate(bytes.status(), partition.ToString());
      if (!bytes->empty()) return Batches{&partition, *bytes};
    }
    while (unfinished_ != partitions_.end()) {
      auto& [partition, at_moment] = *unfinished_++;
      markers_ = at_moment.Finish();
      if (!markers_.empty()) return Batches{&partition, markers_};
    }
    return std::nullopt;
  }

  const std::map<TopicPartition, PartitionAtMoment>& partitions() const { return partitions_; }

 private:
  RangeReader ranges_;
  std::map<TopicPartition, PartitionAtMoment> partitions_;
  std::map<TopicPartition, PartitionAtMoment>::iterator unfinished_;
  std::vector<std::byte> markers_;
};

}  // namespace slipstream
