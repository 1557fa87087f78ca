// What the source's transaction coordinators had decided at a restore point, and just after it. Pure.
//
// The ends of a restore point's partitions are a few milliseconds apart, so a transaction may have its marker in one of
// them and not even its records in another. The coordinators' logs draw one line for all: a transaction counts as
// committed if its decision lies below the earlier_end of its partition of __transaction_state. All other partitions
// were asked for their `end` after that, so they have its records. They were asked for their earlier_end before, so
// only markers from there on can belong to later decisions.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/backup/coordinator_records.h"

namespace slipstream {

// The end of one transaction. Its markers are written between `prepared` and `completed`, by the coordinator's clock.
struct Decision {
  int16_t epoch = -1;  // of its markers
  bool commits = false;
  bool has_own_epoch = false;
  Timestamp started, prepared, completed;  // `completed` is -1 while markers may be missing
  bool is_in_restore_point = false;
  bool is_complete_in_restore_point = false;
  std::vector<int32_t> partitions = {};  // by the ledger's numbers, sorted
};

// A marker as a partition has it.
struct SeenMarker {
  int16_t epoch = -1;
  bool commits = false;
  Timestamp time;             // by the clock of the partition's leader
  bool may_be_later = false;  // than the restore point: it is not below the partition's earlier_end
};

// Returns for each marker the decision that it belongs to; nullptr: an older one than these. Both lists are those of
// one producer in one partition, the oldest first. `known_from`: no older decision has a marker after this time.
//
// Since KIP-890 the epoch tells. Older producers keep their epoch, so there the times tell. If they show that the two
// brokers' clocks differ, the difference is taken out first.
std::vector<const Decision*> MatchMarkers(std::span<const SeenMarker> markers,
                                          std::span<const Decision* const> decisions, Timestamp known_from);

class TransactionLedger {
 public:
  // Takes the records of one transactional id in their order. `time`: of the record.
  void Apply(const TransactionLogRecord& record, Timestamp time, bool is_in_restore_point);

  // Returns true if the last of a producer's markers in the partition commits a transaction that was open at the
  // restore point.
  bool CommitsTooLate(int64_t producer_id, const TopicPartition& partition, std::span<const SeenMarker> markers) const;
  // Returns the decision that commits the producer's records behind these markers; nullptr: they are to be aborted.
  const Decision* FindCommit(int64_t producer_id, const TopicPartition& partition,
                             std::span<const SeenMarker> markers) const;

 private:
  struct Matched {
    std::vector<const Decision*> decisions;  // of the producer, with this partition
    std::vector<const Decision*> of_markers;
  };
  Matched Match(int64_t producer_id, const TopicPartition& partition, std::span<const SeenMarker> markers) const;

  absl::flat_hash_map<int64_t, std::deque<Decision>> decisions_;  // the last ones of each producer
  absl::flat_hash_map<std::string, int64_t> preparing_;           // producers, by transactional id
  absl::flat_hash_map<TopicPartition, int32_t> numbers_;
};

}  // namespace slipstream
