// Metadata requests that several tests send.
#pragma once

#include <string>

#include "log/base/uuid.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {

// Names a topic by its name, by its id, and a topic "none", each three times.
inline MetadataRequest NameThreeTimes(const std::string& topic, const Uuid& id) {
  MetadataRequest request;
  request.topics.emplace();
  for (int i = 0; i < 3; ++i) {
    request.topics->push_back({.name = topic});
    request.topics->push_back({.topic_id = id, .name = std::nullopt});
    request.topics->push_back({.name = "none"});
  }
  return request;
}

}  // namespace slipstream
