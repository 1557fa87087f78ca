// Says which broker coordinates consumer groups, and refuses transactions, which a single broker does not have.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "log/base/offset.h"
#include "session/endpoint.h"
#include "session/server/authorizer.h"
#include "session/wire/messages/find_coordinator.h"

namespace slipstream {

struct GroupHost {
  BrokerId broker;
  Endpoint endpoint;
};

class CoordinatorHandler {
 public:
  // Calls `notice`, unless it is empty, with one line for each transactional id.
  explicit CoordinatorHandler(std::function<void(const std::string&)> notice) : notice_(std::move(notice)) {}

  // `groups`: where all groups are coordinated; nullopt: not known yet.
  void Handle(const FindCoordinatorRequest& request, int16_t version, const std::optional<GroupHost>& groups,
              const ClientRights& rights, FindCoordinatorResponse& response);

 private:
  Coordinator Find(int8_t key_type, const std::string& key, const std::optional<GroupHost>& groups,
                   const ClientRights& rights);

  std::function<void(const std::string&)> notice_;
  absl::flat_hash_set<std::string> noticed_;  // transactional ids
};

}  // namespace slipstream
