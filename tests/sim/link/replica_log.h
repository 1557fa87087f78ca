// The log of one replica at a broker of the model. It starts at offset 0, and loses nothing when its broker dies.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include "log/record/record_batch.h"

namespace slipstream::link_sim {

struct ReplicaLog {
  using Batch = std::vector<std::byte>;

  Offset end() const { return batches.empty() ? Offset{0} : RecordBatchView(batches.back()).next_offset(); }
  LeaderEpoch last_epoch() const {
    return batches.empty() ? LeaderEpoch() : RecordBatchView(batches.back()).partition_leader_epoch();
  }

  // Returns the largest epoch up to `epoch` that has records, else `epoch`; and where the records of later ones begin.
  EpochEndOffset EndOfEpoch(LeaderEpoch epoch) const {
    EpochEndOffset found{epoch, Offset{0}};
    for (const Batch& batch : batches)
      if (const RecordBatchView view(batch); view.partition_leader_epoch() <= epoch)
        found = {view.partition_leader_epoch(), view.next_offset()};
    return found;
  }

  void TruncateTo(Offset offset) {
    while (end() > offset) batches.pop_back();
  }

  // Returns their first offsets, by producer.
  std::map<int64_t, Offset> OpenTransactions() const {
    std::map<int64_t, Offset> open;
    for (const Batch& batch : batches) {
      const RecordBatchView view(batch);
      if (view.is_control())
        open.erase(view.producer_id());
      else if (view.is_transactional())
        open.try_emplace(view.producer_id(), view.base_offset());
    }
    return open;
  }

  Offset LastStable() const {
    Offset stable = end();
    for (const auto& [producer, first] : OpenTransactions()) stable = std::min(stable, first);
    return stable;
  }

  std::vector<Batch> batches;
};

}  // namespace slipstream::link_sim
