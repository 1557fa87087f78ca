#include "link/link.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/check.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kRefreshPause{500};   // at least, between two refreshes
constexpr std::chrono::milliseconds kGiveAwayPause{200};  // between two tries to hand partitions over
constexpr std::chrono::seconds kLookAnyway{1};            // at all partitions, if nothing changes in the cluster
constexpr std::chrono::seconds kFindTargetAgain{1}, kRefreshPatience{60};

}  // namespace

Link::Link(const LinkParts& parts, LinkConfig config, NoticeSink notice)
    : parts_(parts),
      config_(std::move(config)),
      notice_(std::move(notice)),
      tasks_(parts.io),
      leadership_(parts.self, parts.member.image(), parts.catalog, parts.linked),
      source_(tasks_, config_, notice_, [this] { WantRefresh(); }),
      target_(tasks_, config_, parts.member, source_.metadata(), parts.linked, notice_, [this] { WantRefresh(); }),
      source_partitions_(parts.io, config_.source.client, source_.metadata(), "source"),
      partitions_(leadership_, target_, config_.failback, notice_,
                  [this] {
                    parts_.member.replicas()->OnLeadsAloneChanged();
                    WantRefresh();  // which gives the topic away
                  }),
      tombstones_(
          parts.io, source_.metadata(),
          {config_.source.client, config_.accepted_keys, std::make_unique<KeyMarkFile>(parts.logs.online_directories()),
           [this] { return ListCopies(); }, notice_}),
      records_(tasks_, config_, source_.metadata(), leadership_, partitions_, LinkedLogWriter(parts.queue, parts.logs),
               tombstones_, notice_, [this] { WantRefresh(); }),
      positions_(tasks_, config_, source_.metadata(), source_partitions_, leadership_, partitions_, records_,
                 tombstones_),
      ends_(tasks_, source_.metadata(), source_partitions_, partitions_),
      topics_(config_, source_, target_, parts.member.image(), parts.linked, leadership_, partitions_, notice_),
      promoted_watch_(tasks_, config_, source_.metadata(), parts.linked, notice_),
      target_failure_(notice_, "the target does not respond, topics are neither created nor given away"),
      wake_(tasks_) {
  tasks_.CloseOnCancel(source_partitions_);
}

Link::~Link() = default;

void Link::Become(Phase next) {
  SLIP_CHECK_EQ(static_cast<int>(next), static_cast<int>(phase_) + 1);
  phase_ = next;
}

Link& Link::WithSource() {
  SLIP_CHECK(has_source());
  return *this;
}

asio::awaitable<absl::Status> Link::Run() {
  result_ = co_await FindTarget();
  if (has_target() && !stopping()) tasks_.Spawn(FindSource());
  TellOfBegunCutOver();
  parts_.member.OnClusterChanged([this] { wake_.Interrupt(); });
  if (has_target()) co_await TendUntilStop();
  parts_.member.OnClusterChanged([] {});
  Stop();
  co_await tombstones_.Finish();
  co_await records_.WaitForFetches();
  co_await tasks_.WaitForAll();
  co_return result_;
}

asio::awaitable<absl::Status> Link::FindTarget() {
  absl::Status found = co_await target_.Find();
  // After a power cut this broker may be the first one: the only one that has the copies.
  while (!found.ok() && !absl::IsUnauthenticated(found) && !stopping() && !parts_.linked.topics().empty()) {
    target_failure_.Note(found);
    co_await wake_.For(kFindTargetAgain);
    if (stopping()) co_return absl::OkStatus();
    found = co_await target_.Find();
  }
  if (found.ok()) Become(Phase::kFindingSource);
  co_return found;
}

// The first run ends if there is no source. Later ones lead their copies, which others can read, and go on trying.
asio::awaitable<void> Link::FindSource() {
  const bool is_first_run = parts_.linked.topics().empty();
  const absl::Status found = co_await source_.Find(/*persists=*/!is_first_run);
  if (stopping()) co_return;
  result_ = found;
  if (result_.ok() && source_.metadata().cluster_id == parts_.catalog.cluster_id())
    result_ = absl::InvalidArgumentError(
        absl::StrCat("source and target are the same cluster, ", source_.metadata().cluster_id));
  if (result_.ok() && is_first_run) result_ = topics_.CheckRules();
  if (!result_.ok()) co_return Stop();
  StartWithSource();
}

