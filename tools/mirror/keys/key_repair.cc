#include "tools/mirror/keys/key_repair.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/reading/same_topic.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/base/wording.h"
#include "tools/mirror/keys/tombstone_writer.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookForRepairs{100}, kLookAtHeld{10};
constexpr std::chrono::milliseconds kRepairAgain{2'000};
constexpr std::chrono::microseconds kPausePerChosen{20};  // after a look that has visited them all

absl::Status AsRefusedRepair(const TopicPartition& name, const absl::Status& why) {
  return Restate(why, absl::StatusCode::kFailedPrecondition,
                 absl::StrCat(name.ToString(), ": its keys are not repaired: ", why.message()));
}

absl::Status CheckNoneStays(int64_t unproven_keys) {
  if (unproven_keys == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the source began as a copy of this topic without its older records, so the target keeps ",
                   Counted(unproven_keys, "key", "keys"), " that the source may never have had"));
}

absl::Status CheckNoneIsOfOthers(int64_t older_keys, const std::string& topic) {
  if (older_keys == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the target has ", Counted(older_keys, "key", "keys"),
      " that the source lacks, and that this mirror may not have written; remove them with --repair-keys ", topic));
}

class StaleKeyList final : public StaleKeys::Sink {
 public:
  StaleKeyList(const TopicPartition& source, const StaleKeySink& sink) : source_(source), sink_(sink) {}
  void OnStaleKey(const Record& last) override { sink_(source_, last); }
  asio::awaitable<absl::Status> AfterBatch() override { co_return absl::OkStatus(); }

 private:
  const TopicPartition& source_;
  const StaleKeySink& sink_;
};

}  // namespace

// Writes a tombstone for each key that it gets, while the partition is held.
class KeyRepair::Removal final : public StaleKeys::Sink {
 public:
  Removal(KeyRepair& repair, const MirroredPartition& partition)
      : repair_(repair),
        name_(partition.source),
        target_(partition.target),
        writer_(repair.tasks_.io(), repair.config_, repair.clusters_, repair.keys_.target(), target_,
                HeaderFor(partition), partition.target_end) {}

  void OnStaleKey(const Record& last) override { writer_.Add(*last.key); }
  asio::awaitable<absl::Status> AfterBatch() override {
    if (writer_.has_full_batch()) co_return co_await Flush();
    co_return repair_.CheckHeld(name_);
  }

  asio::awaitable<absl::Status> Flush() {
    if (!writer_.has_keys()) co_return repair_.CheckHeld(name_);
    if (!writer_.has_begun()) SLIP_CO_RETURN_IF_ERROR(co_await Begin());
    const std::function<absl::Status()> check = [this] { return repair_.CheckHeld(name_); };
    SLIP_CO_RETURN_IF_ERROR(co_await writer_.Flush(check));
    co_return check();
  }
  Offset end() const { return writer_.end(); }

 private:
  std::string HeaderFor(const MirroredPartition& partition) const {
    const MirrorClusters& clusters = repair_.clusters_;
    return PrintRepairHeader(
        RepairedCopyId(clusters.source().cluster_id, clusters.target().cluster_id, partition.source_topic_id),
        {{partition.copied_to, partition.target_end}, partition.copied_epoch});
  }

  asio::awaitable<absl::Status> Begin() {
    SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await repair_.keys_.target().ReplicatedEndOf(target_));
    if (end != writer_.end())
      co_return absl::UnavailableError(
          "the target received new records during the repair; does another mirror copy this topic?");
    SLIP_CO_RETURN_IF_ERROR(repair_.CheckHeld(name_));
    MirroredPartition& partition = *repair_.partitions_.at(name_);
    CopyControl& control = repair_.control_;
    SLIP_CO_ASSIGN_OR_RETURN(const ProducerStamp producer, control.ReserveEpoch(partition));
    const std::function<bool()> is_noted = [&] { return control.IsEpochReserved(partition); };
    SLIP_CO_RETURN_IF_ERROR(co_await repair_.WaitWhileHeld(name_, is_noted));
    if (control.checkpoints().FindStored(partition) == nullptr)
      co_return absl::FailedPreconditionError(
          "the target refuses the mirror's checkpoints; allow the mirror's user to READ the topic, and groups that "
          "begin with slipstream-mirror-");
    writer_.Begin(producer);
    co_return absl::OkStatus();
  }

  KeyRepair& repair_;
  const TopicPartition name_, target_;
  TombstoneWriter writer_;
};

KeyRepair::KeyRepair(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
                     const MirroredPartitions& partitions, CopyControl& control, CopyDirections& directions,
                     const MirrorNotices& notice)
    : tasks_(owner),
      config_(config),
      clusters_(clusters),
      partitions_(partitions),
      control_(control),
      directions_(directions),
      notice_(notice),
      keys_(tasks_, config, clusters),
      pause_(tasks_) {}

