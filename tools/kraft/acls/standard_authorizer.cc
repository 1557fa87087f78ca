#include "tools/kraft/acls/standard_authorizer.h"

namespace slipstream {

bool StandardAuthorizer::Allows(const ClientIdentity& client, AclOperation operation, AclResourceType type,
                                absl::string_view name) const {
  if (config_.super_users.contains(client.principal)) return true;
  const AclTable::Verdict verdict = image_.acls().Decide(client, operation, type, name);
  return verdict == AclTable::Verdict::kNoAcl ? config_.allow_everyone_if_no_acl_found
                                              : verdict == AclTable::Verdict::kAllowed;
}

bool StandardAuthorizer::AllowsAny(const ClientIdentity& client, AclOperation operation, AclResourceType type) const {
  // No ACL has this name, so that only those for all names count.
  return Allows(client, operation, type, "") || image_.acls().AllowsAny(client, operation, type);
}

}  // namespace slipstream
