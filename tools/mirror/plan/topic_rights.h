// Asks a cluster what this client may do with topics.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "session/admin/admin.h"

namespace slipstream {

struct TopicRights {
  std::vector<std::string> hidden;                           // this client may not even describe them
  std::vector<std::string> missing;                          // they do not exist
  std::map<AclOperation, std::vector<std::string>> refused;  // by what this client may not do with them
  bool are_reported = true;  // false: the brokers are older than Kafka 2.3, or have no ACLs
};
// Asks for the rights to do `operations` with these topics. Changes nothing.
asio::awaitable<absl::Status> AskForRights(Admin& cluster, std::vector<std::string> topics,
                                           std::vector<AclOperation> operations, TopicRights& rights);

}  // namespace slipstream
