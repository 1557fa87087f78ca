#include "link/link.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "mirror/advice.h"
#include "mirror/records/source_consumer.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kRefreshPause{500};   // at least, between two refreshes
constexpr std::chrono::milliseconds kGiveAwayPause{200};  // between two tries to hand partitions over
constexpr std::chrono::seconds kSearchAgain{1};           // after a position was not found, or could not be used
constexpr std::chrono::seconds kLookAnyway{1};            // at all partitions, if nothing changes in the cluster

}  // namespace

Link::Link(const LinkParts& parts, LinkConfig config, NoticeSink notice)
    : parts_(parts),
      config_(std::move(config)),
      notice_(std::move(notice)),
      tasks_(parts.io),
      source_(parts.io, config_.source.bootstrap, config_.source.client),
      source_partitions_(parts.io, config_.source.client, source_.metadata(), "source"),
      consumer_(parts.io, SourceConsumerOf(config_, ReadMode::kExactBatches), source_.metadata(), *this),
      missing_(parts.io, config_.source.client, source_.metadata(), "source", [this] { OnMetadataNeeded(); }),
      tombstones_(
          parts.io, source_.metadata(),
          {config_.source.client, config_.accepted_keys, std::make_unique<KeyMarkFile>(parts.logs.online_directories()),
           [this] { return ListCopies(); }, notice_}),
      promoted_watch_(parts.io, config_, source_.metadata(), parts.linked, notice_),
      writer_(parts.queue, parts.logs),
      source_failure_(notice_, "the source does not respond, nothing new is copied"),
      target_failure_(notice_, "the target does not respond, topics are neither created nor given away"),
      wake_(parts.io.get_executor()),
      source_pause_(parts.io.get_executor()),
      room_pause_(parts.io.get_executor()),
      in_memory_(std::make_shared<HeldBytes>(parts.io)) {}

Link::~Link() = default;

asio::awaitable<absl::Status> Link::Run() {
  result_ = co_await FindTarget();
  // After a power cut this broker may be the first one: the only one that has the copies.
  while (!result_.ok() && !absl::IsUnauthenticated(result_) && !stopping_ && !parts_.linked.topics().empty()) {
    target_failure_.Note(std::exchange(result_, absl::OkStatus()));
    co_await wake_.For(kSearchAgain);
    if (!stopping_) result_ = co_await FindTarget();
  }
  if (result_.ok() && !stopping_) tasks_.Spawn(FindSource());
  TellOfBegunCutOver();
  parts_.member.OnClusterChanged([this] { wake_.Interrupt(); });
  auto refreshed_at = std::chrono::steady_clock::time_point::min();
  while (result_.ok() && !stopping_) {
    std::erase_if(given_away_.names, [this](const std::string& topic) { return !IsLinked(topic); });
    if (is_ending() || !given_away_.empty()) {
      absl::Status at_target;
      if (is_ending() && !given_away_.all) at_target = co_await placement_->ClaimLeadership();
      if (at_target.ok()) at_target = co_await placement_->GiveAway(given_away_);
      target_failure_.Note(at_target);
    }
    if (is_ending() || stopping_) {
      if (!stopping_) co_await wake_.For(kGiveAwayPause);
      continue;
    }
    const auto pause = refresh_wanted_ ? kRefreshPause : config_.refresh_interval;
    if (std::chrono::steady_clock::now() - pause >= refreshed_at) {
      refresh_wanted_ = false;
      is_refreshing_ = true;
      co_await Refresh();
      is_refreshing_ = false;
      ++refreshes_;
      refreshed_at = std::chrono::steady_clock::now();
      if (stopping_ || is_ending()) continue;
    }
    BeginWhereLeading();
    AskLeaders();
    if (given_away_.empty())
      co_await wake_.For(refresh_wanted_ ? kRefreshPause : kLookAnyway);
    else
      co_await wake_.For(kGiveAwayPause);
  }
  parts_.member.OnClusterChanged([] {});
  Stop();
  co_await tombstones_.Finish();
  co_await consumer_.WaitForEnd();
  co_await tasks_.WaitForAll();
  co_return result_;
}

void Link::Stop() {
  if (std::exchange(stopping_, true)) return;
  source_.Close();
  if (target_) target_->Close();
  source_partitions_.Close();
  if (placement_) placement_->Close();
  if (notes_) notes_->Close();
  if (groups_) groups_->Close();
  if (settings_) settings_->Close();
  if (mirror_maker_topics_) mirror_maker_topics_->Close();
  consumer_.Close();
  missing_.Close();
  promoted_watch_.Close();
  wake_.Interrupt();
  source_pause_.Interrupt();
  room_pause_.Interrupt();
  in_memory_->released.NotifyAll();
}

