#include "broker/requests/request_rights.h"

namespace slipstream {

KafkaError ErrorWithoutRight(AclResourceType resource) {
  switch (resource) {
    case AclResourceType::kTopic: return KafkaError::kTopicAuthorizationFailed;
    case AclResourceType::kGroup: return KafkaError::kGroupAuthorizationFailed;
    case AclResourceType::kTransactionalId: return KafkaError::kTransactionalIdAuthorizationFailed;
    default: return KafkaError::kClusterAuthorizationFailed;
  }
}

bool MayGetProducerId(const ClientRights& rights) {
  return rights.MayInCluster(RightFor(ApiKey::kInitProducerId).in_cluster) ||
         rights.MayAny(RightFor(ApiKey::kProduce).operation, AclResourceType::kTopic);
}

}  // namespace slipstream
