// The arguments and results of administration, which a slipstream_cluster and a slipstream_node share.
#pragma once

#include <vector>

#include "embed/c/c_types.h"
#include "slipstream/cluster.h"

namespace slipstream::c {

using controller::Cluster;

Cluster::Settings ReadSettings(const slipstream_setting* settings, size_t count, const char* name);
Cluster::SettingChanges ReadSettingChanges(const slipstream_setting* settings, size_t count);
Cluster::NewTopic ReadNewTopic(const slipstream_new_topic& given);
Cluster::Adoption ReadAdoption(const slipstream_adoption& given);
Cluster::Election ReadElection(int32_t election);
// Also checks that a slipstream_state can hold the old and the new replicas together.
std::vector<int32_t> ReadNewReplicas(const controller::View& view, const Replicas::Partition& name,
                                     const slipstream_ids* replicas);
slipstream_adopted_list* ShowAdopted(const std::vector<Cluster::Adopted>& partitions);  // for slipstream_free

}  // namespace slipstream::c