asio::awaitable<absl::Status> Link::FindTarget() {
  std::vector<Endpoint> others;
  for (const auto& [id, endpoint] : parts_.member.OtherBrokers()) others.push_back(endpoint);
  if (others.empty()) co_return absl::UnavailableError("target: no other broker is alive");
  target_.emplace(parts_.io, std::move(others), config_.target.client);
  const absl::Status found = co_await target_->Bootstrap();
  if (!found.ok()) co_return Annotate(found, "target");
  placement_.emplace(parts_.io, config_, parts_.self, parts_.member.image(), source_, *target_, parts_.linked, notice_);
  notes_.emplace(parts_.io, config_, parts_.self, parts_.member.image(), source_.metadata(), target_->metadata(),
                 parts_.linked, notice_, [this] { OnMetadataNeeded(); });
  co_return absl::OkStatus();
}

// The first run ends if there is no source. Later ones lead their copies, which others can read, and go on trying.
asio::awaitable<void> Link::FindSource() {
  const bool is_first_run = parts_.linked.topics().empty();
  absl::Status found = co_await source_.Bootstrap([this](const absl::Status& why) { source_failure_.Note(why); });
  while (!found.ok() && !stopping_) {
    if (is_first_run || absl::IsUnauthenticated(found)) {
      result_ = Annotate(found, "source");
      Stop();
      break;
    }
    source_failure_.Note(found);
    co_await source_pause_.For(kSearchAgain);
    if (!stopping_) found = co_await source_.Refresh();
  }
  if (stopping_) co_return;
  if (source_.metadata().cluster_id == parts_.catalog.cluster_id()) {
    result_ = absl::InvalidArgumentError(
        absl::StrCat("source and target are the same cluster, ", source_.metadata().cluster_id));
    Stop();
    co_return;
  }
  if (const absl::StatusOr<MirroredTopics> topics = SelectTopics(source_.metadata(), config_);
      is_first_run && topics.ok())
    result_.Update(naming_.CheckRules(*topics, {}));
  if (!result_.ok()) co_return Stop();
  mirror_maker_topics_.emplace(
      parts_.io, config_, target_->metadata(), [] {}, notice_);
  const GroupSync::PartitionLookup copies{.find = [this](const TopicPartition& name) {
    const auto copied = partitions_.find(name);
    const bool is_copied = copied != partitions_.end() && !parts_.linked.IsPromoted(copied->second->copy.target.topic);
    return !is_copied ? nullptr : &copied->second->copy;
  }};
  groups_.emplace(parts_.io, config_, source_.metadata(), target_->metadata(), copies, *mirror_maker_topics_, notice_);
  settings_.emplace(
      parts_.io, config_, source_.metadata(), target_->metadata(), parts_.linked,
      [this](const std::string& copy) { return MayChangeSettings(copy); }, notice_);
  tasks_.Spawn(settings_->Run());
  tasks_.Spawn(notes_->Run());
  tasks_.Spawn(promoted_watch_.Run());
  tasks_.Spawn(missing_.Run());
  tasks_.Spawn(tombstones_.Run());
  has_source_ = true;
  OnMetadataNeeded();
  if (config_.groups.size() > 0) co_await groups_->Run();
}

asio::awaitable<void> Link::Refresh() {
  absl::Status at_target = co_await target_->Refresh();
  absl::Status at_source;  // GCC 12 destroys the result of a conditional expression with co_await twice
  if (has_source_) at_source = co_await source_.Refresh();
  if (stopping_) co_return;
  source_refreshed_ = at_source;
  ForgetPromoted();
  const absl::StatusOr<MirroredTopics> topics = NameTopics();
  if (has_source_) source_failure_.Note(at_source.ok() ? topics.status() : at_source);
  for (const auto& [name, partition] : partitions_)
    if (partition->copy.state() == MirrorState::kRunning && !IsHeld(partition->copy.target.topic))
      consumer_.Assign(partition->copy.cursor);
  if (has_source_ && topics.ok() && at_target.ok()) {
    const MirroredTopics to_create = WithoutHeld(*topics);
    at_target = co_await placement_->Create(to_create);
  }
  if (at_target.ok()) at_target = co_await placement_->ClaimLeadership();
  if (at_target.ok()) at_target = co_await placement_->GiveAway(given_away_);
  if (stopping_) co_return;
  target_failure_.Note(at_target);
  if (!has_source_ || !topics.ok() || is_ending()) co_return;
  AddPartitions(WithoutHeld(*topics));
  StopMissing();
  const auto is_read = [this](const TopicPartition& name) { return partitions_.contains(name); };
  if (const auto notice = leaderless_.Look(source_.metadata(), std::chrono::steady_clock::now(), is_read))
    notice_(*notice);
  if (!std::exchange(patterns_are_checked_, true)) ReportMisses(source_.metadata(), config_, notice_).IgnoreError();
}

