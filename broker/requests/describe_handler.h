// Responds to the requests of admin clients whose responses follow from a Metadata response: DescribeCluster,
// DescribeTopicPartitions and ListConfigResources.
#pragma once

#include <functional>

#include "broker/request_table.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {

// Responds to a Metadata request of the newest version. An error closes the client's connection.
using MetadataSource = std::function<asio::awaitable<absl::Status>(
    const MetadataRequest& request, const ClientRequest& from, MetadataResponse& response)>;

// Adds the three rows.
void ServeDescriptions(RequestTable& requests, const MetadataSource& source);
// Removes them, for a broker whose source no longer knows the whole cluster.
void RemoveDescriptions(RequestTable& requests);

}  // namespace slipstream
