// The right to begin partitions, which one restore has at a time: the only member of a group.
//
// OffsetCommit has no compare-and-set, so two restores could both find a partition without a checkpoint, and write it
// with two producer ids. Once the checkpoint is stored, all runs use its producer id, and the target drops what it has
// already. So a restore holds the claim only from reading the checkpoints to storing its own, and a run that resumes
// needs none.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/base/task_group.h"
#include "tools/restore/cluster/restore_target.h"

namespace slipstream {

// Another group than that of the checkpoints: while a group has members, it refuses the commits of others.
inline constexpr char kRestoreClaimGroup[] = "slipstream-mirror-restores-claim";

// Used by one coroutine at a time.
class RestoreClaim {
 public:
  // `client` and `target` outlive this.
  RestoreClaim(asio::io_context& io, const ClientConfig& client, RestoreTarget& target)
      : client_(client), target_(target), tasks_(io), pause_(io.get_executor()) {}

  // Waits until this restore is the only member, but not for group.initial.rebalance.delay.ms. Removes another member
  // that stays for 3 seconds. An error says why the target gives no claim.
  asio::awaitable<absl::Status> Take();
  // Returns false if the member was removed since Take, so that another restore may have had the claim.
  asio::awaitable<absl::StatusOr<bool>> IsStillHeld();
  // Leaves the group. Call it before the destructor, also after an error.
  asio::awaitable<void> Release();

 private:
  using Members = std::vector<std::string>;

  asio::awaitable<absl::Status> TryToTake();
  asio::awaitable<void> Join();  // sets member_id_ and joined_
  asio::awaitable<absl::Status> SendJoins();
  asio::awaitable<absl::StatusOr<Members>> ReadMembers();
  asio::awaitable<void> RemoveIfStale(std::string member);
  asio::awaitable<void> Remove(std::string member);

  const ClientConfig& client_;
  RestoreTarget& target_;
  TaskGroup tasks_;
  InterruptibleSleep pause_;
  std::unique_ptr<Admin> joiner_;  // a JoinGroup that waits holds up its connection
  std::string member_id_;
  std::optional<absl::Status> joined_;  // nullopt: JoinGroup has no response yet
  std::string other_member_;
  std::chrono::steady_clock::time_point other_member_since_;
};

// Gets a new producer id, and calls `store` with it while it holds the claim. Warns if the target gives none.
using StoreFirstCheckpointsOf = std::function<asio::awaitable<absl::Status>(ProducerStamp)>;
asio::awaitable<absl::Status> BeginWithClaim(asio::io_context& io, const ClientConfig& client, RestoreTarget& target,
                                             const StoreFirstCheckpointsOf& store);

}  // namespace slipstream
