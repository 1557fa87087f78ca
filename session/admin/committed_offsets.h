// Reads the committed offsets of consumer groups.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <utility>
#include <vector>

#include "session/connection.h"
#include "session/wire/messages/offset_fetch.h"

namespace slipstream {

// Returns all offsets of these groups. Brokers before Kafka 3.0 are asked for one group after the other.
inline asio::awaitable<absl::StatusOr<std::vector<FetchedOffsetsOfGroup>>> FetchCommittedOffsets(
    Connection& coordinator, std::vector<std::string> groups) {
  constexpr int16_t kVersionForSeveral = 8;
  std::vector<FetchedOffsetsOfGroup> all;
  if (coordinator.VersionFor(ApiKey::kOffsetFetch, kVersionForSeveral, OffsetFetchRequest::kVersionMax).ok()) {
    OffsetFetchRequest request;
    for (std::string& group : groups) request.groups.push_back({.group_id = std::move(group)});
    OffsetFetchResponse response;
    const absl::Status called = co_await coordinator.Call(request, response);
    if (!called.ok()) co_return called;
    co_return std::move(response.groups);
  }
  for (const std::string& group : groups) {
    OffsetFetchRequest request;
    request.group_id = group;
    OffsetFetchResponse response;
    const absl::Status called = co_await coordinator.Call(request, response);
    if (!called.ok()) co_return called;
    all.push_back({group, std::move(response.topics), response.error_code});
  }
  co_return all;
}

}  // namespace slipstream
