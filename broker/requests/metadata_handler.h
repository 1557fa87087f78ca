// Responds to metadata requests with this broker and its topics.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/topic_catalog.h"
#include "log/base/asio.h"
#include "session/endpoint.h"
#include "session/server/authorizer.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {

struct MetadataConfig {
  Endpoint advertised;  // where clients reach this broker
  BrokerId broker = kLeaderBrokerId;
  bool auto_create = false;  // create missing topics, if the client allows it
};

// Returns the topics that `request` names; std::nullopt: it asks for all. Ignores repeated names, since a
// small request must not cause a huge response. The pointers are into `request`.
std::optional<std::vector<const MetadataRequestTopic*>> TopicsNamedIn(const MetadataRequest& request, int16_t version);

// Returns the answer for a topic that does not exist.
MetadataResponseTopic UnknownTopic(const MetadataRequestTopic& asked);

asio::awaitable<void> HandleMetadata(const MetadataRequest& request, int16_t version, const MetadataConfig& config,
                                     ClientRights rights, TopicCatalog& catalog, IoQueue& queue,
                                     MetadataResponse& response);

}  // namespace slipstream
