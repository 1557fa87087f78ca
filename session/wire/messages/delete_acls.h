// DeleteAcls: removes the ACLs that match a filter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/create_acls.h"

namespace slipstream {

struct DeleteAclsResponse;

struct DeleteAclsRequest {
  static constexpr const char* kName = "DeleteAclsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kDeleteAcls;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 3, kFlexibleFrom = 2;
  using Response = DeleteAclsResponse;

  std::vector<AclCreation> filters;  // a filter without wildcards has the bytes of the one ACL that it matches

  static void Describe(auto& visitor, auto& m) { visitor.Field("Filters", m.filters); }
  bool operator==(const DeleteAclsRequest&) const = default;
};

struct DeletedAcl {
  AclCreationResult result;
  AclCreation acl;

  static void Describe(auto& visitor, auto& m) {
    AclCreationResult::Describe(visitor, m.result);
    AclCreation::Describe(visitor, m.acl);
  }
  bool operator==(const DeletedAcl&) const = default;
};

struct DeleteAclsFilterResult {
  KafkaError error_code{};
  std::optional<std::string> error_message;
  std::vector<DeletedAcl> matching_acls;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("MatchingAcls", m.matching_acls);
  }
  bool operator==(const DeleteAclsFilterResult&) const = default;
};

struct DeleteAclsResponse {
  static constexpr const char* kName = "DeleteAclsResponse";
  using Request = DeleteAclsRequest;

  int32_t throttle_time_ms = 0;
  std::vector<DeleteAclsFilterResult> filter_results;  // in the order of the request

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("FilterResults", m.filter_results);
  }
  bool operator==(const DeleteAclsResponse&) const = default;
};

}  // namespace slipstream
