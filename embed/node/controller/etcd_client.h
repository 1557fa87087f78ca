// Calls etcd through the JSON form of its API, in which keys and values are Base64, and numbers are texts.
#pragma once

#include <absl/status/statusor.h>

#include <nlohmann/json.hpp>

#include <atomic>
#include <string>

#include "session/http/web_client.h"
#include "slipstream/node.h"

namespace slipstream::node {

// Used by one thread, which it blocks.
class EtcdClient {
 public:
  static absl::Status Check(const Node::Etcd& etcd);
  explicit EtcdClient(const Node::Etcd& etcd);  // REQUIRES: Check accepts it

  // Calls a method such as "kv/range". Tries each member once, so the request must be safe to repeat.
  absl::StatusOr<nlohmann::json> Call(const std::string& method, const nlohmann::json& request);

 private:
  absl::StatusOr<nlohmann::json> CallLoggedIn(const std::string& method, const nlohmann::json& request);
  absl::StatusOr<nlohmann::json> Post(const std::string& method, const nlohmann::json& request);

  const std::vector<std::string> urls_;
  const Node::Tls tls_;
  const std::string user_;
  const Secret password_;
  Secret token_;
  size_t member_ = 0;  // its place in urls_
  WebSession session_;
  const std::atomic<bool> never_stop_{false};
};

// Returns the text at a path such as "/result/TTL"; empty: there is none. etcd leaves out what is 0 or empty.
std::string TextAt(const nlohmann::json& json, const std::string& path);

}  // namespace slipstream::node
