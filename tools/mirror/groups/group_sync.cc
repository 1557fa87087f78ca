#include "tools/mirror/groups/group_sync.h"

#include <absl/hash/hash.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/groups/rewinds.h"
#include "tools/mirror/kafka_tools.h"

namespace slipstream {
namespace {

constexpr size_t kGroupsAtOnce = 2'500;                    // of one broker of the source, in one round
constexpr std::chrono::milliseconds kPassPause{1'000};     // after a pass that was not done, if the interval is longer
constexpr std::chrono::seconds kLookAtTargetInterval{10};  // its groups expire, and people delete those without members
// A partition may begin or jump under a group that does not commit. So its offsets are compared again, at this rate.
constexpr std::chrono::microseconds kRestPerOffset{200};
constexpr size_t kOffsetsForGroup = 8;  // a group itself takes as long as this many offsets
// A broker that has left, such as a link, stays in the metadata until the next refresh. And coordinators move.
constexpr std::chrono::seconds kQuietGroupOutage{10};

// Does not depend on the order.
size_t FingerprintOfOffsets(const FetchedOffsetsOfGroup& group) {
  size_t sum = absl::HashOf(group.error_code);
  for (const FetchedOffsetsOfTopic& topic : group.topics) {
    const size_t name = absl::HashOf(topic.name);
    for (const FetchedOffset& each : topic.partitions)
      sum += absl::HashOf(name, each.partition_index, each.committed_offset.value, each.error_code);
  }
  return sum;
}

// The mirror copies the offsets again once they are deleted.
Explanation DescribeGroupAhead(const std::string& group, const std::string& topic, const MirroredCluster& target) {
  const KafkaTools tools("target", target.bootstrap, target.client);
  return {absl::StrCat("it is ahead at the target, and would skip records of ", topic),
          absl::StrCat("unless its consumers have moved there or the source was restored, run ",
                       tools.Call("consumer-groups", "--delete-offsets", " --group ", QuoteForShell(group), " --topic ",
                                  topic))};
}

}  // namespace

GroupSync::GroupSync(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
                     const ClusterMetadata& target, CopyLookup partitions, MirrorMakerTopics& checkpoints,
                     const std::function<void(const FollowNotice&)>& notice)
    : tasks_(owner),
      config_(config),
      partitions_(std::move(partitions)),
      checkpoints_(checkpoints),
      notice_(notice),
      source_(tasks_, config, source, notice),
      translator_(tasks_, config, source, target, partitions_, groups_, notice),
      target_(tasks_, config, target, partitions_, groups_),
      pause_(tasks_),
      round_pause_(tasks_),
      failure_(notice, "offsets of consumer groups are not up to date", kQuietGroupOutage) {}

void GroupSync::BeginPassSoon() {
  begin_soon_ = true;
  pause_.Interrupt();
}

absl::StatusOr<bool> GroupSync::IsWanted(const ListedGroup& group) const { return IsCopiedGroup(group, config_); }

asio::awaitable<void> GroupSync::Run() {
  tasks_.Spawn(RunRoundsDuringPasses());
  TimePoint look_at_target_at;
  while (!tasks_.cancelled()) {
    const auto now = std::chrono::steady_clock::now();
    const bool looks_at_target = std::exchange(begin_soon_, false) || now >= look_at_target_at;
    if (looks_at_target) look_at_target_at = now + kLookAtTargetInterval;
    ++passes_begun_;
    is_in_pass_ = true;
    round_pause_.Interrupt();
    co_await RunPass(looks_at_target);
    is_in_pass_ = false;
    if (begin_soon_) continue;
    const bool is_done = passes_done_ == passes_begun_;
    co_await pause_.For(is_done ? config_.intervals.groups : std::min(config_.intervals.groups, kPassPause));
  }
}

asio::awaitable<void> GroupSync::RunPass(bool looks_at_target) {
  if (looks_at_target && (config_.commit_group_offsets || config_.purged.size() > 0)) co_await target_.Look();
  // Asking for a coordinator would make a source without groups create this topic.
  if (!has_asked_target_ && config_.commit_group_offsets && source_.admin().ShowsOffsetsTopic()) {
    const GroupsOfCluster listed = co_await target_.ListGroups();
    source_.Expect(listed.ids);
    has_asked_target_ = !IsRetriable(listed.incomplete);  // else the next pass asks again
  }
  Round round;
  round.number = ++rounds_;
  round.is_pass = true;
  round.is_thorough = looks_at_target;
  const SourceGroups::Sink sync = std::bind_front(&GroupSync::SyncGroups, this, std::ref(round));
  const absl::Status incomplete = co_await source_.ReadAll(sync);
  if (tasks_.cancelled()) co_return;
  offsets_ = round.offsets;
  has_found_all_ = incomplete.ok();
  if (round.result.ok() && !IsRetriable(incomplete)) passes_done_ = passes_begun_;
  if (round.is_thorough)
    std::erase_if(progress_, [&](const auto& each) { return each.second.round < round.number && !each.second.busy; });
  if (has_skipped_ && has_found_all_) ReviewSkipped();
  const absl::Status& result = incomplete.ok() ? round.result : incomplete;
  source_.ReportNoGroups(result.ok());
  failure_.Note(result);
}

asio::awaitable<void> GroupSync::RunRoundsDuringPasses() {
  while (!tasks_.cancelled()) {
    const bool has_slept = co_await round_pause_.For(config_.intervals.groups);  // each pass begins the sleep again
    if (has_slept && is_in_pass_) tasks_.Spawn(RunRound());
  }
}

asio::awaitable<void> GroupSync::RunRound() {
  Round round;
  round.number = ++rounds_;
  const SourceGroups::Sink sync = std::bind_front(&GroupSync::SyncGroups, this, std::ref(round));
  co_await source_.ReadFromFreeBrokers(sync);
}

asio::awaitable<void> GroupSync::SyncGroups(Round& round, std::vector<FetchedOffsetsOfGroup> groups) {
  size_t running = 0;
  AsyncEvent has_room(tasks_.io().get_executor());
  const auto sync = [&](const FetchedOffsetsOfGroup& group, size_t fingerprint) -> asio::awaitable<void> {
    co_await SyncInTurn(round, group, fingerprint);
    if (--running == kGroupsAtOnce / 2) has_room.NotifyAll();
  };
  TaskGroup syncs(tasks_);
  OffsetTurns turns;
  for (const FetchedOffsetsOfGroup& group : groups) {
    if (running == kGroupsAtOnce) co_await has_room.Wait();
    const size_t offsets = CountOffsets(group) + kOffsetsForGroup;
    round.offsets += offsets;
    if (turns.IsOverAfter(offsets)) co_await LetOthersRun();
    if (tasks_.cancelled()) break;
    const size_t fingerprint = FingerprintOfOffsets(group);
    const Progress& progress = progress_[group.group_id];
    const bool rests = progress.fingerprint == fingerprint && std::chrono::steady_clock::now() < progress.rests_until;
    if (rests && !round.is_thorough) continue;
    ++running;
    syncs.Spawn(sync(group, fingerprint));
  }
  co_await syncs.WaitForAll();
}

asio::awaitable<void> GroupSync::SyncInTurn(Round& round, const FetchedOffsetsOfGroup& group, size_t fingerprint) {
  const std::string& id = group.group_id;
  Progress& progress = progress_[id];  // it is removed only at the end of a pass, and not while it is busy
  while (const std::shared_ptr<AsyncEvent> busy = progress.busy) {
    if (!round.is_pass) co_return;
    co_await busy->Wait();
  }
  // A later round has read newer offsets. The same round comes again if two brokers list a group that moves.
  if (progress.round <= round.number) {
    progress.busy = std::make_shared<AsyncEvent>(tasks_.io().get_executor());
    progress.round = round.number;
    progress.fingerprint = fingerprint;
    progress.rests_until = TimePoint();
    const absl::StatusOr<bool> is_settled = co_await Sync(group);
    progress.result = is_settled.status();
    if (is_settled.value_or(false))
      progress.rests_until = std::chrono::steady_clock::now() + kRestPerOffset * static_cast<int64_t>(offsets_);
    std::exchange(progress.busy, nullptr)->NotifyAll();
    if (tasks_.cancelled()) co_return;
    if (!is_settled.ok() && !IsRetriable(progress.result))
      SetState(id, GroupState::kFailed, Explain(progress.result));
    else if (!NoteSkipped(group) && is_settled.ok() && groups_.contains(id))  // it has offsets in mirrored topics
      SetStateByTarget(group);
  }
  if (IsRetriable(progress.result)) round.result = progress.result;
}

asio::awaitable<absl::StatusOr<bool>> GroupSync::Sync(const FetchedOffsetsOfGroup& group) {
  const std::string& id = group.group_id;
  SLIP_CO_RETURN_IF_ERROR(source_.admin().GroupRefusal(id, "reading the group's offsets", group.error_code));
  TranslatedGroup translated = co_await translator_.Translate(group);
  if (config_.mirror_maker.checkpoints)
    for (const GroupCommit& commit : translated.commits)
      checkpoints_.Add({id, commit.target, commit.offsets.source, commit.offsets.target});
  const bool has_commits = !translated.commits.empty();
  SLIP_CO_RETURN_IF_ERROR(co_await MarkRewinds(source_.admin(), target_, partitions_, id, translated.commits));
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Carry(id, std::move(translated.commits)));
  SLIP_CO_RETURN_IF_ERROR(translated.untranslated);
  // A group without an entry may read topics that are about to be found.
  co_return groups_.contains(id) && !translated.awaits_records && !(has_commits && target_.HasMembers(id));
}

bool GroupSync::NoteSkipped(const FetchedOffsetsOfGroup& group) {
  if (partitions_.find_skipped_topic == nullptr || target_.HasMembers(group.group_id)) return false;
  const std::optional<std::string> topic = partitions_.find_skipped_topic(group);
  if (!topic) return false;
  MirroredGroup& mirrored = groups_[group.group_id];
  if (!std::exchange(mirrored.is_skipped_elsewhere, true)) mirrored.since = std::chrono::system_clock::now();
  mirrored.state = GroupState::kFailed;
  mirrored.reason = {absl::StrCat("another mirror shares topic ", *topic, ", and does not copy this group's offsets"),
                     "give both mirrors the same groups, or exclude the topic from one mirror"};
  mirrored.topics.insert(*topic);
  if (!std::exchange(has_skipped_, true))
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the offsets of group ", group.group_id,
                                  " are not all copied: ", mirrored.reason.Text())});
  return true;
}

