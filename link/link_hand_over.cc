// What a Link does for a cut-over, and about topics that are promoted.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "link/link.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kGroupsPatience{60}, kRefreshPatience{60};

}  // namespace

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

MirroredTopics Link::WithoutHeld(MirroredTopics topics) const {
  std::erase_if(topics, [this](const auto& topic) {
    const std::string& copy = topic.second;
    const bool may_be_promoted =
        !notes_->knows_notes() && !IsLinked(copy) && parts_.member.image().FindTopic(copy) != nullptr;
    return IsHeld(copy) || may_be_promoted;
  });
  return topics;
}

void Link::ForgetPromoted() {
  std::erase_if(partitions_, [this](const auto& entry) {
    LinkedPartition& partition = *entry.second;
    if (!parts_.linked.IsPromoted(partition.copy.target.topic)) return false;
    Detach(partition);
    if (partition.is_appending || partition.is_searching) return false;
    promoted_totals_.CountCopied(partition.copy);
    return true;
  });
  std::vector<std::string> deleted;
  for (const auto& [name, topic] : parts_.linked.promoted())
    if (!IsLinked(name) && parts_.member.image().FindTopic(topic.topic_id) == nullptr) deleted.push_back(name);
  parts_.linked.ForgetPromoted(deleted).IgnoreError();  // the next refresh tries again
}

std::vector<TopicPartition> Link::PartitionsOf(const ChosenCopies& copies) const {
  std::vector<TopicPartition> names;
  for (const auto& [name, partition] : partitions_)
    if (IsLinked(*partition) && copies.Has(partition->copy.target.topic)) names.push_back(name);
  return names;
}

// Calls of the source's client must not overlap, so Run makes this one as long as it copies other topics.
asio::awaitable<absl::Status> Link::RefreshSource() {
  if (is_ending()) co_return co_await source_.Refresh();
  const uint64_t wanted = refreshes_ + (is_refreshing_ ? 2 : 1);
  const auto end = std::chrono::steady_clock::now() + kRefreshPatience;
  InterruptibleSleep pause(parts_.io.get_executor());
  OnMetadataNeeded();
  while (refreshes_ < wanted) {
    if (stopping_) co_return absl::CancelledError("the link was stopped");
    if (std::chrono::steady_clock::now() >= end)
      co_return absl::DeadlineExceededError(absl::StrCat("no metadata after ", kRefreshPatience.count(), " s"));
    co_await pause.For(std::chrono::milliseconds(10));
  }
  co_return source_refreshed_;
}

asio::awaitable<absl::Status> Link::AskForEnds(const ChosenCopies& copies) {
  const PartitionReader::Offsets ends = co_await source_partitions_.EndsOf(PartitionsOf(copies));
  absl::Status result;
  for (const auto& [name, end] : ends) {
    result.Update(end.status());
    if (end.ok() && partitions_.contains(name)) partitions_.at(name)->NoteSourceEnd(*end);
  }
  co_return result;
}

asio::awaitable<absl::StatusOr<bool>> Link::HasEverything(const ChosenCopies& copies, bool producers_have_stopped) {
  const std::vector<TopicPartition> names = PartitionsOf(copies);
  for (const TopicPartition& name : names) {
    absl::StatusOr<Offset> end = Offset{0};
    if (producers_have_stopped)
      end = co_await source_partitions_.ReplicatedEndOf(name);
    else
      end = co_await source_partitions_.EndOf(name);
    if (!end.ok()) co_return end.status();
    if (!partitions_.contains(name)) continue;
    LinkedPartition& partition = *partitions_.at(name);
    partition.NoteSourceEnd(*end);
    // The caller reports those that need help.
    const bool is_compared = !partition.last_batch || partition.copy.needs_help();
    if (partition.copy.copied_to < *end || !is_compared) co_return false;
  }
  co_return true;
}

asio::awaitable<absl::Status> Link::CopyGroups(std::set<std::string> ignored) {
  if (!groups_ || config_.groups.size() == 0) co_return absl::OkStatus();
  const uint64_t wanted = groups_->passes_begun() + 1;
  const auto end = std::chrono::steady_clock::now() + kGroupsPatience;
  InterruptibleSleep pause(parts_.io.get_executor());
  groups_->BeginPassSoon();
  while (!stopping_ && groups_->passes_done() < wanted && std::chrono::steady_clock::now() < end)
    co_await pause.For(std::chrono::milliseconds(10));
  if (groups_->passes_done() < wanted)
    co_return absl::DeadlineExceededError(absl::StrCat("after ", kGroupsPatience.count(),
                                                       " s the offsets of consumer groups are not copied: stderr of ",
                                                       "the link says why; try again then"));
  for (const auto& [name, group] : groups_->groups())
    if (group.state == GroupState::kFailed && !ignored.contains(name))
      co_return absl::FailedPreconditionError(
          absl::StrCat("the offsets of group ", name, " are not all copied: ", group.reason,
                       "; solve that, or start the link with another --group to leave this one out"));
  co_return absl::OkStatus();
}

void Link::PauseCopying(ChosenCopies copies) {
  paused_ = std::move(copies);
  for (const auto& [name, partition] : partitions_)
    if (paused_.Has(partition->copy.target.topic)) Detach(*partition);
  parts_.member.replicas()->OnLeadsAloneChanged();
}

bool Link::has_stopped_copying() const {
  if (is_refreshing_ || (settings_ && settings_->is_changing_copies())) return false;
  return std::ranges::none_of(partitions_, [this](const auto& entry) {
    return paused_.Has(entry.second->copy.target.topic) && (entry.second->is_appending || entry.second->is_searching);
  });
}

void Link::ResumeCopying() {
  const ChosenCopies paused = std::exchange(paused_, {});
  ForgetPromoted();
  if (is_ending()) return;
  parts_.member.replicas()->OnLeadsAloneChanged();
  for (const auto& [name, partition] : partitions_)
    if (paused.Has(partition->copy.target.topic) && !partition->copy.needs_help())
      SearchAgain(*partition, absl::OkStatus());
  OnMetadataNeeded();
}

void Link::GiveCopiesAway(const ChosenCopies& copies) {
  given_away_.all = given_away_.all || copies.all;
  given_away_.names.insert(copies.names.begin(), copies.names.end());
  wake_.Interrupt();
}

}  // namespace slipstream
