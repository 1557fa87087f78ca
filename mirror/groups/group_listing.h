// Finds the consumer groups of the source that a mirror is to copy.
//
// A broker lists only the groups that it coordinates at that moment. While a coordinator is down or changes, nobody
// lists its groups, and nobody reports an error. So a group that was listed before, or that the target has, is asked
// for by name until its coordinator says that it is gone. Other groups may be missing while a partition of
// __consumer_offsets has no leader.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "mirror/mirror_config.h"
#include "session/admin/group_coordinators.h"
#include "session/wire/messages/offset_fetch.h"

namespace slipstream {

// Used on one thread, one call at a time.
class GroupListing {
 public:
  // All outlive this.
  GroupListing(asio::io_context& io, const MirrorConfig& config, const ClusterMetadata& source,
               const ClusterMetadata& target);

  void BeginPass();
  // Returns the wanted groups that this broker coordinates.
  asio::awaitable<absl::StatusOr<std::vector<std::string>>> AtSource(BrokerId broker);
  asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> SourceBroker(BrokerId broker) {
    return source_brokers_.To(broker);
  }
  // Returns the offsets of groups that no broker has listed since BeginPass. kUnavailable: a coordinator cannot tell.
  asio::awaitable<absl::StatusOr<std::vector<FetchedOffsetsOfGroup>>> FetchUnlisted();
  void Close();

 private:
  absl::StatusOr<bool> IsWanted(const std::string& group) const;
  asio::awaitable<absl::StatusOr<std::vector<std::string>>> List(BrokerConnections& brokers, BrokerId broker,
                                                                 std::string cluster);
  asio::awaitable<void> ExpectThoseOfTarget();
  absl::Status CheckCoordinators() const;
  asio::awaitable<absl::StatusOr<FetchedOffsetsOfGroup>> FetchByName(std::string group);

  const MirrorConfig& config_;
  const ClusterMetadata &source_, &target_;
  BrokerConnections source_brokers_, target_brokers_;
  GroupCoordinators coordinators_;  // at the source
  std::set<std::string> expected_;  // at the source
  std::set<std::string> unlisted_;  // those of them that this pass has not seen yet
  bool has_asked_target_ = false;
};

}  // namespace slipstream
