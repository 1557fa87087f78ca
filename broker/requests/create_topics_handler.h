// Creates topics and partitions for clients. This broker leads all of them.
#pragma once

#include <cstdint>

#include "broker/requests/api_error.h"
#include "broker/topic_catalog.h"
#include "log/base/asio.h"
#include "log/io/file_io.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"

namespace slipstream {

// Of one request, as with Kafka: each is a directory and a few files.
inline constexpr int64_t kNewPartitionsMax = 10'000;
// Returns how many the request asks for, of all topics, valid or not: known before anything is made.
// `num_partitions`: of a topic for which the client does not say how many.
int64_t PartitionsOf(const CreateTopicsRequest& request, int32_t num_partitions);
ApiError CheckPartitionsOf(const CreateTopicsRequest& request, int32_t num_partitions);  // against kNewPartitionsMax

TopicSettings SettingsOf(const CreatableTopic& topic);
ApiError CheckSettingsOf(const CreatableTopic& topic, const TopicConfig& defaults);
// Refuses a new partition with fewer replicas than the min.insync.replicas that a user has set.
ApiError CheckEnoughReplicas(int64_t replicas, int32_t min_isr);

asio::awaitable<void> HandleCreateTopics(const CreateTopicsRequest& request, int16_t version, TopicCatalog& catalog,
                                         IoQueue& queue, CreateTopicsResponse& response);
asio::awaitable<void> HandleCreatePartitions(const CreatePartitionsRequest& request, TopicCatalog& catalog,
                                             IoQueue& queue, CreatePartitionsResponse& response);

}  // namespace slipstream
