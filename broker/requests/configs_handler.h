// Shows and changes the settings of topics. The broker's own are in broker_settings.h.
#pragma once

#include <absl/strings/string_view.h>

#include <functional>
#include <string>
#include <utility>

#include "broker/topic_catalog.h"
#include "log/base/asio.h"
#include "log/io/file_io.h"
#include "session/wire/messages/alter_configs.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/incremental_alter_configs.h"

namespace slipstream {

void HandleDescribeConfigs(const DescribeConfigsRequest& request, const TopicCatalog& catalog,
                           DescribeConfigsResponse& response);
// `find` returns the settings that were set for a topic; nullptr: there is no such topic.
void HandleDescribeConfigs(const DescribeConfigsRequest& request, const TopicConfig& defaults,
                           const std::function<const TopicSettings*(const std::string& topic)>& find,
                           DescribeConfigsResponse& response);
// Return the settings that a topic with the settings `before` has after the request. kInvalidArgument: it cannot have
// them. kFailedPrecondition: the request names a setting twice.
absl::StatusOr<TopicSettings> SettingsAfter(const AlterConfigsResource& asked, const TopicSettings& before,
                                            const TopicConfig& defaults);
absl::StatusOr<TopicSettings> SettingsAfter(const IncrementalAlterConfigsResource& asked, const TopicSettings& before,
                                            const TopicConfig& defaults);

// Names the resource of a request about settings: one may stand there once.
inline constexpr auto ResourceKey = [](const auto& resource) {
  return std::pair(resource.resource_type, absl::string_view(resource.resource_name));
};

KafkaError ErrorOfSettings(const absl::Status& refused);  // for an error of SettingsAfter

// Replaces all settings of a topic by those in the request.
asio::awaitable<void> HandleAlterConfigs(const AlterConfigsRequest& request, TopicCatalog& catalog, IoQueue& queue,
                                         AlterConfigsResponse& response);
// Changes the settings in the request and keeps the others.
asio::awaitable<void> HandleIncrementalAlterConfigs(const IncrementalAlterConfigsRequest& request,
                                                    TopicCatalog& catalog, IoQueue& queue,
                                                    IncrementalAlterConfigsResponse& response);

// Returns the settings of a new topic for the CreateTopics response.
std::vector<CreatableTopicConfigs> ConfigsOfNewTopic(const TopicSettings& settings, const TopicConfig& defaults);

}  // namespace slipstream
