#include "tools/kraft/requests/relayed_apis.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>

namespace slipstream {
namespace {

constexpr int16_t kAnyVersion = std::numeric_limits<int16_t>::max();
constexpr int16_t kShowsLevelZeroFrom = 4;  // older clients refuse a supported feature whose lowest level is 0

constexpr RelayRoute kToController = RelayRoute::kController, kToAnyBroker = RelayRoute::kAnyBroker,
                     kToNobody = RelayRoute::kNone;

constexpr RelayedApi kRelayedApis[] = {
    // These have the versions of Kafka 4.0, which every later release has too.
    {{ApiKey::kCreateTopics, 2, 7}, kToController},
    {{ApiKey::kDeleteTopics, 1, 6}, kToController},
    {{ApiKey::kCreateAcls, 1, 3}, kToController},
    {{ApiKey::kDeleteAcls, 1, 3}, kToController},
    {{ApiKey::kAlterConfigs, 0, 2}, kToController},
    {{ApiKey::kCreatePartitions, 0, 3}, kToController},
    {{ApiKey::kElectLeaders, 0, 2}, kToController},
    {{ApiKey::kIncrementalAlterConfigs, 0, 1}, kToController},
    {{ApiKey::kAlterPartitionReassignments, 0, 0}, kToController},
    {{ApiKey::kListPartitionReassignments, 0, 0}, kToController},
    {{ApiKey::kAlterClientQuotas, 0, 1}, kToController},
    {{ApiKey::kAlterUserScramCredentials, 0, 0}, kToController},
    {{ApiKey::kDescribeQuorum, 0, 2}, kToController},
    {{ApiKey::kUpdateFeatures, 0, 2}, kToController},
    {{ApiKey::kAddRaftVoter, 0, 0}, kToController},
    {{ApiKey::kRemoveRaftVoter, 0, 0}, kToController},
    {{ApiKey::kUnregisterBroker, 0, 0}, kToController},
    {{ApiKey::kUnregisterController, 0, 0}, kToController},

    // A client may still take this broker for a transaction's coordinator (`leader_transfers`). It looks again once it
    // hears NOT_COORDINATOR from another broker, or loses the connection.
    {{ApiKey::kAddPartitionsToTxn, 0, 5}, kToAnyBroker},
    {{ApiKey::kAddOffsetsToTxn, 0, 4}, kToAnyBroker},
    {{ApiKey::kEndTxn, 0, 5}, kToAnyBroker},
    {{ApiKey::kTxnOffsetCommit, 0, 5}, kToAnyBroker},
    {{ApiKey::kDescribeTransactions, 0, 0}, kToAnyBroker},

    // Every broker of Kafka knows these of the whole cluster, and this one does not.
    {{ApiKey::kDescribeClientQuotas, 0, 1}, kToAnyBroker},
    {{ApiKey::kDescribeUserScramCredentials, 0, 0}, kToAnyBroker},
    {{ApiKey::kListConfigResources, 0, 1}, kToAnyBroker},
    {{ApiKey::kDescribeTopicPartitions, 0, 0}, kToAnyBroker},

    // A broker checks how the client has authenticated before it passes these on.
    {{ApiKey::kCreateDelegationToken, 1, 3}, kToNobody},
    {{ApiKey::kRenewDelegationToken, 1, 2}, kToNobody},
    {{ApiKey::kExpireDelegationToken, 1, 2}, kToNobody},
    {{ApiKey::kDescribeDelegationToken, 1, 3}, kToNobody},

    // These come while this broker is still named as a coordinator. A client gives up if ApiVersions lacks them.
    {{ApiKey::kConsumerGroupHeartbeat, 0, 1}, kToNobody},
    {{ApiKey::kConsumerGroupDescribe, 0, 1}, kToNobody},
    {{ApiKey::kShareGroupHeartbeat, 1, 1}, kToNobody},
    {{ApiKey::kShareGroupDescribe, 1, 1}, kToNobody},
    {{ApiKey::kInitializeShareGroupState, 0, 0}, kToNobody},
    {{ApiKey::kReadShareGroupState, 0, 0}, kToNobody},
    {{ApiKey::kWriteShareGroupState, 0, 0}, kToNobody},
    {{ApiKey::kDeleteShareGroupState, 0, 0}, kToNobody},
    {{ApiKey::kReadShareGroupStateSummary, 0, 0}, kToNobody},
    {{ApiKey::kDescribeShareGroupOffsets, 0, 0}, kToNobody},
    {{ApiKey::kAlterShareGroupOffsets, 0, 0}, kToNobody},
    {{ApiKey::kDeleteShareGroupOffsets, 0, 0}, kToNobody},
    {{ApiKey::kStreamsGroupHeartbeat, 0, 0}, kToNobody},
    {{ApiKey::kStreamsGroupDescribe, 0, 0}, kToNobody},
    {{ApiKey::kStreamsGroupTopologyDescriptionUpdate, 0, 0}, kToNobody},
};

// Returns the versions that all nodes of the route offer; an empty range: none.
ApiVersion VersionsOnRoute(const RelayedApi& api, const KafkaFacts& facts, bool has_authorizer) {
  std::vector<const std::vector<ApiVersion>*> nodes;
  if (api.route == kToController && facts.controller) nodes.push_back(&facts.controller->api_keys);
  for (const auto& [id, broker] : facts.brokers)
    if (api.route != kToController) nodes.push_back(&broker.apis);
  if (nodes.empty()) return api.versions;

  const ApiKey key = api.versions.api_key;
  const bool is_decoded_here = key == ApiKey::kAlterConfigs || key == ApiKey::kIncrementalAlterConfigs;
  const bool must_be_known = is_decoded_here || (has_authorizer && api.route == kToAnyBroker);
  ApiVersion common = must_be_known ? api.versions : ApiVersion{key, 0, kAnyVersion};
  for (const std::vector<ApiVersion>* const node : nodes) {
    const auto found = std::ranges::find(*node, key, &ApiVersion::api_key);
    if (found == node->end()) return {key, 0, -1};
    common.min_version = std::max(common.min_version, found->min_version);
    common.max_version = std::min(common.max_version, found->max_version);
  }
  return common;
}

}  // namespace

std::span<const RelayedApi> RelayedApis() { return kRelayedApis; }

void OfferRelayedVersions(const KafkaFacts& facts, bool has_authorizer, std::vector<ApiVersion>& offered) {
  for (const RelayedApi& api : kRelayedApis) {
    const auto row = std::ranges::find(offered, api.versions.api_key, &ApiVersion::api_key);
    if (row != offered.end()) *row = VersionsOnRoute(api, facts, has_authorizer);
  }
  std::erase_if(offered, [](const ApiVersion& api) { return api.max_version < api.min_version; });
}

void OfferFeatures(const ClusterRules& rules, Offset metadata_offset, const KafkaFacts& facts, int16_t version,
                   ApiVersionsResponse& response) {
  std::map<std::string, int16_t> levels = rules.features();
  if (facts.controller) {
    // The metadata log has no record for kraft.version.
    for (const FinalizedFeatureKey& feature : facts.controller->finalized_features)
      levels.try_emplace(feature.name, feature.max_version_level);

    for (const SupportedFeatureKey& feature : facts.controller->supported_features) {
      const KnownFeature* const known = FindKnownFeature(feature.name);
      if (known == nullptr || (feature.min_version == 0 && version < kShowsLevelZeroFrom)) continue;
      response.supported_features.push_back({feature.name, feature.min_version,
                                             std::max(feature.min_version, std::min(known->max, feature.max_version))});
    }
  }

  response.finalized_features_epoch = metadata_offset.value;
  for (const auto& [name, level] : levels)
    if (level > 0) response.finalized_features.push_back({name, level, level});
}

}  // namespace slipstream
