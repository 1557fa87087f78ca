// Where a node sends its requests: who leads each partition, and who is the controller.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "controller/embedded/image.h"
#include "embed/node/transport/messages.h"
#include "session/endpoint.h"

namespace slipstream::node {

struct Peer {
  BrokerId id;
  Endpoint endpoint;
  bool operator==(const Peer&) const = default;

  std::string ToString() const;  // "ID@HOST:PORT"
};
absl::StatusOr<Peer> ParsePeer(absl::string_view text);

bool IsTable(const auto& topic_settings) {
  const auto policy = topic_settings.find("cleanup.policy");
  return policy != topic_settings.end() && policy->second == "compact";
}

struct Route {
  Term term;
  std::optional<Peer> leader = {};
  bool is_table = false;  // never changes within a term, since new settings begin a leader epoch
  bool is_here = false;   // this node has a replica
};

// One version of the cluster.
struct Routes {
  Routes() = default;
  Routes(const embedded::Image& image, BrokerId self);

  int64_t version = 0;  // 0: no controller has replied yet
  std::map<Replicas::Partition, Route> partitions;
  std::map<BrokerId, Endpoint> live_nodes;
};

// Has the newest that this node knows. Any thread may call its functions.
class Whereabouts {
 public:
  std::shared_ptr<const Routes> routes() const {
    const std::lock_guard guard(mutex_);
    return routes_;
  }
  std::optional<Peer> controller() const {
    const std::lock_guard guard(mutex_);
    return controller_;
  }
  std::string store_problem() const {  // empty: there is none
    const std::lock_guard guard(mutex_);
    return store_problem_;
  }

  void SetRoutes(std::shared_ptr<const Routes> routes) {
    const std::lock_guard guard(mutex_);
    routes_.swap(routes);
  }
  void SetController(Peer controller) {
    const std::lock_guard guard(mutex_);
    controller_ = std::move(controller);
  }
  void SetStoreProblem(std::string problem) {
    const std::lock_guard guard(mutex_);
    store_problem_ = std::move(problem);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Routes> routes_ = std::make_shared<Routes>();
  std::optional<Peer> controller_;
  std::string store_problem_;
};

}  // namespace slipstream::node