void Link::StartWithSource() {
  mirror_maker_topics_.emplace(
      parts_.io, config_, target_.metadata(), [] {}, notice_);
  const GroupSync::PartitionLookup copies{.find = [this](const TopicPartition& name) {
    const auto copied = partitions().find(name);
    const bool is_copied = copied != partitions().end() && !parts_.linked.IsPromoted(copied->second->copy.target.topic);
    return !is_copied ? nullptr : &copied->second->copy;
  }};
  groups_.emplace(parts_.io, config_, source_.metadata(), target_.metadata(), copies, *mirror_maker_topics_, notice_);
  settings_.emplace(
      tasks_, config_, source_.metadata(), target_.metadata(), parts_.linked,
      [this](const std::string& copy) { return MayChangeSettings(copy); }, notice_);
  tasks_.CloseOnCancel(*groups_);
  tasks_.CloseOnCancel(*mirror_maker_topics_);
  tasks_.Spawn(settings_->Run());
  tasks_.Spawn(target_.notes().Run());
  tasks_.Spawn(promoted_watch_.Run());
  tasks_.Spawn(tombstones_.Run());
  Become(Phase::kLinked);
  WantRefresh();
  if (copies_groups()) tasks_.Spawn(groups_->Run());
}

asio::awaitable<void> Link::TendUntilStop() {
  const ChosenCopies& given_away = leadership_.given_away();
  auto refreshed_at = std::chrono::steady_clock::time_point::min();
  while (!stopping()) {
    leadership_.ForgetUnlinked();
    if (leadership_.is_ending() || !given_away.empty()) {
      absl::Status at_target;
      if (leadership_.is_ending() && !given_away.all) at_target = co_await target_.placement().ClaimLeadership();
      if (at_target.ok()) at_target = co_await target_.placement().GiveAway(given_away);
      target_failure_.Note(at_target);
    }
    if (leadership_.is_ending() || stopping()) {
      co_await wake_.For(kGiveAwayPause);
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
      if (stopping() || leadership_.is_ending()) continue;
    }
    if (has_source()) {
      positions_.BeginWhereLeading();
      ends_.AskLeaders();
    }
    if (given_away.empty())
      co_await wake_.For(refresh_wanted_ ? kRefreshPause : kLookAnyway);
    else
      co_await wake_.For(kGiveAwayPause);
  }
}

asio::awaitable<void> Link::Refresh() {
  absl::Status at_target = co_await target_.Refresh();
  absl::Status at_source;  // GCC 12 destroys the result of a conditional expression with co_await twice
  if (has_source()) at_source = co_await source_.Refresh();
  if (stopping()) co_return;
  source_refreshed_ = at_source;
  ForgetPromoted();
  absl::StatusOr<MirroredTopics> topics = MirroredTopics();
  if (has_source()) topics = topics_.NameTopics();
  if (has_source()) source_.NoteFailure(at_source.ok() ? topics.status() : at_source);
  for (const auto& [name, partition] : partitions())
    if (partition->copy.state() == MirrorState::kRunning && !leadership_.IsHeld(partition->copy.target.topic))
      records_.Fetch(*partition);
  if (has_source() && topics.ok() && at_target.ok()) {
    const MirroredTopics to_create = topics_.WithoutHeld(*topics);
    at_target = co_await target_.placement().Create(to_create);
  }
  if (at_target.ok()) at_target = co_await target_.placement().ClaimLeadership();
  if (at_target.ok()) at_target = co_await target_.placement().GiveAway(leadership_.given_away());
  if (stopping()) co_return;
  target_failure_.Note(at_target);
  if (!has_source() || !topics.ok() || leadership_.is_ending()) co_return;
  topics_.AddPartitions(topics_.WithoutHeld(*topics));
  topics_.StopMissing();
  source_.Report([this](const TopicPartition& name) { return partitions().contains(name); });
}

