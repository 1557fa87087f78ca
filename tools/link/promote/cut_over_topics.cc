// What a CutOver does for `promote --topic`: it chooses the topics, looks at their groups, and notes them.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "audit/group_members.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "session/client/retries.h"
#include "tools/link/promote/cut_over.h"
#include "tools/mirror/group_rules.h"

namespace slipstream {
namespace {

// Leaves out groups whose offsets the source does not tell. After an error, `groups` has those that it did tell.
asio::awaitable<absl::Status> ReadSourceGroups(Admin& source, const GroupSync& sync, bool asks_for_members,
                                               std::vector<GroupAtSource>& groups) {
  const Admin::GroupFilter is_of_consumers = [](const ListedGroup& group) { return MayBeCopied(group); };
  const GroupsWithOffsets found = co_await source.ReadGroups(is_of_consumers, std::set<std::string>());
  std::set<std::string> with_members;
  absl::Status result = found.incomplete;
  if (asks_for_members) {
    std::set<std::string> ids;
    for (const FetchedOffsetsOfGroup& group : found.groups) ids.insert(group.group_id);
    const auto asked = co_await FindGroupsWithMembers(source, std::move(ids));
    if (asked.ok()) with_members.insert(asked->begin(), asked->end());
    result.Update(asked.status());
  }
  groups.clear();
  for (const FetchedOffsetsOfGroup& fetched : found.groups) {
    if (fetched.error_code != KafkaError::kNone) continue;
    GroupAtSource& group = groups.emplace_back();
    group.id = fetched.group_id;
    group.has_members = with_members.contains(group.id);
    group.is_copied = sync.IsWanted({.group_id = group.id}).value_or(true);
    for (const FetchedOffsetsOfTopic& topic : fetched.topics)
      for (const FetchedOffset& offset : topic.partitions)
        if (offset.committed_offset >= Offset{0}) group.topics.insert(topic.name);
  }
  co_return result;
}

}  // namespace

asio::awaitable<absl::Status> CutOver::Choose() {
  SLIP_CO_ASSIGN_OR_RETURN(const bool was_completed, co_await WasCompleted());
  if (const auto line = was_completed ? parts_.linked.DescribeCompleted(order_.topics) : std::nullopt) {
    SLIP_CO_RETURN_IF_ERROR(co_await CheckFinishedTopics());
    tell_(*line);
    chosen_.all = is_complete_ = true;
    co_return absl::OkStatus();
  }
  chosen_.all = !is_by_topic();
  if (chosen_.all) co_return absl::OkStatus();
  // First: a cut-over that has begun cannot go on without its note.
  if (const absl::Status synced = co_await SyncNotes(); !synced.ok())
    co_return Annotate(synced, "promote --topic cannot store its list of topics in the target");
  SLIP_CO_ASSIGN_OR_RETURN(ChoiceToPromote choice,
                           ChooseTopics(order_.topics, parts_.linked.topics(), parts_.linked.HandedOver()));
  for (const std::string& term : choice.unmatched)
    tell_(absl::StrCat("--topic '", term, "' matches no topic of the link"));
  chosen_ = std::move(choice.copies);
  is_complete_ = chosen_.empty();
  if (!choice.promoted_before.empty()) {
    if (state() != CutOverState::kBegun) SLIP_CO_RETURN_IF_ERROR(co_await CheckFinishedTopics());
    tell_(absl::StrCat("promoted already: ", NameSomeTopics(choice.promoted_before)));
  }
  if (parts_.linked.has_cut_over_begun() && !chosen_.all)
    co_return absl::FailedPreconditionError("a cut-over of all topics has begun: run promote without --topic");
  co_return absl::OkStatus();
}

absl::Status CutOver::CheckChoice() const {
  if (!is_by_topic()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const ChoiceToPromote now,
                        ChooseTopics(order_.topics, parts_.linked.topics(), parts_.linked.HandedOver()));
  if (now.copies == chosen_) return absl::OkStatus();
  return absl::FailedPreconditionError("the link's topics have just changed: try again");
}

asio::awaitable<void> CutOver::TellOfGroups() {
  if (!is_by_topic() && std::exchange(has_told_groups_, true)) co_return;
  std::set<std::string> chosen, staying;
  for (const auto& [copy, link] : parts_.linked.topics())
    if (copied_.Has(copy)) (fresh_.Has(copy) ? chosen : staying).insert(link.source_topic);
  std::vector<GroupAtSource> groups;
  const std::function<asio::awaitable<absl::Status>()> read = [&] {
    return ReadSourceGroups(source_, link_.groups(), /*asks_for_members=*/is_by_topic(), groups);
  };
  absl::Status result;
  if (is_by_topic())
    result = co_await Persist(read);
  else
    result = co_await read();  // only once: all applications wait for this cut-over
  if (!result.ok())
    tell_(absl::StrCat("cannot find out which groups read these topics at the source: ", result.message()));
  if (!is_by_topic()) {  // a cluster may have thousands of groups, so they share one line
    std::vector<std::string> unselected;
    for (const GroupAtSource& group : groups)
      if (!group.is_copied && !link_.config().groups_exclude.Matches(group.id).value_or(false) &&
          !group.TopicsAmong(chosen).empty())
        unselected.push_back(group.id);
    if (!unselected.empty())
      tell_(absl::StrCat("no --group selects these groups, so the link does not copy their offsets: ",
                         ListSomeNames(unselected)));
    co_return;
  }
  for (GroupAtSource& group : groups) {
    const auto copy = link_.groups().groups().find(group.id);
    group.runs_at_target = copy != link_.groups().groups().end() && copy->second.state == GroupState::kActiveAtTarget;
  }
  for (const std::string& line : WarnOfGroups(groups, chosen, staying)) tell_(line);
}

PromotedTopics CutOver::DescribePromoted() const {
  PromotedTopics promoted;
  if (!is_by_topic()) return promoted;
  int64_t ids_above = skipped_to_;
  for (const auto& [name, topic] : parts_.linked.promoted()) ids_above = std::max(ids_above, topic.producer_ids_above);
  for (const std::string& name : fresh_.Names()) {
    PromotedTopic& topic = promoted[name];
    topic = {.link = *parts_.linked.Find(name), .broker = parts_.self, .producer_ids_above = ids_above};
    topic.at = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    const ClusterTopic* const there = parts_.member.image().FindTopic(name);
    if (there == nullptr) continue;  // deleted a moment ago
    topic.topic_id = there->id;
    for (const auto& [number, partition] : there->partitions) {
      const auto copy = link_.partitions().find({topic.link.source_topic, number});
      const HostedPartition* const hosted = link_.Led(partition.partition);
      topic.ends.push_back(std::max(hosted == nullptr ? Offset{0} : hosted->log.log_end_offset(),
                                    copy == link_.partitions().end() ? Offset{0} : copy->second->copy.copied_to));
    }
  }
  return promoted;
}

asio::awaitable<absl::Status> CutOver::Persist(std::function<asio::awaitable<absl::Status>()> attempt) {
  if (!link_.stopping()) {
    Retries retries(tasks_, {kPatience});
    const absl::Status result = co_await retries.Persist(attempt);
    if (!IsRetriable(result) || !link_.stopping()) co_return result;
  }
  co_return absl::CancelledError("the link was stopped");
}

asio::awaitable<absl::Status> CutOver::SyncNotes() {
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntil([this] { return link_.has_target(); }, "the target does not respond"));
  const std::function<asio::awaitable<absl::Status>()> sync = [this] { return link_.notes().Sync(); };
  co_return co_await Persist(sync);
}

}  // namespace slipstream
