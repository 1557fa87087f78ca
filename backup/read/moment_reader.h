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
      : passes_damage_(plan.on_damage != nullptr), ranges_(store, plan, plan.RangesOf(is_wanted)) {
    for (const auto& [name, partition] : plan.partitions)
      if (is_wanted(name)) partitions_.try_emplace(name, name, partition.mark, ledger, plan.summary.time);
    unfinished_ = partitions_.begin();
  }
  // Reads one partition. REQUIRES: the plan has it.
  MomentReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger, const TopicPartition& name)
      : passes_damage_(plan.on_damage != nullptr), ranges_(store, plan, plan.partitions.at(name).ranges) {
    const auto& [planned_name, partition] = *plan.partitions.find(name);
    unfinished_ = partitions_.try_emplace(name, planned_name, partition.mark, ledger, plan.summary.time).first;
  }
  MomentReader(const MomentReader&) = delete;
  MomentReader& operator=(const MomentReader&) = delete;

  // Returns the next batches; nullopt: there are none. kDataLoss names what is missing or damaged.
  absl::StatusOr<std::optional<Batches>> Next() {
    for (;;) {
      if (is_taken_) {
        read_.reset();  // so that the next download can use its memory
        SLIP_ASSIGN_OR_RETURN(read_, ranges_.Next());
        if (!read_) break;
        if (!passes_damage_) SLIP_RETURN_IF_ERROR(read_->damage);
        is_taken_ = !read_->damage.ok();
        markers_ = partitions_.at(*read_->range->partition).PassHole(*read_->range, /*is_lost=*/is_taken_);
        if (!markers_.empty()) return Batches{read_->range->partition, markers_};
        continue;
      }
      is_taken_ = true;
      const TopicPartition& partition = *read_->range->partition;
      const absl::StatusOr<ByteSpan> bytes = partitions_.at(partition).Take(read_->bytes, read_->range->end);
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
  const bool passes_damage_;
  RangeReader ranges_;
  std::optional<RangeReader::Read> read_;
  bool is_taken_ = true;  // false: the markers before read_ were returned, but not its batches
  std::map<TopicPartition, PartitionAtMoment> partitions_;
  std::map<TopicPartition, PartitionAtMoment>::iterator unfinished_;
  std::vector<std::byte> markers_;
};

}  // namespace slipstream
