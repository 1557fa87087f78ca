#include "tools/mirror/plan/lacking_requests.h"

#include <absl/strings/str_cat.h>

namespace slipstream {
namespace {

struct NeededRequest {
  ClusterUse use;  // kAny: no mirror needs it
  ApiKey key;
  int16_t version;
  const char* kafka;  // the first release that has it
  Health without;     // kOk: most users do not miss it
  const char* effect;
};

constexpr NeededRequest kNeededRequests[] = {
    {ClusterUse::kMirrorSource, ApiKey::kFetch, 13, "3.1", Health::kOk,
     "follow, mirror, link and backup compare last records to notice a topic that was created again"},
    {ClusterUse::kMirrorSource, ApiKey::kOffsetForLeaderEpoch, 2, "2.1", Health::kWarning,
     "follow, mirror, link and backup cannot tell an unclean election from a topic that was created again"},
    {ClusterUse::kMirrorSource, ApiKey::kDescribeConfigs, 1, "1.1", Health::kWarning,
     "follow, mirror, link and backup cannot read the settings of topics"},
    {ClusterUse::kMirrorSource, ApiKey::kListGroups, 0, "0.9", Health::kWarning,
     "mirror, link and backup cannot find consumer groups"},
    {ClusterUse::kMirrorSource, ApiKey::kOffsetFetch, 2, "0.10.2", Health::kWarning,
     "mirror, link and backup cannot read the offsets of consumer groups"},
    {ClusterUse::kMirrorSource, ApiKey::kDescribeAcls, 1, "2.0", Health::kOk, "mirror cannot copy ACLs from here"},
    {ClusterUse::kAny, ApiKey::kListTransactions, 0, "3.0", Health::kOk,
     "promote cannot ask a link's source whether open transactions are committed"},
    {ClusterUse::kMirrorTarget, ApiKey::kProduce, 3, "0.11", Health::kFailed, "mirror and produce cannot write here"},
    {ClusterUse::kMirrorTarget, ApiKey::kInitProducerId, 0, "0.11", Health::kFailed,
     "mirror and restore cannot write here, because they need an idempotent producer"},
    {ClusterUse::kMirrorTarget, ApiKey::kCreateTopics, 2, "0.11", Health::kWarning, "mirror cannot create topics here"},
    {ClusterUse::kMirrorTarget, ApiKey::kCreatePartitions, 0, "1.0", Health::kWarning,
     "mirror cannot add partitions here"},
    {ClusterUse::kMirrorTarget, ApiKey::kDescribeConfigs, 1, "1.1", Health::kWarning,
     "mirror cannot check the settings of its copies here"},
    {ClusterUse::kMirrorTarget, ApiKey::kIncrementalAlterConfigs, 0, "2.3", Health::kOk,
     "mirror and restore use AlterConfigs, which can undo a change that somebody makes at the same time"},
    {ClusterUse::kMirrorTarget, ApiKey::kDeleteRecords, 0, "0.11", Health::kOk,
     "mirror --follow-deletes cannot delete records here"},
    {ClusterUse::kMirrorTarget, ApiKey::kOffsetCommit, 2, "0.9", Health::kWarning,
     "mirror cannot store its checkpoints or the offsets of consumer groups here"},
    {ClusterUse::kMirrorTarget, ApiKey::kJoinGroup, 2, "0.11", Health::kWarning,
     "several mirrors cannot share the work of copying to this cluster"},
    {ClusterUse::kMirrorTarget, ApiKey::kCreateAcls, 1, "2.0", Health::kOk, "mirror cannot create ACLs here"},
    // Only controllers have the request that a broker registers with. This one came with the same release.
    {ClusterUse::kAny, ApiKey::kFetch, 17, "3.9", Health::kOk, "join and link cannot become brokers of this cluster"},
};

}  // namespace

std::vector<Finding> FindLackingRequests(ClusterUse use, absl::FunctionRef<bool(ApiKey, int16_t)> offers) {
  std::vector<Finding> findings;
  for (const NeededRequest& needed : kNeededRequests) {
    if ((use != ClusterUse::kAny && use != needed.use) || offers(needed.key, needed.version)) continue;
    const bool is_other_use = use == ClusterUse::kAny && needed.use == ClusterUse::kMirrorTarget;
    const bool changes_no_settings =
        needed.key == ApiKey::kIncrementalAlterConfigs && !offers(ApiKey::kAlterConfigs, 0);
    const char* const effect =
        changes_no_settings
            ? "without AlterConfigs too, mirror and restore can give a topic its settings only when they create it"
            : needed.effect;
    findings.push_back({.check = "requests",
                        .health = is_other_use          ? Health::kOk
                                  : changes_no_settings ? Health::kWarning
                                                        : needed.without,
                        .text = absl::StrCat("the cluster lacks ", ApiKeyName(needed.key),
                                             needed.version > 0 ? absl::StrCat(" version ", needed.version) : "",
                                             " (Kafka ", needed.kafka, "): ", effect)});
  }
  return findings;
}

}  // namespace slipstream