MirrorTotals Link::Totals() const {
  MirrorTotals totals = promoted_totals_;
  for (const auto& [name, partition] : partitions_) totals.Count(partition->copy);
  return totals;
}

std::vector<TombstoneWatch::Copy> Link::ListCopies() const {
  std::vector<TombstoneWatch::Copy> copies;
  for (const auto& [name, partition] : partitions_) copies.push_back({name, partition->copy.has_everything()});
  return copies;
}

// A topic that was taken over goes back as it was if it turns out to be no copy, until the link has written to it.
bool Link::MayChangeSettings(const std::string& copy) const {
  if (!IsCopying(copy)) return false;
  if (!parts_.linked.own_settings().contains(copy)) return true;
  const std::string& topic = parts_.linked.Find(copy)->source_topic;
  for (auto each = partitions_.lower_bound({topic, 0}); each != partitions_.end() && each->first.topic == topic; ++each)
    if (each->second->has_changed) return true;
  return false;
}

HostedPartition* Link::Led(const TopicPartition& target) const {
  HostedPartition* const hosted = parts_.catalog.FindPartition(target);
  return hosted == nullptr || hosted->leaving ? nullptr : hosted;
}

bool Link::IsAloneInIsr(const TopicPartition& target) const {
  const AssignedPartition* const assigned = parts_.member.image().Find(target);
  return assigned != nullptr && assigned->isr.size() == 1 && assigned->isr.front() == parts_.self;
}

void Link::BeginWhereLeading() {
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [name, partition] : partitions_) {
    // This broker may lead a topic that it has given back until another one does.
    if (!IsCopying(partition->copy.target.topic)) continue;
    HostedPartition* const hosted = Led(partition->copy.target);
    // The topic was deleted at the target, and created again.
    const bool is_new_log = hosted != nullptr && hosted->log.topic_id() != partition->copy.target_topic_id;
    if (is_new_log && partition->copy.state() != MirrorState::kFindingPosition)
      SearchAgain(*partition, absl::OkStatus());
    const bool may_search = partition->copy.state() == MirrorState::kFindingPosition && !partition->is_searching &&
                            !partition->is_appending && now >= partition->search_at;
    if (may_search && hosted != nullptr && has_source_ && IsAloneInIsr(partition->copy.target)) {
      partition->is_searching = true;
      tasks_.Spawn(FindPosition(*partition));
    } else if (partition->copy.state() == MirrorState::kRunning && hosted == nullptr) {
      SearchAgain(*partition, absl::UnavailableError("this broker does not lead the partition now"));
    } else if (HasDeletedRecords(*partition)) {
      StartAppending(*partition);
    }
  }
}

asio::awaitable<void> Link::FindPosition(LinkedPartition& partition) {
  const absl::Status compared = co_await CompareLogs(partition);
  partition.is_searching = false;
  if (stopping_ || IsHeld(partition.copy.target.topic) || partition.copy.needs_help()) co_return;
  if (compared.ok()) {
    partition.copy.BecomeRunning();
    consumer_.Assign(partition.copy.cursor);
  } else if (absl::IsOutOfRange(compared)) {
    StopPartition(partition, MirrorState::kGap, compared);
  } else if (absl::IsFailedPrecondition(compared)) {
    StopPartition(partition, MirrorState::kDiverged, compared);
  } else if (IsRetriable(compared) || absl::IsAborted(compared)) {
    partition.copy.BecomeFindingPosition(compared);
    partition.search_at = std::chrono::steady_clock::now() + kSearchAgain;
  } else {
    StopPartition(partition, MirrorState::kFailed, compared);
  }
}

asio::awaitable<absl::Status> Link::CompareLogs(LinkedPartition& partition) {
  // Before the partition is used: a change of its leader waits for the end of each use.
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await source_partitions_.StartOf(partition.copy.source));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end,
                           co_await source_partitions_.EndOf(partition.copy.source, partition.copy.copied_to));
  HostedPartition* const hosted = Led(partition.copy.target);
  if (hosted == nullptr) co_return absl::AbortedError("this broker does not lead the partition now");
  const PartitionUse use(hosted->users);
  co_return co_await SetPosition(partition, *hosted, start, end);
}

