#include "mirror/groups/group_sync.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "mirror/groups/counted_place.h"
#include "mirror/groups/next_record.h"
#include "mirror/position/position_finder.h"
#include "session/admin/committed_offsets.h"
#include "session/wire/messages/offset_commit.h"

namespace slipstream {
namespace {

constexpr size_t kCommitsMax = 1'000;                   // in one request
constexpr std::chrono::milliseconds kPassPause{1'000};  // after a pass that was not done, if the interval is longer
// An offset that does not change is looked at again after this time: the target forgets old ones.
constexpr std::chrono::minutes kCarryAgainAfter{10};

}  // namespace

const MirroredGroup::Carried* MirroredGroup::Find(const TopicPartition& partition, Offset source,
                                                  const std::optional<Uuid>& target_topic_id) const {
  const auto carried = offsets.find(partition);
  const bool is_this = carried != offsets.end() && carried->second.source == source &&
                       carried->second.target_topic_id == target_topic_id;
  return is_this ? &carried->second : nullptr;
}

GroupSync::GroupSync(asio::io_context& io, const MirrorConfig& config, const ClusterMetadata& source,
                     const ClusterMetadata& target, PartitionLookup partitions, MirrorMakerTopics& checkpoints,
                     const std::function<void(const FollowNotice&)>& notice)
    : config_(config),
      source_(source),
      partitions_(std::move(partitions)),
      checkpoints_(checkpoints),
      notice_(notice),
      listing_(io, config, source, target),
      coordinators_(io, config.target.client, target, "target"),
      source_records_(io, config.source.client, source, "source"),
      target_records_(io, config.target.client, target, "target"),
      pause_(io.get_executor()),
      failure_(notice, "offsets of consumer groups are not up to date") {}

asio::awaitable<void> GroupSync::Run() {
  while (!closed_) {
    ++passes_begun_;
    begin_soon_ = false;
    absl::Status result;
    bool is_done = true;
    wanted_groups_ = 0;
    listing_.BeginPass();
    std::vector<BrokerId> brokers;
    for (const auto& [id, endpoint] : source_.brokers) brokers.push_back(id);
    for (const BrokerId broker : brokers) {
      const absl::Status synced = co_await SyncGroupsOf(broker);
      if (closed_) co_return;
      if (!synced.ok()) result = synced;
      is_done = is_done && !MayPass(synced);
    }
    if (is_done) {
      const absl::Status synced = co_await SyncUnlistedGroups();
      if (closed_) co_return;
      result.Update(synced);
      is_done = !MayPass(synced);
    }
    if (is_done) passes_done_ = passes_begun_;
    ReportNoGroups(is_done && result.ok() && wanted_groups_ == 0);
    failure_.Note(result);
    if (begin_soon_) continue;
    co_await pause_.For(is_done ? config_.group_interval : std::min(config_.group_interval, kPassPause));
  }
}

void GroupSync::ReportNoGroups(bool are_none) {
  const bool is_from_flags = config_.mirror_maker.source.empty();  // a file has a pattern for all groups by default
  if (!std::exchange(lacks_groups_, are_none) && are_none && is_from_flags)
    notice_({.severity = NoticeSeverity::kWarning, .text = "the source has no consumer group of these names"});
}

void GroupSync::BeginPassSoon() {
  begin_soon_ = true;
  pause_.Interrupt();
}

void GroupSync::Close() {
  closed_ = true;
  listing_.Close();
  coordinators_.Close();
  source_records_.Close();
  target_records_.Close();
  pause_.Interrupt();
}

asio::awaitable<absl::Status> GroupSync::SyncGroupsOf(BrokerId coordinator) {
  absl::StatusOr<std::vector<std::string>> ids = co_await listing_.AtSource(coordinator);
  if (!ids.ok() || ids->empty()) co_return ids.status();
  wanted_groups_ += ids->size();
  const absl::StatusOr<std::shared_ptr<Connection>> broker = co_await listing_.SourceBroker(coordinator);
  if (!broker.ok()) co_return Annotate(broker.status(), "source");
  absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> groups = co_await FetchCommittedOffsets(**broker, *std::move(ids));
  if (!groups.ok()) co_return Annotate(groups.status(), "source");
  co_return co_await SyncGroups(*std::move(groups));
}

asio::awaitable<absl::Status> GroupSync::SyncUnlistedGroups() {
  absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> groups = co_await listing_.FetchUnlisted();
  if (!groups.ok()) co_return groups.status();
  wanted_groups_ += groups->size();
  co_return co_await SyncGroups(*std::move(groups));
}

asio::awaitable<absl::Status> GroupSync::SyncGroups(std::vector<FetchedOffsetsOfGroup> groups) {
  absl::Status result;
  for (FetchedOffsetsOfGroup& group : groups) {
    const std::string id = group.group_id;
    const absl::StatusOr<GroupState> state = co_await SyncGroup(std::move(group));
    if (closed_) co_return absl::CancelledError("closed");
    if (!state.ok() && MayPass(state.status())) {
      result = state.status();
    } else if (!state.ok()) {
      SetState(id, GroupState::kFailed, std::string(state.status().message()));
    } else if (groups_.contains(id)) {  // it has offsets in mirrored topics
      SetState(
          id, *state,
          *state == GroupState::kActiveAtTarget ? "it reads at the target now, and commits its own offsets there" : "");
    }
  }
  co_return result;
}

asio::awaitable<absl::StatusOr<GroupState>> GroupSync::SyncGroup(FetchedOffsetsOfGroup group) {
  if (group.error_code != KafkaError::kNone) {
    const std::string why =
        absl::StrCat("the source responds ", KafkaErrorName(group.error_code), " (reading the group's offsets)");
    co_return IsRetriable(group.error_code) ? absl::UnavailableError(why) : absl::FailedPreconditionError(why);
  }
  std::vector<Commit> commits;
  absl::Status untranslated;
  for (const FetchedOffsetsOfTopic& topic : group.topics) {
    for (const FetchedOffset& fetched : topic.partitions) {
      if (fetched.error_code != KafkaError::kNone || fetched.committed_offset.value < 0) continue;
      const TopicPartition name{topic.name, fetched.partition_index};
      const MirroredPartition* const partition = partitions_(name);  // may be gone after a co_await
      if (partition == nullptr) continue;
      const TopicPartition target = partition->target;
      const absl::StatusOr<std::optional<MirroredGroup::Carried>> translated =
          co_await Translate(*partition, fetched, groups_[group.group_id]);
      if (!translated.ok()) untranslated = Annotate(translated.status(), name.ToString());
      if (!translated.ok() || !*translated) continue;
      commits.push_back({name, target, **translated});
      checkpoints_.Add({group.group_id, target, (*translated)->source, (*translated)->target});
    }
  }
  const absl::StatusOr<GroupState> state = co_await Carry(group.group_id, std::move(commits));
  if (state.ok() && !untranslated.ok()) co_return untranslated;
  co_return state;
}

asio::awaitable<absl::StatusOr<GroupState>> GroupSync::Carry(std::string group, std::vector<Commit> commits) {
  if (!commits.empty() && config_.commit_group_offsets) {
    const absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await coordinators_.Of(group);
    if (!coordinator.ok()) co_return coordinator.status();
    const absl::Status checked = co_await LeaveOutOlder(**coordinator, group, commits);
    if (!checked.ok()) co_return checked;
    if (!commits.empty()) co_return co_await Store(**coordinator, group, std::move(commits));
  }
  NoteCarried(group, commits);
  // Nothing is new, so a group that has moved to the target is still there.
  const auto known = groups_.find(group);
  const bool has_moved = known != groups_.end() && known->second.state == GroupState::kActiveAtTarget;
  co_return has_moved ? GroupState::kActiveAtTarget : GroupState::kSynced;
}

asio::awaitable<absl::StatusOr<std::optional<MirroredGroup::Carried>>> GroupSync::Translate(
    const MirroredPartition& partition, const FetchedOffset& committed, const MirroredGroup& group) {
  // A group may be ahead of the copy. It then gets the end of the copy, and more at a later pass.
  const Offset source = std::min(committed.committed_offset, partition.copied_to);
  MirroredGroup::Carried carried{.source = source, .target = {}, .target_topic_id = partition.target_topic_id};
  // Some consumers keep distances from the offset in the metadata, so these must be the same at the target.
  const TopicPartition here = partition.source, there = partition.target;  // `partition` may be gone after a co_await
  const int64_t not_read = partition.copied_to - source;
  const Offset target_end = partition.target_end;
  const auto to = [&](Offset target) {
    carried.target = target;
    if (source == committed.committed_offset && target_end - target == not_read)
      carried.metadata = committed.metadata.value_or("");
    return carried;
  };
  if (const MirroredGroup::Carried* const before = group.Find(partition.source, source, partition.target_topic_id)) {
    if (std::chrono::steady_clock::now() - before->at < kCarryAgainAfter) co_return std::nullopt;
    co_return to(before->target);
  }
  if (const std::optional<Offset> target = partition.offsets.Translate(source)) co_return to(*target);
  std::optional<NotedPlace> noted;
  if (partition.note) noted = TranslateByNote(partition.NoteNow(), source);
  if (noted && noted->lowest == noted->highest) co_return to(noted->lowest);
  if (noted) {
    const absl::StatusOr<std::optional<Offset>> counted = co_await CountToTarget(source_records_, here, source, *noted);
    if (!counted.ok()) co_return counted.status();
    if (*counted) co_return to(**counted);
  }
  const absl::StatusOr<Offset> found = co_await FindTargetOffset(source_records_, here, source, target_records_, there,
                                                                 noted ? std::optional(noted->lowest) : std::nullopt);
  if (noted && (found.ok() || absl::IsNotFound(found.status()))) {
    Offset place = found.value_or(noted->lowest);
    if (place < noted->highest) {  // neither search skips a record, so the later result is the better one
      SLIP_CO_ASSIGN_OR_RETURN(const std::optional<Offset> next,
                               co_await FindNextRecord(source_records_, here, source, target_records_, there, *noted));
      place = std::max(place, next.value_or(place));
    }
    co_return to(std::clamp(place, noted->lowest, noted->highest));
  }
  if (!found.ok()) co_return found.status();
  co_return to(*found);
}

asio::awaitable<absl::Status> GroupSync::LeaveOutOlder(Connection& coordinator, std::string group,
                                                       std::vector<Commit>& commits) {
  std::vector<std::string> one = {group};
  const absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> groups =
      co_await FetchCommittedOffsets(coordinator, std::move(one));
  if (!groups.ok()) co_return Annotate(groups.status(), "target");
  if (groups->empty()) co_return absl::UnavailableError("the target does not tell the group's offsets");
  if (const KafkaError error = groups->front().error_code; error != KafkaError::kNone)
    co_return coordinators_.Refused(group, "reading the group's offsets", error);
  for (const FetchedOffsetsOfTopic& topic : groups->front().topics) {
    for (const FetchedOffset& there : topic.partitions) {
      std::erase_if(commits, [&](const Commit& commit) {
        // Carried before: somebody may have reset the group at the target since.
        const bool is_known =
            groups_[group].Find(commit.source, commit.offsets.source, commit.offsets.target_topic_id) != nullptr;
        const bool is_older = commit.target == TopicPartition{topic.name, there.partition_index} &&
                              there.committed_offset >= Offset{0} &&
                              (is_known || commit.offsets.target <= there.committed_offset);
        if (is_older) groups_[group].offsets[commit.source] = commit.offsets;  // not looked for again
        return is_older;
      });
    }
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<GroupState>> GroupSync::Store(Connection& coordinator, std::string group,
                                                             std::vector<Commit> commits) {
  // The coordinator writes a request as one batch, which has a maximum size.
  for (size_t begin = 0; begin < commits.size(); begin += kCommitsMax) {
    const auto first = commits.begin() + static_cast<ptrdiff_t>(begin);
    const auto last = commits.begin() + static_cast<ptrdiff_t>(std::min(commits.size(), begin + kCommitsMax));
    std::vector<Commit> some(first, last);
    absl::StatusOr<KafkaError> error = co_await StoreSome(coordinator, group, some);
    if (error.ok() && *error == KafkaError::kOffsetMetadataTooLarge) {
      for (Commit& commit : some) commit.offsets.metadata.clear();
      error = co_await StoreSome(coordinator, group, some);
    }
    if (!error.ok()) co_return error.status();
    // While a group has members, only they may commit.
    if (*error == KafkaError::kUnknownMemberId || *error == KafkaError::kIllegalGeneration ||
        *error == KafkaError::kRebalanceInProgress)
      co_return GroupState::kActiveAtTarget;
    if (*error != KafkaError::kNone) co_return coordinators_.Refused(group, "storing the group's offsets", *error);
    NoteCarried(group, some);
  }
  co_return GroupState::kSynced;
}

asio::awaitable<absl::StatusOr<KafkaError>> GroupSync::StoreSome(Connection& coordinator, const std::string& group,
                                                                 const std::vector<Commit>& commits) {
  OffsetCommitRequest request;
  request.group_id = group;
  for (const Commit& commit : commits) {
    if (request.topics.empty() || request.topics.back().name != commit.target.topic)
      request.topics.push_back({.name = commit.target.topic});
    request.topics.back().partitions.push_back({.partition_index = commit.target.partition,
                                                .committed_offset = commit.offsets.target,
                                                .committed_metadata = commit.offsets.metadata});
  }
  OffsetCommitResponse response;
  const absl::Status called = co_await coordinator.Call(request, response);
  if (!called.ok()) co_return Annotate(called, "target");
  for (const CommittedOffsetsOfTopic& topic : response.topics)
    for (const CommittedOffset& partition : topic.partitions)
      if (partition.error_code != KafkaError::kNone) co_return partition.error_code;
  co_return KafkaError::kNone;
}

void GroupSync::NoteCarried(const std::string& group, const std::vector<Commit>& commits) {
  for (const Commit& commit : commits) groups_[group].offsets[commit.source] = commit.offsets;
}

void GroupSync::SetState(const std::string& group, GroupState state, std::string reason) {
  MirroredGroup& mirrored = groups_[group];
  const bool is_new = mirrored.since == std::chrono::system_clock::time_point{};
  if (!is_new && mirrored.state == state && mirrored.reason == reason) return;
  const bool was_trouble = mirrored.state == GroupState::kFailed && !is_new;
  mirrored.state = state;
  mirrored.reason = std::move(reason);
  mirrored.since = std::chrono::system_clock::now();
  if (state == GroupState::kSynced && !was_trouble) return;
  notice_({.severity = state == GroupState::kFailed ? NoticeSeverity::kError : NoticeSeverity::kInfo,
           .text = absl::StrCat(
               "the offsets of group ", group,
               state == GroupState::kSynced ? " are copied again" : " are not all copied: ", mirrored.reason),
           .ends_trouble = was_trouble});
}

}  // namespace slipstream
