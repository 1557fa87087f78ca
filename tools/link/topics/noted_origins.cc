#include "tools/link/topics/noted_origins.h"

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/link/topics/source_settings.h"

namespace slipstream {
namespace {

bool HasOnlyFirstInSync(const MetadataResponsePartition& partition) {
  return partition.replica_nodes.size() > 1 && std::ranges::all_of(partition.isr_nodes, [&](BrokerId replica) {
           return replica == partition.replica_nodes.front();
         });
}

bool HasSettingsOfCopy(const DescribedSettings& topic) {
  TopicSettings values;
  for (const auto& [name, setting] : topic)
    if (setting.value) values.emplace(name, *setting.value);
  return LooksLikeCopy(values);
}

}  // namespace

asio::awaitable<absl::StatusOr<std::set<std::string>>> FindCopiesOfLinks(Admin& cluster,
                                                                         std::vector<std::string> topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await cluster.DescribeTopicRights(std::move(topics)));
  std::set<std::string> copies;
  for (const MetadataResponseTopic& topic : described)
    if (topic.name && std::ranges::any_of(topic.partitions, HasOnlyFirstInSync)) copies.insert(*topic.name);
  if (copies.empty()) co_return copies;
  std::vector<std::string> names(copies.begin(), copies.end());
  const absl::StatusOr<SettingsByTopic> settings = co_await ReadSettingsOf(cluster, std::move(names));
  if (IsRetriable(settings.status())) co_return settings.status();
  // Without the settings, a topic whose followers are down counts as a copy.
  if (settings.ok())
    std::erase_if(copies, [&](const std::string& name) {
      return settings->contains(name) && !HasSettingsOfCopy(settings->at(name));
    });
  co_return copies;
}

}  // namespace slipstream
