// Tells clients that ask for it what they may do with a topic, a group or the cluster (KIP-430).
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>

#include "session/server/authorizer.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {

// Returns a number in which bit N is set if the client may do AclOperation N. `type`: kTopic, kGroup or kCluster.
int32_t AuthorizedOperations(const ClientRights& rights, AclResourceType type, absl::string_view name);

// Both add to a complete response what the request asks for.
void AddAuthorizedOperations(const MetadataRequest& request, const ClientRights& rights, MetadataResponse& response);
void AddAuthorizedOperations(const DescribeGroupsRequest& request, const ClientRights& rights,
                             DescribeGroupsResponse& response);

}  // namespace slipstream
