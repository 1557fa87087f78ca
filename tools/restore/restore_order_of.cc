#include "tools/restore/restore_order_of.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "audit/missed_groups.h"
#include "log/base/status.h"
#include "settings/printable.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/common/rename_all.h"
#include "tools/mirror/position/checkpoint_store.h"
#include "tools/restore/planned_restore.h"

namespace slipstream {
namespace {

std::vector<AclCreation> AclsOfRestored(const DescribedTopic& topic, const std::string& name) {
  std::vector<AclCreation> acls;
  for (const TopicAcl& acl : topic.acls.value_or(std::vector<TopicAcl>()))
    acls.push_back({.resource_type = AclResourceType::kTopic,
                    .resource_name = name,
                    .principal = acl.principal,
                    .host = acl.host,
                    .operation = static_cast<AclOperation>(acl.operation),
                    .permission_type = static_cast<AclPermission>(acl.permission)});
  return acls;
}

}  // namespace

absl::Status AddRestoredTopics(const RestorePlan& plan, const RestoreRequest& request, const TopicRenaming& names,
                               const WarningSink& warn, RestoreOrder& order) {
  for (const std::string& from : names.PlainNames())
    if (!plan.source.topics.contains(from))
      return UsageError(absl::StrCat("--rename: topic ", Printable(from), " is not among the topics to restore"));
  std::vector<std::string> topics;
  for (const auto& [name, described] : plan.source.topics) topics.push_back(name);
  SLIP_ASSIGN_OR_RETURN(const MirroredTopics renamed, RenameAll(names, topics, warn));
  AddPlannedTopics(plan, renamed, order);
  if (!request.acls) return absl::OkStatus();
  bool lacks_acls = false;
  for (const auto& [name, described] : plan.source.topics) {
    order.topics.at(name).acls = AclsOfRestored(described, renamed.at(name));
    lacks_acls |= !described.acls;
  }
  if (lacks_acls)
    warn("this restore point has no ACLs: the source had no authorizer, or the backup may not DESCRIBE the cluster");
  return absl::OkStatus();
}

void AddPlannedTopics(const RestorePlan& plan, const MirroredTopics& renamed, RestoreOrder& order) {
  for (const auto& [name, described] : plan.source.topics) {
    RestoredTopic& topic = order.topics[name];
    topic.target = renamed.at(name);
    topic.source_id = described.id;
    topic.partitions = described.partitions;
    topic.replicas = described.replicas;
    for (const auto& [setting, value] : SettingsToBeginWith(described)) topic.settings[setting] = value;
    for (const auto& [setting, value] : RetentionOf(described)) topic.retention[setting] = value;
  }
  for (const auto& [name, partition] : plan.partitions) {
    const auto topic = order.topics.find(name.topic);
    if (topic == order.topics.end()) continue;
    topic->second.batch_bytes_max = std::max(topic->second.batch_bytes_max, partition.ranges.range_bytes_max());
    order.ends[name] = partition.mark.end;
  }
}

absl::Status AddRestoredCommits(ObjectStore& store, const RestorePlan& plan, const RestoreRequest& request,
                                TransactionLedger& ledger, RestoreOrder& order) {
  SLIP_ASSIGN_OR_RETURN(ledger, ReadLedger(store, plan));
  SLIP_ASSIGN_OR_RETURN(OffsetsByGroup all, ReadGroups(store, plan, ledger));
  SLIP_ASSIGN_OR_RETURN(const OffsetsByGroup groups, ChooseGroups(std::move(all), plan, *TopicPatterns::Parse({".*"})));
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns wanted, ParsePatternFlag("--group", request.groups));
  for (const auto& [group, offsets] : groups) {
    if (absl::StartsWith(group, kMirrorGroups)) continue;  // their checkpoints are about the old offsets
    SLIP_ASSIGN_OR_RETURN(const bool matches, wanted.Matches(group));
    for (const auto& [partition, committed] : offsets) {
      const auto topic = order.topics.find(partition.topic);
      if (topic == order.topics.end()) continue;
      const bool keeps_name = topic->second.target == partition.topic;
      const bool is_chosen = matches && !request.no_groups && (keeps_name || !request.groups.empty());
      order.commits[partition].push_back({group, committed.offset, committed.metadata, is_chosen});
    }
  }
  return absl::OkStatus();
}

void WarnOfMissedGroups(const RestoreRequest& request, const std::vector<std::string>& restored,
                        const WarningSink& warn) {
  const absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse(request.groups);
  if (!patterns.ok()) return;
  for (const std::string& sentence : ExplainMissedGroups(*patterns, restored, "in these partitions")) warn(sentence);
}

std::vector<std::string> ListChosenGroups(const RestoreOrder& order) {
  std::set<std::string> chosen;
  for (const auto& [partition, commits] : order.commits)
    for (const RestoredCommit& commit : commits)
      if (commit.is_chosen) chosen.insert(commit.group);
  return {chosen.begin(), chosen.end()};
}

}  // namespace slipstream
