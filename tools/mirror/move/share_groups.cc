#include "tools/mirror/move/share_groups.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "audit/report_text.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/wire/messages/describe_share_group_offsets.h"
#include "tools/mirror/group_rules.h"

namespace slipstream {
namespace {

using StartsByShareGroup = std::map<std::string, absl::StatusOr<ShareStarts>>;

Admin::Result<ShareStarts> ReadShareStarts(Admin& cluster, std::string group) {
  DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = group;
  DescribeShareGroupOffsetsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(cluster.CoordinatorOf(group), request, response));
  if (response.groups.empty()) co_return absl::UnavailableError("the response lacks the share group");

  ShareStarts starts;
  const ShareStartsOfGroup& found = response.groups.front();
  if (found.error_code == KafkaError::kGroupIdNotFound) co_return starts;
  SLIP_CO_RETURN_IF_ERROR(cluster.GroupRefusal(group, "reading a share group", found.error_code));
  for (const ShareStartsOfTopic& topic : found.topics) {
    for (const ShareStartOfPartition& partition : topic.partitions) {
      SLIP_CO_RETURN_IF_ERROR(cluster.GroupRefusal(group, "reading a share group", partition.error_code));
      if (partition.start_offset >= Offset{0})
        starts[{topic.topic_name, partition.partition_index}] = partition.start_offset;
    }
  }
  co_return starts;
}

// Returns an error if `groups` may lack some.
asio::awaitable<absl::Status> ReadShareGroups(AuditedCluster& cluster, StartsByShareGroup& groups) {
  Admin& admin = cluster.admin();
  absl::Status incomplete;
  const Admin::GroupFilter is_share_group = [](const ListedGroup& group) { return IsShareGroup(group); };
  const auto read_one = [&](const std::string& group) -> asio::awaitable<absl::Status> {
    const absl::StatusOr<ShareStarts> starts = co_await ReadShareStarts(admin, group);
    groups[group] = starts;
    if (!IsRetriable(starts.status())) co_return absl::OkStatus();
    admin.ForgetCoordinator(group);
    co_return starts.status();
  };
  const Retries::Step read_all = [&]() -> asio::awaitable<absl::Status> {
    const absl::StatusOr<bool> has_any = co_await admin.Offers(ApiKey::kDescribeShareGroupOffsets);
    incomplete = has_any.status();
    if (!has_any.value_or(false)) co_return incomplete;

    const GroupsOfCluster listed = co_await admin.ListGroups(is_share_group);
    incomplete = listed.incomplete;
    SLIP_CO_RETURN_IF_ERROR(co_await AskAtOnce(admin.io(), listed.ids, read_one));
    co_return incomplete;
  };
  Retries retries = cluster.NewRetries();
  (co_await retries.Persist(read_all)).IgnoreError();  // each group has its own
  co_return incomplete;
}

// Returns nullopt if a side has not responded for the partition, which has its own item then.
std::optional<AuditedOffset> PlaceShareStart(const TopicFacts& topic, int32_t index, Offset start) {
  const auto source = topic.source->partitions.find(index), copy = topic.copy->partitions.find(index);
  if (source == topic.source->partitions.end() || !source->second.ok()) return std::nullopt;
  if (copy == topic.copy->partitions.end() || !copy->second.ok()) return std::nullopt;

  start = std::max(start, source->second->start);
  const Offset first = copy->second->start;
  CopyBounds place{first, copy->second->end};
  if (const auto note = topic.notes.find(index); note != topic.notes.end())
    place = start >= note->second.origin().source ? note->second.PlaceOf(start) : CopyBounds{first, first};
  return AuditedOffset{.partition = {topic.copy_name, index},
                       .place = {std::max(place.lowest, first), std::max(place.highest, first)},
                       .lacking = source->second->end - start};
}

void JoinShareStep(const MoveStep& step, std::map<std::string, MoveStep>& by_text) {
  const auto [joined, is_new] = by_text.try_emplace(step.text, step);
  if (is_new) return;
  joined->second.groups.insert(joined->second.groups.end(), step.groups.begin(), step.groups.end());
  joined->second.commands.insert(joined->second.commands.end(), step.commands.begin(), step.commands.end());
}

}  // namespace

