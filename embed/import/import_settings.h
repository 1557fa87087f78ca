// The settings of `follow`, as far as they mean something without log dirs.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "fetcher/client/consumer.h"
#include "fetcher/follow_config.h"
#include "fetcher/topic_patterns.h"
#include "settings/follow_settings.h"
#include "slipstream/follower_batches.h"

namespace slipstream {

struct ImportConfig {
  FollowConfig follow;
  ConsumerConfig consumer;
  std::string cluster_id;
  TopicPatterns topics, exclude, accept_keys;
  size_t buffer_bytes = 0;
};

// Refuses settings that need a log, and adds a notice about those that have no effect without one.
absl::Status CheckImportSettings(FollowSettings& settings);
// REQUIRES: settings.logs.cluster_id is that of the source.
absl::StatusOr<ImportConfig> MakeImportConfig(const FollowSettings& settings, const DeliveryOptions& batches);

}  // namespace slipstream
