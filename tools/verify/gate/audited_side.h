// A cluster, log dirs or a backup, as one side of an audit.
#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "audit/audited_cluster.h"
#include "audit/facts.h"
#include "tools/mirror/proof/group_places.h"
#include "tools/verify/verify_request.h"

namespace slipstream {

class BackupSource;

using CommittedOffsets = std::map<TopicPartition, Offset>;

// Whole batches of a log, from the one that has a given offset on.
struct BatchesOfSide {
  std::vector<std::byte> bytes;
  Offset stable_end;  // where an open transaction begins; -1: none is known
};

// Used on one thread. The calls of a side that is no cluster block.
class AuditedSide {
 public:
  using GroupChoice = std::function<bool(const std::string&)>;

  virtual ~AuditedSide() = default;

  // Call it first. After an error no call may follow.
  virtual asio::awaitable<absl::Status> Open() = 0;
  virtual std::string cluster_id() const = 0;  // of the cluster that the records are from or in; "": unknown
  virtual std::set<std::string> ListTopics() const = 0;
  virtual AuditedCluster* cluster() { return nullptr; }
  virtual const ClusterMetadata* metadata() const { return nullptr; }  // of a cluster, with all topics as of Open
  virtual const BackupSource* backup() const { return nullptr; }

  // Returns an error if the side has lost stored records of one of its partitions. AskTopics reports that too.
  virtual absl::Status CheckStored(const TopicPartition& /*partition*/) const { return absl::OkStatus(); }
  // Log dirs may not know if a topic is compacted. They then take the settings of the other side, before AskTopics.
  virtual bool NeedsSettingsOf(const std::string& /*topic*/) const { return false; }
  virtual void TakeSettings(const std::string& /*topic*/, const TopicSettings& /*settings*/) {}

  // Adds to the notes what the job of this copy has stored: its last leader epochs, or its marks of missed tombstones.
  virtual asio::awaitable<void> AddMarks(std::vector<TopicFacts>& /*topics*/) { co_return; }

  // These are as those of AuditedCluster.
  virtual asio::awaitable<AuditedCluster::Topics> AskTopics(std::set<std::string> names) = 0;
  virtual asio::awaitable<AuditedCluster::Settings> AskSettings(std::set<std::string> names) = 0;
  virtual asio::awaitable<void> AskAsCopy(AuditFacts& facts) = 0;
  virtual asio::awaitable<void> AskAsSource(AuditFacts& facts) = 0;

  // Returns the chosen groups of consumers that the side lists, and those in `named`. `is_chosen` outlives the call.
  virtual asio::awaitable<GroupsAtSource> ReadGroups(const GroupChoice& is_chosen, std::set<std::string> named) = 0;
  // Returns at least one batch, if consumers see one. Calls may overlap. REQUIRES: AskTopics has found the partition,
  // and the side is no backup.
  virtual asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadBatches(TopicPartition partition, Offset from,
                                                                     int32_t bytes) = 0;
  // Returns the batch with this offset, also if an open transaction hides it from consumers. REQUIRES: the same.
  virtual asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadUncommitted(TopicPartition partition, Offset offset) {
    return ReadBatches(std::move(partition), offset, /*bytes=*/1);
  }
};

// `name`: "source" or "target". `tasks` and `side` outlive the result.
std::unique_ptr<AuditedSide> MakeClusterSide(TaskGroup& tasks, const VerifiedSide& side, std::string name);
// `at`: the text of --at. `is_copy`: records before a gap of a backup count as missing, instead of failing the
// partition.
std::unique_ptr<AuditedSide> MakeStoredSide(const VerifiedSide& side, std::string at, bool is_copy);
// Returns the retention that `follow` has noted in the side's log dirs; empty: it keeps all records, or has no log
// dirs.
TopicSettings ReadRetentionOfLogDirs(const VerifiedSide& side);
// Lets the proof of each partition begin at the start that `follow` has excused in the log dirs of `copy`, if any.
// REQUIRES: the topics have `copy` and `notes`, with the source's offsets.
void ExcuseStartsOfLogDirs(const VerifiedSide& copy, std::vector<TopicFacts>& topics);

}  // namespace slipstream
