#include "broker/requests/authorized_operations.h"

#include <span>

namespace slipstream {
namespace {

std::span<const AclOperation> OperationsOn(AclResourceType type) {
  using enum AclOperation;
  static constexpr AclOperation kOnTopic[] = {kRead,  kWrite,    kCreate,          kDelete,
                                              kAlter, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr AclOperation kOnGroup[] = {kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr AclOperation kOnCluster[] = {kCreate,          kAlter,        kDescribe,       kClusterAction,
                                                kDescribeConfigs, kAlterConfigs, kIdempotentWrite};
  if (type == AclResourceType::kTopic) return kOnTopic;
  if (type == AclResourceType::kGroup) return kOnGroup;
  return kOnCluster;
}

}  // namespace

int32_t AuthorizedOperations(const ClientRights& rights, AclResourceType type, absl::string_view name) {
  int32_t bits = 0;
  for (const AclOperation operation : OperationsOn(type))
    if (rights.May(operation, type, name)) bits |= 1 << static_cast<int>(operation);
  return bits;
}

void AddAuthorizedOperations(const MetadataRequest& request, const ClientRights& rights, MetadataResponse& response) {
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = AuthorizedOperations(rights, AclResourceType::kCluster, kClusterResource);
  if (!request.include_topic_authorized_operations) return;
  for (MetadataResponseTopic& topic : response.topics)
    if (topic.name && topic.error_code != KafkaError::kTopicAuthorizationFailed)
      topic.topic_authorized_operations = AuthorizedOperations(rights, AclResourceType::kTopic, *topic.name);
}

void AddAuthorizedOperations(const DescribeGroupsRequest& request, const ClientRights& rights,
                             DescribeGroupsResponse& response) {
  if (!request.include_authorized_operations) return;
  for (DescribedGroup& group : response.groups)
    if (group.error_code == KafkaError::kNone)
      group.authorized_operations = AuthorizedOperations(rights, AclResourceType::kGroup, group.group_id);
}

}  // namespace slipstream
