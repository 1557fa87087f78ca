// Replaces all settings of the simulated topic through a Cluster, whose AlterTopic keeps those that it does not name.
#pragma once

#include "controller/embedded/cluster_core.h"
#include "tests/sim/cluster/options.h"

namespace slipstream::cluster {

inline void ReplaceSettings(embedded::ClusterCore& cluster, const TopicSettings& settings) {
  embedded::SettingChanges changes(settings.begin(), settings.end());
  if (const TopicSettings* const before = embedded::Find(cluster.context().topic_settings, kTopic))
    for (const auto& [name, value] : *before) changes.try_emplace(name);
  cluster.AlterTopic(kTopic, changes);
}

}  // namespace slipstream::cluster
