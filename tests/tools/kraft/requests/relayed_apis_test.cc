#include "tools/kraft/requests/relayed_apis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<ApiVersion> OfferedFor(ApiKey api, const KafkaFacts& facts, bool has_authorizer = false) {
  std::vector<ApiVersion> offered = {{api, 0, 0}};
  OfferRelayedVersions(facts, has_authorizer, offered);
  return offered;
}

TEST(RelayedApis, TheControllerGetsEveryVersionThatItOffers) {
  KafkaFacts facts;
  facts.controller.emplace().api_keys = {{ApiKey::kCreateTopics, 2, 99}, {ApiKey::kAlterConfigs, 0, 99}};
  EXPECT_THAT(OfferedFor(ApiKey::kCreateTopics, facts, true), ElementsAre(ApiVersion{ApiKey::kCreateTopics, 2, 99}));
  EXPECT_THAT(OfferedFor(ApiKey::kUnregisterController, facts), IsEmpty());
  EXPECT_THAT(OfferedFor(ApiKey::kAlterConfigs, facts), ElementsAre(ApiVersion{ApiKey::kAlterConfigs, 0, 2}))
      << "this broker checks it first";
}

TEST(RelayedApis, BrokersGetUnknownVersionsOnlyWithoutAnAuthorizer) {
  constexpr ApiKey kApi = ApiKey::kListConfigResources;
  KafkaFacts facts;
  facts.brokers[BrokerId{1}].apis = {{kApi, 0, 9}};
  facts.brokers[BrokerId{2}].apis = {{kApi, 0, 8}};
  EXPECT_THAT(OfferedFor(kApi, facts), ElementsAre(ApiVersion{kApi, 0, 8}));
  EXPECT_THAT(OfferedFor(kApi, facts, /*has_authorizer=*/true), ElementsAre(ApiVersion{kApi, 0, 1}));
}

TEST(RelayedApis, FeaturesComeFromTheMetadataLog) {
  ClusterRules rules;
  rules.Apply(FeatureLevelRecord{kMetadataVersion, 30});
  rules.Apply(FeatureLevelRecord{"share.version", 0});
  KafkaFacts facts;
  facts.controller.emplace().finalized_features = {
      {"kraft.version", 1, 1}, {kMetadataVersion, 29, 29}, {"share.version", 1, 1}};
  facts.controller->supported_features = {{kMetadataVersion, 7, 999}, {"share.version", 0, 1}, {"unknown", 1, 1}};

  ApiVersionsResponse response;
  OfferFeatures(rules, Offset{50}, facts, /*version=*/3, response);
  EXPECT_EQ(response.finalized_features_epoch, 50);
  EXPECT_THAT(response.finalized_features,
              ElementsAre(FinalizedFeatureKey{"kraft.version", 1, 1}, FinalizedFeatureKey{kMetadataVersion, 30, 30}));
  EXPECT_THAT(response.supported_features,
              ElementsAre(SupportedFeatureKey{kMetadataVersion, 7, FindKnownFeature(kMetadataVersion)->max}));
}

}  // namespace
}  // namespace slipstream
