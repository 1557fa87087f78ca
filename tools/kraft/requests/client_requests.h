// What a broker in a KRaft cluster responds to clients from the cluster's metadata.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <string>

#include "session/client/coordinator.h"
#include "session/server/authorizer.h"
#include "session/wire/messages/describe_cluster.h"
#include "session/wire/messages/find_coordinator.h"
#include "session/wire/messages/metadata.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {

// Fills the response for a client that came by `listener`, whose addresses it gets of all brokers. `self`: never named
// as the controller, because clients should send such requests to Kafka's brokers. Topics that the client
// may not describe are left out, or have an error if it names them.
void DescribeCluster(const ClusterImage& image, BrokerId self, const std::string& listener, const ClientRights& rights,
                     const MetadataRequest& request, int16_t version, MetadataResponse& response);
// The same for clients that want to know the brokers only. `response` has the cluster's id already.
void DescribeCluster(const ClusterImage& image, BrokerId self, const std::string& listener,
                     const DescribeClusterRequest& request, DescribeClusterResponse& response);

// Returns the topic with the state of groups, transactions or share groups. nullptr: it does not exist yet. Kafka's
// brokers create it when a client looks for a coordinator.
const ClusterTopic* FindCoordinatorTopic(const ClusterImage& image, CoordinatorType type);
// Returns which partition of __consumer_offsets or __transaction_state, of `partitions`, has the state of a group or a
// transactional.id: its leader is the coordinator.
int32_t CoordinatorPartition(absl::string_view key, int32_t partitions);
// Returns that partition; nullptr: there is none yet.
const AssignedPartition* FindCoordinatorState(const ClusterImage& image, CoordinatorType type, absl::string_view key);
// Names the coordinators, which are never this broker (tools/kraft/leader_transfers.h). While there is none, clients
// ask again.
void FindCoordinators(const ClusterImage& image, BrokerId self, const std::string& listener, const ClientRights& rights,
                      const FindCoordinatorRequest& request, int16_t version, FindCoordinatorResponse& response);

}  // namespace slipstream
