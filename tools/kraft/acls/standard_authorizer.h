// Decides by the cluster's ACLs what clients may do, as Kafka's StandardAuthorizer does with the same settings.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <string>

#include "session/server/authorizer.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {

struct StandardAuthorizerConfig {
  absl::flat_hash_set<std::string> super_users;  // "User:admin": they may do everything
  bool allow_everyone_if_no_acl_found = false;   // for the resource
};

class StandardAuthorizer final : public Authorizer {
 public:
  // Both outlive this.
  StandardAuthorizer(const StandardAuthorizerConfig& config, const ClusterImage& image)
      : config_(config), image_(image) {}

  bool Allows(const ClientIdentity& client, AclOperation operation, AclResourceType type,
              absl::string_view name) const override;
  bool AllowsAny(const ClientIdentity& client, AclOperation operation, AclResourceType type) const override;

 private:
  const StandardAuthorizerConfig& config_;
  const ClusterImage& image_;
};

}  // namespace slipstream
