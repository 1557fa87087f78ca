#include "tools/kraft/acls/acl_table.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

constexpr absl::string_view kAnyName = "*", kAnyUser = "User:*";

// A permission to change something includes the permission to look at it.
bool Includes(AclOperation allowed, AclOperation operation) {
  if (allowed == operation) return true;
  if (operation == AclOperation::kDescribe)
    return allowed == AclOperation::kRead || allowed == AclOperation::kWrite || allowed == AclOperation::kDelete ||
           allowed == AclOperation::kAlter;
  return operation == AclOperation::kDescribeConfigs && allowed == AclOperation::kAlterConfigs;
}

bool AppliesTo(const AclDescription& rule, const ClientIdentity& client, AclOperation operation) {
  if (rule.principal != client.principal && rule.principal != kAnyUser) return false;
  if (rule.operation == AclOperation::kAll) return true;
  return rule.permission_type == AclPermission::kAllow ? Includes(rule.operation, operation)
                                                       : rule.operation == operation;
}

// Returns true for the ACLs of a resource that a client asks for in DescribeAcls.
bool IsAsked(const DescribeAclsRequest& filter, AclPatternType pattern, absl::string_view name) {
  const bool any_pattern = filter.pattern_type_filter == AclPatternType::kAny;
  if (!any_pattern && filter.pattern_type_filter != AclPatternType::kMatch && filter.pattern_type_filter != pattern)
    return false;
  if (!filter.resource_name_filter || *filter.resource_name_filter == name) return true;
  if (filter.pattern_type_filter != AclPatternType::kMatch) return false;
  return pattern == AclPatternType::kPrefixed ? absl::StartsWith(*filter.resource_name_filter, name) : name == kAnyName;
}

bool IsAsked(const DescribeAclsRequest& filter, const AclDescription& rule) {
  return (!filter.principal_filter || *filter.principal_filter == rule.principal) &&
         (!filter.host_filter || *filter.host_filter == rule.host) &&
         (filter.operation == AclOperation::kAny || filter.operation == rule.operation) &&
         (filter.permission_type == AclPermission::kAny || filter.permission_type == rule.permission_type);
}

}  // namespace

AclTable::ByName& AclTable::NamesAt(const Place& place) {
  Resources& resources = resources_[place.type];
  return place.pattern == AclPatternType::kPrefixed ? resources.prefixed : resources.literal;
}

bool AclTable::IsForHost(const Acl& acl, const std::string& host) const {
  if (!acl.range) return acl.rule.host == host || acl.rule.host == kAnyName;
  return (ranges_allow_ || acl.rule.permission_type != AclPermission::kAllow) && acl.range->Contains(host);
}

void AclTable::Add(AccessControlEntryRecord acl) {
  Remove(acl.id);
  const Place place{AclResourceType{acl.resource_type}, AclPatternType{acl.pattern_type}, std::move(acl.resource_name)};
  const std::optional<AddressRange> range = AddressRange::Parse(acl.host);
  NamesAt(place)[place.name].push_back({.id = acl.id,
                                        .rule = {.principal = std::move(acl.principal),
                                                 .host = std::move(acl.host),
                                                 .operation = AclOperation{acl.operation},
                                                 .permission_type = AclPermission{acl.permission_type}},
                                        .range = range});
  acls_[acl.id] = place;
}

void AclTable::Remove(const Uuid& id) {
  const auto removed = acls_.extract(id);
  if (removed.empty()) return;
  const Place& place = removed.mapped();
  ByName& names = NamesAt(place);
  const auto found = names.find(place.name);
  std::erase_if(found->second, [&id](const Acl& acl) { return acl.id == id; });
  if (found->second.empty()) names.erase(found);
}

AclTable::Verdict AclTable::Decide(const ClientIdentity& client, AclOperation operation, AclResourceType type,
                                   absl::string_view name) const {
  const auto resources = resources_.find(type);
  if (resources == resources_.end()) return Verdict::kNoAcl;
  bool has_acl = false, allowed = false, denied = false;
  const auto look = [&](const ByName& names, absl::string_view pattern) {
    const auto found = names.find(pattern);
    if (found == names.end()) return;
    has_acl = true;
    for (const Acl& acl : found->second)
      if (AppliesTo(acl.rule, client, operation) && IsForHost(acl, client.host))
        (acl.rule.permission_type == AclPermission::kAllow ? allowed : denied) = true;
  };
  const auto& [literal, prefixed] = resources->second;
  look(literal, name);
  look(literal, kAnyName);
  for (size_t length = 1; length <= name.size() && !prefixed.empty(); ++length) look(prefixed, name.substr(0, length));
  if (!has_acl) return Verdict::kNoAcl;
  return allowed && !denied ? Verdict::kAllowed : Verdict::kDenied;
}

bool AclTable::AllowsAny(const ClientIdentity& client, AclOperation operation, AclResourceType type) const {
  return std::ranges::any_of(acls_, [&](const auto& acl) {
    const Place& place = acl.second;
    return place.type == type && Decide(client, operation, type, place.name) == Verdict::kAllowed;
  });
}

std::vector<DescribeAclsResource> AclTable::Find(const DescribeAclsRequest& filter) const {
  std::vector<DescribeAclsResource> found;
  const auto add = [&](AclResourceType type, AclPatternType pattern, const ByName& names) {
    for (const auto& [name, acls] : names) {
      if (!IsAsked(filter, pattern, name)) continue;
      DescribeAclsResource resource{.resource_type = type, .resource_name = name, .pattern_type = pattern, .acls = {}};
      for (const Acl& acl : acls)
        if (IsAsked(filter, acl.rule)) resource.acls.push_back(acl.rule);
      if (!resource.acls.empty()) found.push_back(std::move(resource));
    }
  };
  for (const auto& [type, resources] : resources_) {
    if (filter.resource_type_filter != AclResourceType::kAny && filter.resource_type_filter != type) continue;
    add(type, AclPatternType::kLiteral, resources.literal);
    add(type, AclPatternType::kPrefixed, resources.prefixed);
  }
  return found;
}

}  // namespace slipstream