asio::awaitable<absl::Status> Link::SetPosition(LinkedPartition& partition, HostedPartition& hosted, Offset start,
                                                Offset end) {
  const absl::StatusOr<std::optional<LastBatch>> last = ReadLastBatch(hosted.log);
  if (!last.ok()) co_return last.status();
  const auto source_topic = source_.metadata().topics.find(partition.copy.source.topic);
  if (source_topic != source_.metadata().topics.end()) partition.copy.source_topic_id = source_topic->second.topic_id;
  partition.copy.target_topic_id = hosted.log.topic_id();
  partition.last_batch = std::nullopt;
  partition.source_start = start;
  partition.NoteSourceEnd(end);
  const Offset copied_to = hosted.log.log_end_offset();
  if (end < copied_to)
    co_return absl::FailedPreconditionError(
        absl::StrCat("the target has records up to offset ", copied_to.value, ", but the source ends at ", end.value,
                     ": it lost records, or somebody else wrote to the target; ",
                     HowToCopyAgain(partition.copy.target.topic, target_->metadata())));
  partition.copy.copied_to = std::max(copied_to, start);
  partition.copy.cursor.Seek(partition.copy.source_topic_id, partition.copy.copied_to, LeaderEpoch{-1});
  partition.is_empty = !*last || start > copied_to;
  if (!*last) tombstones_.OnNewCopy(partition.copy.source);
  const bool can_compare = *last && start < (*last)->next_offset;
  // This run has compared what it has changed.
  if (*last && !can_compare && config_.failback && !partition.has_changed)
    co_return absl::FailedPreconditionError(
        absl::StrCat("the source has deleted its records below offset ", start.value,
                     ", so the target's records, up to offset ", copied_to.value, ", cannot be compared with them; ",
                     HowToCopyAgain(partition.copy.target.topic, target_->metadata())));
  if (start > copied_to) {
    const bool is_new = copied_to == Offset{0};
    if (!is_new && !config_.PassesGaps(partition.copy.source.topic))
      co_return absl::OutOfRangeError(absl::StrCat("offsets ", copied_to.value, " to ", start.value - 1,
                                                   " were deleted at the source before they were copied"));
    // An empty log waits for the first batch, which may begin below the source's log start.
    if (*last || start == end) co_return co_await writer_.BeginAt(hosted, start);
    co_return absl::OkStatus();
  }
  if (can_compare) {
    partition.last_batch = *last;
    SLIP_CO_ASSIGN_OR_RETURN(partition.last_record, ReadLastRecordOf(hosted.log, **last));
    // A response begins with the whole batch.
    partition.copy.cursor.Seek(partition.copy.source_topic_id, std::max((*last)->base_offset, start), LeaderEpoch{-1});
  }
  co_return absl::OkStatus();
}

void Link::Detach(LinkedPartition& partition) {
  partition.copy.cursor.Withdraw();
  partition.received.clear();
  partition.bytes_to_append = 0;
}

void Link::SearchAgain(LinkedPartition& partition, absl::Status why) {
  Detach(partition);
  if (!why.ok()) partition.search_at = std::chrono::steady_clock::now() + kSearchAgain;
  partition.copy.BecomeFindingPosition(std::move(why));
}

void Link::StopPartition(LinkedPartition& partition, MirrorState state, absl::Status why) {
  Detach(partition);
  if (const HostedPartition* const hosted = Led(partition.copy.target))
    partition.copy.target_topic_id = hosted->log.topic_id();
  partition.copy.BecomeTroubled(state, why);
  partition.copy.ForgetSourceEnd();
  if (partition.copy.IsNewsToUser(why))
    notice_({.kind = state == MirrorState::kGap ? NoticeKind::kGap : NoticeKind::kPartition,
             .severity = NoticeSeverity::kError,
             .text = absl::StrCat(partition.copy.source.ToString(), " is not mirrored any more: ", why.message()),
             .partitions = {partition.copy.source}});
  if (!config_.failback || state != MirrorState::kDiverged || !IsCopying(partition.copy.target.topic)) return;
  const std::string& topic = partition.copy.target.topic;
  std::vector<LinkedPartition*> others;
  for (const auto& [name, other] : partitions_)
    if (other->copy.target.topic == topic && other.get() != &partition) others.push_back(other.get());
  if (partition.has_changed || std::ranges::any_of(others, &LinkedPartition::has_changed)) return;
  for (LinkedPartition* const other : others) {
    Detach(*other);
    if (!other->copy.needs_help())
      other->copy.BecomeTroubled(state, absl::FailedPreconditionError(absl::StrCat("the target has other records in ",
                                                                                   partition.copy.target.ToString())));
  }
  if (const absl::Status given_back = placement_->GiveBack(topic); !given_back.ok()) {
    notice_({.severity = NoticeSeverity::kError, .text = std::string(given_back.message())});
    return;
  }
  notice_({.text = absl::StrCat("topic ", topic, " goes back to its brokers, as it was")});
  parts_.member.replicas()->OnLeadsAloneChanged();
  OnMetadataNeeded();  // the next refresh gives it away
}

}  // namespace slipstream
