// Asks a cluster for the settings of its topics and the offsets of its groups.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "backup/source_description.h"
#include "fetcher/topic_patterns.h"
#include "session/admin/broker_connections.h"
#include "session/admin/group_coordinators.h"

namespace slipstream {

// Used on one thread; calls may overlap.
class SourceDescriber {
 public:
  using SettingsByTopic = std::map<std::string, absl::StatusOr<TopicSettings>>;

  // `metadata` outlives this, and its owner keeps it fresh.
  SourceDescriber(asio::io_context& io, const ClientConfig& config, const ClusterMetadata& metadata)
      : metadata_(metadata), brokers_(io, config, metadata), coordinators_(io, config, metadata, "source") {}

  // Returns DescribedTopic::settings of each topic, or why the source refuses them. An error: no broker responds.
  asio::awaitable<absl::StatusOr<SettingsByTopic>> SettingsOf(std::vector<std::string> topics);

  // Returns the committed offsets of the groups that match. No broker lists a group whose coordinator is changing, so
  // those in `known` are asked for by name too.
  asio::awaitable<absl::StatusOr<OffsetsByGroup>> Groups(TopicPatterns wanted, std::vector<std::string> known);

  void Close();

 private:
  std::vector<BrokerId> LiveBrokers() const;
  asio::awaitable<absl::Status> AddGroupsOf(BrokerId broker, const TopicPatterns& wanted, OffsetsByGroup& groups);
  asio::awaitable<absl::Status> AddOffsets(Connection& coordinator, std::vector<std::string> ids,
                                           OffsetsByGroup& groups);

  const ClusterMetadata& metadata_;
  BrokerConnections brokers_;
  GroupCoordinators coordinators_;
};

}  // namespace slipstream
