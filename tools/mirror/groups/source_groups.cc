#include "tools/mirror/groups/source_groups.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "audit/missed_groups.h"
#include "fetcher/client/selection.h"
#include "session/admin/ask_at_once.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/selection_warnings.h"

namespace slipstream {

SourceGroups::SourceGroups(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
                           const std::function<void(const FollowNotice&)>& notice)
    : io_(owner.io()), config_(config), notice_(notice), admin_(owner, config.source.client, source, "source") {}

asio::awaitable<GroupsWithOffsets> SourceGroups::ReadAt(BrokerId broker, const Admin::GroupFilter& is_wanted) {
  GroupsWithOffsets found;
  ++reads_[broker];
  found.incomplete = co_await admin_.ReadGroupsAt(broker, is_wanted, found.groups);
  --reads_[broker];
  co_return found;
}

asio::awaitable<absl::Status> SourceGroups::ReadAll(const Sink& sink) {
  std::vector<std::string> listed;
  const Admin::GroupFilter is_wanted = [this, &listed](const ListedGroup& group) {
    if (MayBeCopied(group)) listed.push_back(group.group_id);
    if (IsShareGroup(group)) ReportShareGroup(group.group_id);
    return IsCopiedGroup(group, config_);
  };
  absl::Status incomplete;
  std::set<std::string> found;
  const auto take = [&](GroupsWithOffsets some) {
    KeepIncomplete(some.incomplete, incomplete);
    for (const FetchedOffsetsOfGroup& group : some.groups) found.insert(group.group_id);
    return sink(std::move(some.groups));
  };
  const auto ask = [&](BrokerId broker) -> asio::awaitable<absl::Status> {
    GroupsWithOffsets some = co_await ReadAt(broker, is_wanted);
    co_await take(std::move(some));
    co_return absl::OkStatus();
  };
  (void)co_await AskAtOnce(io_, admin_.LiveBrokers(), ask);
  // This needs DESCRIBE on __consumer_offsets. Without it, only the groups that were seen before show an outage.
  KeepIncomplete(admin_.CheckCoordinators(), incomplete);
  if (!IsRetriable(incomplete)) {
    std::set<std::string> unlisted = PlainNamesOf(config_.groups);
    unlisted.insert(expected_.begin(), expected_.end());
    std::erase_if(unlisted, [&found](const std::string& name) { return found.contains(name); });
    const Admin::GroupFilter is_copied = [this](const ListedGroup& group) { return IsCopiedGroup(group, config_); };
    GroupsWithOffsets some = co_await admin_.ReadUnlistedGroups(is_copied, std::move(unlisted));
    if (admin_.MayNeverHaveHadGroups(!found.empty() || !expected_.empty())) some.incomplete = absl::OkStatus();
    co_await take(std::move(some));
  }
  has_found_any_ = !found.empty();
  if (incomplete.ok()) {
    expected_ = std::move(found);
    ReportSelection(listed);
    ReportMisses(listed);
  } else {
    expected_.merge(found);
  }
  co_return incomplete;
}

asio::awaitable<void> SourceGroups::ReadFromFreeBrokers(const Sink& sink) {
  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return IsCopiedGroup(group, config_); };
  const auto ask = [&](BrokerId broker) -> asio::awaitable<absl::Status> {
    if (reads_[broker] > 0) co_return absl::OkStatus();
    GroupsWithOffsets some = co_await ReadAt(broker, is_wanted);
    co_await sink(std::move(some.groups));
    co_return absl::OkStatus();  // ReadAll reports errors
  };
  (void)co_await AskAtOnce(io_, admin_.LiveBrokers(), ask);
}

void SourceGroups::ReportNoGroups(bool has_worked) {
  const bool are_none = has_worked && !has_found_any_;
  const bool is_from_flags = config_.mirror_maker.source.empty();  // a file has a pattern for all groups by default
  if (!std::exchange(lacks_groups_, are_none) && are_none && is_from_flags)
    notice_({.severity = NoticeSeverity::kWarning, .text = "the source has no consumer group of these names"});
}

void SourceGroups::ReportSelection(const std::vector<std::string>& listed) {
  if (std::exchange(listed_groups_, listed.size()) == listed.size()) return;
  for (const auto& [subject, sentence] : ExplainGroupSelection(config_, listed))
    if (reported_.insert(subject).second)
      notice_({.severity = NoticeSeverity::kWarning, .text = absl::StrCat("source: ", sentence)});
}

void SourceGroups::ReportMisses(const std::vector<std::string>& listed) {
  // ReportNoGroups warns if all patterns miss. A file may have patterns for the groups of another flow.
  if (!has_found_any_ || !config_.mirror_maker.source.empty() || std::exchange(has_sought_misses_, true)) return;
  // The audit reports a missing name, unless it sees only a share.
  std::vector<std::string> known =
      config_.group_id.empty() ? config_.groups.LiteralGroupNames() : std::vector<std::string>();
  known.insert(known.end(), listed.begin(), listed.end());
  known.insert(known.end(), expected_.begin(), expected_.end());
  for (const std::string& sentence : ExplainUnmatchedGroups(config_.groups, known, "at the source"))
    notice_({.severity = NoticeSeverity::kWarning, .text = sentence});
}

void SourceGroups::ReportShareGroup(const std::string& group) {
  if (!IsCopiedGroup({.group_id = group}, config_).value_or(false) || !share_groups_.insert(group).second) return;
  notice_({.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("share group ", group,
                                " is not copied; set its start at the target with kafka-share-groups")});
}

}  // namespace slipstream
