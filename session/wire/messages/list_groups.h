// ListGroups: the groups that a broker coordinates.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct ListGroupsResponse;

struct ListGroupsRequest {
  static constexpr const char* kName = "ListGroupsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kListGroups;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 5, kFlexibleFrom = 3;
  using Response = ListGroupsResponse;

  std::vector<std::string> states_filter;  // empty: all
  std::vector<std::string> types_filter;   // empty: all

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("StatesFilter", m.states_filter, {.from = 4});
    visitor.Field("TypesFilter", m.types_filter, {.from = 5});
  }
  bool operator==(const ListGroupsRequest&) const = default;
};

struct ListedGroup {
  std::string group_id;
  std::string protocol_type;  // "consumer"; empty for groups that only commit offsets
  std::string group_state;
  std::string group_type;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("ProtocolType", m.protocol_type);
    visitor.Field("GroupState", m.group_state, {.from = 4});
    visitor.Field("GroupType", m.group_type, {.from = 5});
  }
  bool operator==(const ListedGroup&) const = default;
};

inline bool IsShareGroup(const ListedGroup& group) { return group.protocol_type == "share"; }

struct ListGroupsResponse {
  static constexpr const char* kName = "ListGroupsResponse";
  using Request = ListGroupsRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::vector<ListedGroup> groups;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms, {.from = 1});
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Groups", m.groups);
  }
  bool operator==(const ListGroupsResponse&) const = default;
};

}  // namespace slipstream
