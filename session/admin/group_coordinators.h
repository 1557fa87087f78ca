// Connections to the brokers that coordinate consumer groups.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "log/status.h"
#include "session/admin/broker_connections.h"
#include "session/coordinator.h"

namespace slipstream {

// Used on one thread; calls may overlap.
class GroupCoordinators {
 public:
  // `metadata` outlives this, and its owner keeps it fresh. `cluster`: "source" or "target", for messages.
  GroupCoordinators(asio::io_context& io, ClientConfig config, const ClusterMetadata& metadata, std::string cluster)
      : cluster_(std::move(cluster)), metadata_(metadata), brokers_(io, std::move(config), metadata) {}

  // Connects to the group's coordinator. kUnavailable: it may pass. kUnimplemented: the cluster has no consumer groups.
  asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> Of(std::string group) {
    if (const auto known = coordinators_.find(group); known != coordinators_.end()) {
      absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await brokers_.To(known->second);
      if (!coordinator.ok()) Forget(group);
      co_return coordinator;
    }
    if (metadata_.brokers.empty()) co_return absl::UnavailableError(absl::StrCat("the ", cluster_, " has no brokers"));
    std::vector<BrokerId> all;
    for (const auto& [id, endpoint] : metadata_.brokers) all.push_back(id);
    absl::StatusOr<std::shared_ptr<Connection>> any;
    for (size_t i = 0; i < all.size() && !any.ok(); ++i) any = co_await brokers_.To(all[i]);
    if (!any.ok()) co_return any.status();
    const absl::StatusOr<Coordinator> found = co_await LookUpCoordinator(*any, CoordinatorType::kGroup, group);
    if (!found.ok()) co_return Annotate(found.status(), cluster_);
    if (found->error_code == KafkaError::kInvalidRequest)
      co_return absl::UnimplementedError(absl::StrCat("the ", cluster_, " has no consumer groups"));
    if (found->error_code != KafkaError::kNone)
      co_return Refused(group, absl::StrCat("no coordinator for group ", group), found->error_code);
    coordinators_[group] = found->node_id;
    co_return co_await brokers_.To(found->node_id);
  }

  // Turns the error of a response into a status: kUnavailable if it may pass, kPermissionDenied for a missing right,
  // else kFailedPrecondition. `what` was refused, as in "commit". REQUIRES: error is not kNone.
  absl::Status Refused(const std::string& group, absl::string_view what, KafkaError error) {
    if (error == KafkaError::kNotCoordinator || error == KafkaError::kCoordinatorNotAvailable) Forget(group);
    const std::string text = absl::StrCat("the ", cluster_, " responds ", KafkaErrorName(error), " (", what, ")");
    if (error == KafkaError::kGroupAuthorizationFailed) return absl::PermissionDeniedError(text);
    return IsRetriable(error) ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
  }

  // Looks the coordinator up again at the next call: another broker may have taken over.
  void Forget(const std::string& group) { coordinators_.erase(group); }

  void Close() { brokers_.Close(); }

 private:
  const std::string cluster_;
  const ClusterMetadata& metadata_;
  BrokerConnections brokers_;
  std::map<std::string, BrokerId> coordinators_;
};

}  // namespace slipstream
