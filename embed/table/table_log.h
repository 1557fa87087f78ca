// A table's replica: reads it on the thread of its shard. It uses no callback of the embedder, so it also works with
// own_event_loop.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "embed/replicas/shard.h"
#include "embed/table/table_position.h"

namespace slipstream {

// Any thread may call its functions. They return at once.
class TableLog {
 public:
  struct Result {
    Replicas::Status status = {};
    std::optional<TableLogFacts> facts = {};  // as of the records; also after some errors, such as kOutOfRange
    Replicas::Fetched fetched = {};
    LeadershipProof proof = {};  // of Prove
  };
  // Runs on the shard's thread. If the shard is closed, it may run on the caller's thread, before the call returns.
  using Done = std::function<void(Result& result)>;
  struct Request {
    Offset from{0};
    std::chrono::milliseconds wait{0};  // ends early if the replica leaves `leader_epoch`
    LeaderEpoch leader_epoch = {};
    bool wants_leaders_end = false;  // for leader_high_watermark, which costs a search
  };

  explicit TableLog(ReplicaShard& shard) : shard_(shard) {}  // `shard` outlives each call

  // Reads committed records of the position's partition.
  void Read(const TablePosition& position, const Request& request, Done done) const;
  // Finds only the facts, without leader_high_watermark.
  void Inspect(const TablePosition& position, Done done) const;
  // Waits until this broker has proven that it leads, and then does the same.
  void Prove(const TablePosition& position, Done done) const;

 private:
  void Start(const TablePosition& position, std::optional<Request> request, Done done) const;

  ReplicaShard& shard_;
};

}  // namespace slipstream
