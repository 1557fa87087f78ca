// Asks a cluster for the settings of its topics and the offsets of its groups.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "broker/description/source_description.h"
#include "fetcher/topic_patterns.h"
#include "session/admin/admin.h"

namespace slipstream {

// Used on one thread; calls may overlap.
class SourceDescriber {
 public:
  using SettingsByTopic = std::map<std::string, absl::StatusOr<TopicSettings>>;
  using SettingFilter = bool (*)(absl::string_view name);

  // `metadata` outlives this, and its owner keeps it fresh.
  SourceDescriber(asio::io_context& io, const ClientConfig& config, const ClusterMetadata& metadata)
      : admin_(io, config, metadata, "source") {}

  // Returns DescribedTopic::settings of each topic, or why the source refuses them. An error: no broker responds.
  // `also`: selects further settings to return if the source's operator has set them for its brokers.
  asio::awaitable<absl::StatusOr<SettingsByTopic>> SettingsOf(std::vector<std::string> topics,
                                                              SettingFilter also = nullptr);

  // Sets the replicas and the ACLs of the topics. What the source does not tell stays as it is.
  asio::awaitable<void> AddReplicasAndAcls(std::map<std::string, DescribedTopic>& topics);

  // Returns the committed offsets of the groups that match. No broker lists a group whose coordinator is changing, so
  // those in `known` are asked for by name too.
  asio::awaitable<absl::StatusOr<OffsetsByGroup>> Groups(TopicPatterns wanted, std::vector<std::string> known);

  // Returns the share groups that match. Those of a broker that does not respond are missing.
  asio::awaitable<std::vector<std::string>> ShareGroups(TopicPatterns wanted);

  void Close() { admin_.Close(); }

 private:
  Admin admin_;
};

}  // namespace slipstream
