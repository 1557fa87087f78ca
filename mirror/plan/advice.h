// Asks a cluster what this client may do with topics, and says what an administrator does about a missing right.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>
#include <vector>

#include "log/asio.h"
#include "session/admin/admin.h"
#include "session/endpoint.h"
#include "session/security/security_config.h"

namespace slipstream {

// Some resources, as kafka-acls names them.
struct AclResources {
  std::vector<std::string> names;
  const char* flag = "--topic";
  bool are_prefixes = false;
};

// Returns the command that lets this client read the topics, which includes the right to describe them. `broker` is an
// address that works.
std::string HowToAllow(const Endpoint& broker, const SecurityConfig& security, const std::vector<std::string>& topics);
// The same for other operations, such as "Write", and other resources.
std::string HowToAllow(const Endpoint& broker, const SecurityConfig& security,
                       const std::vector<std::string>& operations, const AclResources& resources);

// "orders, payments and 3 more"
std::string ListTopics(const std::vector<std::string>& topics);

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