ShareGroupFacts CompareShareStarts(const std::string& group, const ShareStarts& at_source, const ShareStarts& at_copy,
                                   const AuditFacts& audit, const KafkaTools& target, MoveStep& step) {
  std::vector<AuditedOffset> backlog;
  bool may_repeat = false, advances = false;
  for (const TopicFacts& topic : audit.topics) {
    if (!topic.excuse.empty() || !topic.source.ok() || !topic.copy.ok()) continue;

    for (auto each = at_source.lower_bound({topic.name, 0}); each != at_source.end() && each->first.topic == topic.name;
         ++each) {
      std::optional<AuditedOffset> start = PlaceShareStart(topic, each->first.partition, each->second);
      if (!start) continue;
      if (const auto found = at_copy.find(start->partition); found != at_copy.end()) start->copy = found->second;

      const bool has_moved = start->copy > start->place.lowest && (topic.is_handed_over || start->lacking <= 0);
      if (has_moved) continue;
      if (start->lacking > 0) backlog.push_back(*start);
      if (start->copy == start->place.lowest) continue;

      may_repeat = may_repeat || start->place.lowest < start->place.highest;
      // Without a start, a share group begins at the log end by default.
      advances = advances || (start->copy.has_value() && *start->copy < start->place.lowest);
      step.commands.push_back(target.Call("share-groups", "--reset-offsets --execute --group ", QuoteForShell(group),
                                          " --topic ", QuoteForShell(topic.copy_name), ":", each->first.partition,
                                          " --to-offset ", start->place.lowest.value));
    }
  }

  if (!step.commands.empty()) {
    step.cause = "share-start";
    step.text =
        " would begin at other records in the copy; stop the consumers, then set the start with the tools of Kafka 4.4 "
        "or later";
    if (may_repeat) step.text += ". The exact start is unknown, so the consumers may repeat records";
    if (advances) step.text += ". Advance the start only if no consumer at the target needs the skipped records";
    step.groups.push_back(group);
    step.is_manual = may_repeat || advances;
  }
  return {.name = group, .starts = std::move(backlog)};
}

asio::awaitable<void> AskShareGroups(AuditedCluster& source, AuditedCluster& copy, const MirrorConfig& config,
                                     MoveFacts& move, AuditFacts& audit) {
  if (move.topics.empty() || !audit.groups_listed.ok()) co_return;
  StartsByShareGroup at_source, at_copy;
  const absl::Status listed = co_await ReadShareGroups(source, at_source);
  if (IsRetriable(listed) && config.groups.size() > 0) audit.groups_listed = listed;

  const auto moves = [&move](const auto& start) { return move.topics.contains(start.first.topic); };
  std::erase_if(at_source,
                [&](const auto& each) { return each.second.ok() && std::ranges::none_of(*each.second, moves); });
  if (at_source.empty()) co_return;
  const absl::Status listed_at_copy = co_await ReadShareGroups(copy, at_copy);

  std::map<std::string, MoveStep> steps;  // by their text, which lacks the names
  for (const auto& entry : at_source) {
    const std::string& name = entry.first;
    const absl::StatusOr<ShareStarts>& there = at_copy.try_emplace(name, ShareStarts()).first->second;
    MoveStep step;
    ShareGroupFacts group;
    group.name = name;
    if (entry.second.ok())
      group = CompareShareStarts(name, *entry.second, there.value_or(ShareStarts()), audit, move.target, step);
    else
      group.starts = entry.second.status();
    group.copy_read = there.ok() ? listed_at_copy : there.status();

    if (entry.second.ok()) move.groups[name].is_share_group = true;  // otherwise its topics are unknown
    if (!step.commands.empty() && group.copy_read.ok()) JoinShareStep(step, steps);

    if (!config.commit_group_offsets || !IsCopiedGroup({.group_id = name}, config).value_or(true)) continue;
    // If the user has named it, the audit has taken it for a consumer group without offsets.
    std::erase_if(audit.groups, [&name](const GroupFacts& each) { return each.name == name; });
    audit.share_groups.push_back(std::move(group));
  }

  for (auto& [text, step] : steps) {
    step.text = NameInReport("share group", step.groups) + text;
    audit.steps.push_back(std::move(step));
  }
}

}  // namespace slipstream