void Link::WantRefresh() {
  refresh_wanted_ = true;
  wake_.Interrupt();
}

std::vector<TombstoneWatch::Copy> Link::ListCopies() const {
  std::vector<TombstoneWatch::Copy> copies;
  for (const auto& [name, partition] : partitions()) copies.push_back({name, partition->copy.has_everything()});
  return copies;
}

// A topic that was taken over goes back as it was if it turns out to be no copy, until the link has written to it.
bool Link::MayChangeSettings(const std::string& copy) const {
  if (!IsCopying(copy)) return false;
  return !parts_.linked.own_settings().contains(copy) || partitions_.HasChanged(parts_.linked.Find(copy)->source_topic);
}

void Link::TellOfBegunCutOver() {
  std::vector<std::string> begun;
  for (const auto& [name, topic] : parts_.linked.promoted())
    if (IsLinked(name)) begun.push_back(name);
  if (parts_.linked.has_cut_over_begun())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = "a cut-over has begun here: run slipstream mirror promote again to end it"});
  else if (!begun.empty())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the cut-over of ", NameSomeTopics(begun),
                                  " has begun: run slipstream mirror promote --topic again to end it")});
}

void Link::ForgetPromoted() {
  partitions_.ForgetPromoted(parts_.linked);
  std::vector<std::string> deleted;
  for (const auto& [name, topic] : parts_.linked.promoted())
    if (!IsLinked(name) && parts_.member.image().FindTopic(topic.topic_id) == nullptr) deleted.push_back(name);
  parts_.linked.ForgetPromoted(deleted).IgnoreError();  // the next refresh tries again
}

// Calls of the source's client must not overlap, so Run makes this one as long as it copies other topics.
asio::awaitable<absl::Status> Link::RefreshSource() {
  SLIP_CHECK(has_stopped_copying());
  if (leadership_.is_ending()) co_return co_await source_.Refresh();
  const uint64_t wanted = refreshes_ + (is_refreshing_ ? 2 : 1);
  const auto end = std::chrono::steady_clock::now() + kRefreshPatience;
  InterruptibleSleep pause(tasks_);
  WantRefresh();
  while (refreshes_ < wanted) {
    if (stopping()) co_return absl::CancelledError("the link was stopped");
    if (std::chrono::steady_clock::now() >= end)
      co_return absl::DeadlineExceededError(absl::StrCat("no metadata after ", kRefreshPatience.count(), " s"));
    co_await pause.For(std::chrono::milliseconds(10));
  }
  co_return source_refreshed_;
}

void Link::PauseCopying(ChosenCopies copies) {
  leadership_.Pause(std::move(copies));
  for (const auto& [name, partition] : partitions())
    if (leadership_.paused().Has(partition->copy.target.topic)) partition->Detach();
  parts_.member.replicas()->OnLeadsAloneChanged();
}

bool Link::has_stopped_copying() const {
  if (is_refreshing_ || (settings_ && settings_->is_changing_copies())) return false;
  return std::ranges::none_of(partitions(), [this](const auto& entry) {
    return leadership_.paused().Has(entry.second->copy.target.topic) &&
           (entry.second->is_appending || entry.second->is_searching);
  });
}

void Link::ResumeCopying() {
  const ChosenCopies paused = leadership_.EndPause();
  ForgetPromoted();
  if (leadership_.is_ending()) return;
  parts_.member.replicas()->OnLeadsAloneChanged();
  for (const auto& [name, partition] : partitions())
    if (paused.Has(partition->copy.target.topic) && !partition->copy.needs_help())
      partition->SearchAgain(absl::OkStatus());
  WantRefresh();
}

void Link::GiveCopiesAway(const ChosenCopies& copies) {
  leadership_.GiveAway(copies);
  wake_.Interrupt();
}

}  // namespace slipstream
