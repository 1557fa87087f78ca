// Says how an administrator grants a permission that this client lacks.
#pragma once

#include <string>
#include <vector>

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

}  // namespace slipstream
