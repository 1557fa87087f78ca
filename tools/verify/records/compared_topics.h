// What two clusters say about the topics whose records `verify` compares: cleanup policies and checkpoints.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "audit/batch_difference.h"
#include "session/admin/admin.h"
#include "tools/mirror/position/checkpoint_store.h"
#include "tools/verify/compared_cluster.h"
#include "tools/verify/partition_choice.h"

namespace slipstream {

// A is the source, B its copy. Topics and partitions have A's names. Used on one thread, but after Ask any
// thread may call the const functions.
class ComparedTopics {
 public:
  using Refusals = std::map<std::string, absl::Status>;

  // The clusters are open, and outlive this. `topics`: those that both have.
  ComparedTopics(asio::io_context& io, const ComparedCluster& a, const ComparedCluster& b, MirroredTopics topics,
                 WarningSink warn)
      : io_(io),
        a_(io, a.client(), a.metadata(), "first cluster"),
        b_(io, b.client(), b.metadata(), "second cluster"),
        topics_(std::move(topics)),
        warn_(std::move(warn)) {}
  ~ComparedTopics();

  // Warns of topics that no side describes. Call it first, and before the clusters look up any end.
  asio::awaitable<void> Ask();
  // Returns the topics that A hides from this client, although the user names them or a mirror has copied them
  // with the same login, `of_a`. Warns of the other copies whose topics A hides.
  asio::awaitable<Refusals> FindForbidden(const SidePatterns& patterns, const TopicRenaming& names,
                                          const SecurityConfig& of_a);
  // Says what to do about topics in which B has keys that A lacks.
  asio::awaitable<void> ExplainFurtherKeys(std::set<std::string> topics);

  bool IsCompacted(const std::string& topic) const { return compacted_.contains(topic); }        // on either side
  bool KeepsAllKeys(const std::string& topic) const { return only_compacted_.contains(topic); }  // in A
  // Returns a difference if A has deleted records that the mirror has not copied.
  std::optional<Difference> FindGap(const TopicPartition& partition, const PartitionBounds& of_a,
                                    const PartitionBounds& of_b) const;
  // Returns an offset of A that the copy has reached; 0: none is known. `of_b`: the bounds of the copy.
  Offset CopiedTo(const TopicPartition& partition, const PartitionBounds& of_b) const;

 private:
  const MirrorCheckpoint* FindCheckpoint(
      const TopicPartition& partition) const;  // nullptr: there is none about these topics

  asio::io_context& io_;
  Admin a_, b_;
  const MirroredTopics topics_;
  const WarningSink warn_;
  std::set<std::string> compacted_, only_compacted_;
  CheckpointsByPartition checkpoints_;                      // by B's names
  std::map<std::string, std::pair<Uuid, Uuid>> topic_ids_;  // in A and B, at the time of Ask
};

}  // namespace slipstream
