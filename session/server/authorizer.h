// Who a client is, and whether it may do what it asks for.
#pragma once

#include <absl/strings/string_view.h>

#include <string>

#include "session/api_rights.h"
#include "session/wire/messages/describe_acls.h"

namespace slipstream {

// In the words of Kafka's ACLs.
struct ClientIdentity {
  // "User:alice": the user who has logged in, or the subject of the client's certificate.
  std::string principal = "User:ANONYMOUS";
  std::string host;           // the client's address as Java writes it: "10.0.0.1", "0:0:0:0:0:0:0:1"
  std::string listener = {};  // where it came in: it gets the addresses that brokers have there
};

inline constexpr absl::string_view kClusterResource = "kafka-cluster";  // the only name of AclResourceType::kCluster

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  // `name`: of the topic, group and so on.
  virtual bool Allows(const ClientIdentity& client, AclOperation operation, AclResourceType type,
                      absl::string_view name) const = 0;
  // Returns true if there may be a resource of this type that the client may use so.
  virtual bool AllowsAny(const ClientIdentity& /*client*/, AclOperation /*operation*/, AclResourceType /*type*/) const {
    return false;
  }
};

// What the client of a request may do. Refers to the client and its authorizer, which outlive this.
class ClientRights {
 public:
  ClientRights() = default;  // everything
  // `authorizer`: nullptr allows everything.
  ClientRights(const Authorizer* authorizer, const ClientIdentity& client)
      : authorizer_(authorizer), client_(&client) {}

  bool May(AclOperation operation, AclResourceType type, absl::string_view name) const {
    return authorizer_ == nullptr || authorizer_->Allows(*client_, operation, type, name);
  }
  bool May(AclOperation operation, absl::string_view topic) const {
    return May(operation, AclResourceType::kTopic, topic);
  }
  bool MayInCluster(AclOperation operation) const {
    return May(operation, AclResourceType::kCluster, kClusterResource);
  }
  // The rights that the table of all requests names. `name`: of the topic, group or transaction.
  bool May(const ApiRight& right, absl::string_view name) const {
    return May(right.operation, right.resource, name) ||
           (right.in_cluster != AclOperation::kAny && MayInCluster(right.in_cluster));
  }
  bool MayInCluster(const ApiRight& right) const { return May(right, kClusterResource); }
  bool MayAny(AclOperation operation, AclResourceType type) const {
    return authorizer_ == nullptr || authorizer_->AllowsAny(*client_, operation, type);
  }
  bool are_limited() const { return authorizer_ != nullptr; }

 private:
  const Authorizer* authorizer_ = nullptr;
  const ClientIdentity* client_ = nullptr;
};

}  // namespace slipstream
