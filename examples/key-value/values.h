// The reads and writes of the service. Each works on any node.
#pragma once

#include <optional>

#include "service.h"

namespace key_value {

// A client repeats this id in each retry. It begins with the time, so ids sort by age.
std::string NewRequestId();
void ForgetOldRequests(Node& node);  // call it now and then

Message Get(Node& node, const std::string& key);
Message Scan(Node& node, const std::string& prefix);
Message ScanLocally(const Node& node, const std::string& prefix);

// Gives the key a value, or deletes it. With `expected` it does so only if that is the key's value.
Message Write(Node& node, const std::string& request_id, const std::string& key, const Node::Value& value,
              const std::optional<Node::Value>& expected = std::nullopt);

}  // namespace key_value