bool KeyRepair::IsDue(const MirroredPartition& partition) const {
  const TopicPartition& name = partition.source;
  if (!partition.is_copied_here() || refused_.contains(name)) return false;
  if (IsAsked(name.topic) && !repaired_.contains(name)) return true;
  return control_.tombstones().IsInDoubt(name) && !config_.AcceptsKeys(name.topic);
}

void KeyRepair::ListChosen() {
  chosen_.clear();
  for (const TopicPartition& name : control_.tombstones().ListInDoubt())
    if (!refused_.contains(name) && !config_.AcceptsKeys(name.topic)) chosen_.insert(name);
  if (config_.repaired_keys.size() == 0) return;

  const std::string* topic = nullptr;
  bool matches = false;
  for (const auto& [name, partition] : partitions_) {
    if (topic == nullptr || *topic != name.topic) matches = IsAsked(name.topic);
    topic = &name.topic;
    if (matches && !repaired_.contains(name) && !refused_.contains(name)) chosen_.insert(name);
  }
}

MirroredPartition* KeyRepair::FindCopiedHere(const TopicPartition& name) const {
  const auto found = partitions_.find(name);
  return found != partitions_.end() && found->second->is_copied_here() ? found->second.get() : nullptr;
}

MirroredPartition* KeyRepair::Next(const HasSettings& has_settings) {
  auto each = chosen_.upper_bound(last_tried_);
  for (size_t seen = 0; seen < chosen_.size(); ++seen, ++each) {
    if (each == chosen_.end()) each = chosen_.begin();
    MirroredPartition* const partition = FindCopiedHere(*each);
    if (partition == nullptr) continue;
    if (partition->needs_help() && waits_.try_emplace(*each, partition->reason()).second)
      Report(*each, NoticeSeverity::kWarning, "its keys are not repaired while it is not mirrored");
    // Holes that the mirror has yet to pass would put the keys in doubt again.
    if (partition->caught_up() && partition->knows_lag() && !control_.pump().is_drained() &&
        has_settings(partition->target.topic))
      return partition;
  }
  return nullptr;
}

asio::awaitable<void> KeyRepair::Run(HasSettings has_settings) {
  std::chrono::steady_clock::time_point list_at;
  size_t listed_among = 0;
  while (!tasks_.cancelled()) {
    if (const auto now = std::chrono::steady_clock::now(); now >= list_at || partitions_.size() != listed_among) {
      ListChosen();
      list_at = now + kRepairAgain;
      listed_among = partitions_.size();
    }
    const MirroredPartition* const next = Next(has_settings);
    if (next == nullptr) {
      const auto is_here = [this](const TopicPartition& each) { return FindCopiedHere(each) != nullptr; };
      const bool has_work = partitions_.empty() || std::ranges::any_of(chosen_, is_here);
      const std::chrono::nanoseconds pause = has_work ? kLookForRepairs : kRepairAgain;
      co_await pause_.For(pause + std::ssize(chosen_) * kPausePerChosen);
      continue;
    }
    const TopicPartition name = last_tried_ = next->source;
    const absl::Status repaired = co_await Repair(name);
    if (tasks_.cancelled()) break;
    if (IsRetriable(repaired) || absl::IsAborted(repaired)) {
      if (!absl::IsAborted(repaired) && std::exchange(waits_[name], repaired) != repaired)
        Report(name, NoticeSeverity::kWarning, absl::StrCat("the repair will begin again: ", repaired.message()));
      co_await pause_.For(kRepairAgain);
      continue;
    }
    (repaired.ok() ? repaired_ : refused_).insert(name);
    chosen_.erase(name);
    if (repaired.ok()) continue;
    // Otherwise the mark stays, and fails the audit.
    if (IsAsked(name.topic)) refusal_.Update(AsRefusedRepair(name, repaired));
    Report(name, NoticeSeverity::kError, absl::StrCat("its keys are not repaired: ", repaired.message()));
  }
}