void GroupSync::ReviewSkipped() {
  // These are deleted, or not selected any more, so nothing else would end their trouble.
  std::erase_if(groups_, [this](const auto& each) {
    return each.second.is_skipped_elsewhere && !progress_.contains(each.first);
  });
  has_skipped_ = std::ranges::any_of(groups_, [](const auto& each) { return each.second.is_skipped_elsewhere; });
  if (!has_skipped_)
    notice_(
        {.text = "other mirrors no longer skip the offsets of this mirror's consumer groups", .ends_trouble = true});
}

void GroupSync::SetStateByTarget(const FetchedOffsetsOfGroup& at_source) {
  const std::string& group = at_source.group_id;
  if (target_.HasMembers(group))
    return SetState(group, GroupState::kActiveAtTarget,
                    {"the group has consumers at the target now, and commits its own offsets there"});
  if (const std::optional<std::string> topic = target_.FindTopicAhead(at_source))
    return SetState(group, GroupState::kAhead, DescribeGroupAhead(group, *topic, config_.target));
  SetState(group, GroupState::kSynced);
}

void GroupSync::SetState(const std::string& group, GroupState state, Explanation reason) {
  MirroredGroup& mirrored = groups_[group];
  const bool is_new = mirrored.since == std::chrono::system_clock::time_point{};
  if (!is_new && mirrored.state == state && mirrored.reason.Text() == reason.Text()) return;
  const bool was_skipped = std::exchange(mirrored.is_skipped_elsewhere, false);  // ReviewSkipped reports that
  const bool was_trouble = mirrored.state == GroupState::kFailed && !is_new && !was_skipped;
  mirrored.state = state;
  mirrored.reason = std::move(reason);
  mirrored.since = std::chrono::system_clock::now();
  if (state == GroupState::kSynced && !was_trouble) return;
  notice_({.severity = state == GroupState::kFailed ? NoticeSeverity::kError : NoticeSeverity::kInfo,
           .text = absl::StrCat(
               "the offsets of group ", group,
               state == GroupState::kSynced ? " are copied again" : " are not all copied: ", mirrored.reason.Text()),
           .ends_trouble = was_trouble});
}

}  // namespace slipstream
