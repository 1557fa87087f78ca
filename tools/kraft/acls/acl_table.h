// The ACLs of a cluster, and what they say about a client.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/strings/string_view.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "session/server/authorizer.h"
#include "session/wire/messages/describe_acls.h"
#include "tools/kraft/acls/address_range.h"
#include "tools/kraft/metadata_records.h"

namespace slipstream {

class AclTable {
 public:
  enum class Verdict {
    kAllowed,
    kDenied,
    kNoAcl,  // there is none for the resource
  };

  void Add(AccessControlEntryRecord acl);
  void Remove(const Uuid& id);
  bool empty() const { return acls_.empty(); }
  // Before Kafka 4.4 an ACL for a range of addresses matches nobody. In such a cluster it must allow nothing here
  // either. One that denies always counts: some of the brokers may be newer.
  void SetRangesAllow(bool allow) { ranges_allow_ = allow; }

  // Decides as Kafka's StandardAuthorizer does: one ACL that denies outweighs all that allow.
  Verdict Decide(const ClientIdentity& client, AclOperation operation, AclResourceType type,
                 absl::string_view name) const;
  // Returns true if there is any resource of this type that the client may use so.
  bool AllowsAny(const ClientIdentity& client, AclOperation operation, AclResourceType type) const;
  // Lists the ACLs that match the request's filters.
  std::vector<DescribeAclsResource> Find(const DescribeAclsRequest& filter) const;

 private:
  struct Acl {
    Uuid id;
    AclDescription rule;
    std::optional<AddressRange> range;  // if the rule's host is one
  };
  using ByName = absl::flat_hash_map<std::string, std::vector<Acl>>;
  struct Resources {
    ByName literal, prefixed;
  };
  struct Place {
    AclResourceType type;
    AclPatternType pattern;
    std::string name;
  };

  ByName& NamesAt(const Place& place);
  bool IsForHost(const Acl& acl, const std::string& host) const;

  std::map<AclResourceType, Resources> resources_;
  std::map<Uuid, Place> acls_;
  bool ranges_allow_ = true;
};

}  // namespace slipstream