asio::awaitable<absl::Status> KeyRepair::Repair(TopicPartition name) {
  const TopicPartition target = partitions_.at(name)->target;
  SLIP_CO_RETURN_IF_ERROR(co_await keys_.CheckTopics(name, target));
  SLIP_CO_RETURN_IF_ERROR(co_await directions_.Prove(name.topic, target.topic));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset known_from, co_await directions_.KnownToSourceFrom(name, target));
  if (!partitions_.contains(name) || !partitions_.at(name)->caught_up() || control_.pump().is_drained())
    co_return absl::AbortedError("the partition is not being copied, or has not caught up");
  // A held partition is not forgotten. So this is valid whenever CheckHeld has succeeded.
  MirroredPartition& partition = *partitions_.at(name);
  const Timestamp whole_at = partition.has_everything() ? SystemClock().WallTime() : Timestamp{};
  control_.Hold(partition);
  const std::function<bool()> is_confirmed = [&] { return partition.unconfirmed_bytes == 0; };
  absl::Status result = co_await WaitWhileHeld(name, is_confirmed);
  std::optional<Offset> end;
  int64_t removed = 0;
  if (result.ok()) {
    const MirrorCheckpoint* const checkpoint = control_.checkpoints().Find(partition);
    const Offset own_from = checkpoint == nullptr ? partition.target_end : checkpoint->own_from;
    const bool keeps_others = !IsAsked(name.topic) && own_from > known_from;
    const StaleKeys::Copy copy{name, target, partition.copied_to, partition.target_end,
                               keeps_others ? own_from : known_from};
    if (!waits_.contains(name)) Report(name, NoticeSeverity::kInfo, "copying pauses while its keys are compared");
    Removal removal(*this, partition);
    const absl::StatusOr<int64_t> unproven = co_await keys_.Find(copy, removal);
    result = unproven.status();
    if (result.ok()) result = co_await removal.Flush();
    if (result.ok()) end = removal.end();
    if (result.ok()) result = keeps_others ? CheckNoneIsOfOthers(*unproven, name.topic) : CheckNoneStays(*unproven);
    removed = removal.end() - copy.target_end;
  }
  if (tasks_.cancelled()) co_return absl::AbortedError("stopped");
  if (!CheckHeld(name).ok()) result = CheckHeld(name);  // which may be why a request has failed
  if (partitions_.contains(name)) control_.Release(*partitions_.at(name), end);
  const std::string keys = Counted(removed, "key", "keys");
  if (result.ok()) {
    control_.tombstones().OnRepaired(name, whole_at);
    Report(name, NoticeSeverity::kInfo, absl::StrCat("repaired: removed ", keys, " that the source has deleted"));
  } else if (removed > 0) {
    Report(name, NoticeSeverity::kInfo, absl::StrCat("the repair has removed ", keys, " so far"));
  }
  co_return result;
}

absl::Status KeyRepair::CheckHeld(const TopicPartition& name) const {
  const auto found = partitions_.find(name);
  const auto topic = clusters_.source().topics.find(name.topic);
  // The readers follow the metadata at once, and the partition only after a whole refresh.
  const bool is_held = !tasks_.cancelled() && found != partitions_.end() && control_.IsHeld(*found->second) &&
                       topic != clusters_.source().topics.end() &&
                       topic->second.topic_id == found->second->source_topic_id &&
                       clusters_.TopicIdAtTarget(found->second->target) == found->second->target_topic_id;
  return is_held ? absl::OkStatus() : absl::AbortedError("the repair was interrupted");
}

asio::awaitable<absl::Status> KeyRepair::WaitWhileHeld(TopicPartition name, std::function<bool()> is_over) {
  while (CheckHeld(name).ok() && !is_over()) co_await pause_.For(kLookAtHeld);
  co_return CheckHeld(name);
}

asio::awaitable<absl::Status> KeyRepair::List(TopicPartition source, TopicPartition target, const StaleKeySink& sink) {
  absl::Status result = co_await control_.checkpoints().ReadIfDue();
  const MirrorCheckpoint* const checkpoint = control_.checkpoints().store().Find(target);
  if (result.ok()) result = co_await keys_.CheckTopics(source, target);
  if (!result.ok()) co_return AsRefusedRepair(source, result);
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await keys_.target().EndOf(target));
  if (end == Offset{0}) co_return absl::OkStatus();
  // With swapped clusters the list would have all the keys that the real copy lacks.
  if (checkpoint == nullptr ||
      AreDifferentTopics(checkpoint->target_topic_id, clusters_.TopicIdAtTarget(target).value_or(Uuid{})) ||
      AreDifferentTopics(checkpoint->source_topic_id, clusters_.source().topics.at(source.topic).topic_id))
    co_return AsRefusedRepair(source, absl::FailedPreconditionError(
                                          "no checkpoint shows that the target has a copy of this topic; check that "
                                          "the clusters are not swapped, and first mirror it without --repair-keys"));
  StaleKeys::Copy copy{source, target, checkpoint->next.source, end, Offset{0}};
  directions_.ChangeNothing();
  result = co_await directions_.Prove(source.topic, target.topic);
  if (!result.ok()) co_return AsRefusedRepair(source, result);
  SLIP_CO_ASSIGN_OR_RETURN(copy.known_from, co_await directions_.KnownToSourceFrom(source, target));
  StaleKeyList list(source, sink);
  const absl::StatusOr<int64_t> unproven = co_await keys_.Find(copy, list);
  result = unproven.ok() ? CheckNoneStays(*unproven) : unproven.status();
  co_return result.ok() ? result : AsRefusedRepair(source, result);
}

void KeyRepair::Report(const TopicPartition& name, NoticeSeverity severity, absl::string_view what) {
  notice_({.kind = NoticeKind::kPartition,
           .severity = severity,
           .text = absl::StrCat(name.ToString(), ": ", what),
           .partitions = {name}});
}

}  // namespace slipstream
