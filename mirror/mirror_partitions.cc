// The part of Mirror that decides which partitions are copied, and which reader fetches each.
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <set>
#include <utility>

#include "log/status.h"
#include "mirror/mirror.h"

namespace slipstream {
namespace {

// The status still shows why they are not copied any more.
constexpr std::chrono::hours kDeletedTopicsKept{1};

// Reads MirrorConfig::selection of another mirror. `text`: not empty.
absl::StatusOr<MirrorConfig> ParseSelection(const std::string& text) {
  MirrorConfig config;
  const std::pair<std::string, std::string> lines = absl::StrSplit(text, absl::MaxSplits('\n', 1));
  for (const auto& [text_of_one, patterns] :
       {std::pair(lines.first, &config.topics), std::pair(lines.second, &config.exclude)}) {
    if (text_of_one.empty()) continue;
    SLIP_ASSIGN_OR_RETURN(*patterns, TopicPatterns::Parse({text_of_one}));
  }
  return config;
}

}  // namespace

void Mirror::RemoveCircles(MirroredTopics& topics) {
  if (!config_.topic_prefix.empty()) topics = WithoutCircles(std::move(topics));
}

MirroredTopics Mirror::WithoutCircles(MirroredTopics topics) const {
  std::erase_if(topics, [this](const auto& topic) { return origins_.CircleOf(topic.first) != Circle::kNone; });
  return topics;
}

void Mirror::AddPartitions(const MirroredTopics& topics) {
  const size_t before = partitions_.size();
  awaits_creation_ = false;
  for (const auto& [from, to] : topics) {
    const TopicMetadata& topic = source_.metadata().topics.at(from);
    for (const auto& [index, leader] : topic.partitions) AddPartition({from, index}, {to, index}, topic.topic_id);
  }
  if (!membership_) return;
  if (partitions_.size() == before) return membership_->LookAtOthers();
  membership_->ShareAgain();
}

void Mirror::AddPartition(const TopicPartition& source, const TopicPartition& target, const Uuid& topic_id) {
  std::unique_ptr<MirroredPartition>& partition = partitions_[source];
  if (partition == nullptr) {
    partition = std::make_unique<MirroredPartition>(source, target);
    partition->source_topic_id = topic_id;
    if (membership_) partition->BecomeElsewhere();
  }
  if (partition->state() == MirrorState::kElsewhere) {
    partition->source_topic_id = topic_id;
    return;
  }
  if (StopCircle(*partition)) return;
  const bool is_copied_again =
      std::exchange(partition->was_in_circle, false) || partition->state() == MirrorState::kLeftOut;
  if (AreDifferentTopics(partition->source_topic_id, topic_id) && !partition->needs_help()) {
    partition->source_topic_id = topic_id;
    partition->question = OpenQuestion::kNewTopic;
    LookForPosition(*partition, absl::OkStatus());
  } else if (const std::optional<Uuid> there = TopicIdAtTarget(*partition); !there) {
    partition->source_topic_id = topic_id;  // there is no copy of an older one
    MarkMissingAtTarget(*partition);
  } else if (partition->target_topic_id != there) {
    partition->source_topic_id = topic_id;
    LookForPosition(*partition, absl::OkStatus());
  } else if (is_copied_again) {
    LookForPosition(*partition, absl::OkStatus());
  } else if (partition->state() == MirrorState::kFailed &&
             std::chrono::system_clock::now() - partition->since() > config_.failed_partition_backoff) {
    LookForPosition(*partition, partition->reason());
  }
}

std::optional<Uuid> Mirror::TopicIdAtTarget(const MirroredPartition& partition) const {
  if (!target_.metadata().LeaderOf(partition.target)) return std::nullopt;
  return target_.metadata().topics.at(partition.target.topic).topic_id;
}

void Mirror::MarkMissingAtTarget(MirroredPartition& partition) {
  if (partition.state() == MirrorState::kPaused) return;
  Detach(partition);
  partition.target_topic_id = std::nullopt;  // also if the same topic is seen again, the position is looked for
  const absl::Status refusal = topics_.RefusalOf(partition.target.topic);  // it is reported already
  if (!refusal.ok()) return partition.BecomeTroubled(MirrorState::kFailed, refusal);
  const TopicEvidence evidence = EvidenceOf(partition.source.topic, partition.target.topic);
  if (!evidence.has_unknown && !evidence.MayChangeTopic())
    return partition.BecomeTroubled(
        MirrorState::kFailed,
        absl::FailedPreconditionError(absl::StrCat("topic ", partition.target.topic,
                                                   " of the target gets no more partitions, because others of it are ",
                                                   "not known to be copies of the source's")));
  partition.BecomeFindingPosition(absl::UnavailableError(
      "the target does not show the partition: it is still being created, or the mirror may not DESCRIBE its topic"));
  awaits_creation_ = true;
}

void Mirror::DetachDeletedCopies() {
  std::set<std::string> deleted;
  for (const auto& [name, partition] : partitions_) {
    const auto there = target_.metadata().topics.find(partition->target.topic);
    // A broker that is behind may lack only some partitions of a topic. That is no new topic.
    const bool is_same =
        there != target_.metadata().topics.end() && partition->target_topic_id == there->second.topic_id;
    if (partition->target_topic_id && !is_same) deleted.insert(partition->target.topic);
  }
  for (const std::string& topic : deleted) ForgetCopy(topic);
  for (const auto& [name, partition] : partitions_) {
    if (partition->sender == nullptr || partition->target_topic_id == TopicIdAtTarget(*partition)) continue;
    Detach(*partition);
    partition->target_topic_id = std::nullopt;
    if (partition->state() == MirrorState::kRunning)
      partition->BecomeFindingPosition(
          absl::NotFoundError(absl::StrCat("topic ", partition->target.topic, " was deleted at the target")));
  }
}

void Mirror::LeaveOutOthers(const MirroredTopics& topics) {
  std::set<std::string> left_out;
  for (const auto& [name, partition] : partitions_) {
    if (topics.contains(name.topic) || !partition->is_copied_here()) continue;
    const bool is_there = source_.metadata().topics.contains(name.topic);
    Detach(*partition);
    partition->offsets = {};
    partition->BecomeLeftOut(absl::NotFoundError(absl::StrCat(
        "topic ", name.topic,
        is_there ? " is not selected any more" : " was deleted at the source, or the mirror may not DESCRIBE it now")));
    if (left_out.insert(name.topic).second)
      notice_({.text = absl::StrCat(partition->reason().message(), "; the target keeps its copy")});
  }
}

void Mirror::ForgetDeleted() {
  const auto oldest = std::chrono::system_clock::now() - kDeletedTopicsKept;
  std::erase_if(partitions_, [&](const auto& entry) {
    const auto& [name, partition] = entry;
    const bool is_deleted = !partition->is_copied_here() && partition->since() < oldest &&
                            !source_.metadata().topics.contains(name.topic) && partition->running_searches == 0;
    if (!is_deleted) return false;
    searches_.Remove(*partition);
    forgotten_.CountCopied(*partition);
    return true;
  });
}

std::vector<TopicPartition> Mirror::PartitionsOf(const std::string& selection) const {
  std::vector<TopicPartition> all;
  absl::StatusOr<MirroredTopics> topics = absl::NotFoundError("an earlier release does not say what it selects");
  if (!selection.empty()) {
    auto known = others_selections_.find(selection);
    if (known == others_selections_.end())
      known = others_selections_.emplace(selection, ParseSelection(selection)).first;
    topics = known->second.ok() ? SelectTopics(source_.metadata(), *known->second) : known->second.status();
  }
  if (!topics.ok()) {
    for (const auto& [name, partition] : partitions_) all.push_back(name);
    return all;
  }
  for (const auto& [topic, copy] : *topics)
    for (const auto& [index, leader] : source_.metadata().topics.at(topic).partitions) all.emplace_back(topic, index);
  return all;
}

void Mirror::OnAssigned(std::vector<TopicPartition> partitions) {
  const absl::flat_hash_set<TopicPartition> own_share(partitions.begin(), partitions.end());
  is_ending_copies_ = ending_;
  for (const auto& [name, partition] : partitions_) {
    const bool is_ours = own_share.contains(name);
    if (is_ours && partition->state() == MirrorState::kElsewhere) {
      partition->note = std::nullopt;  // another mirror has copied since
      notes_are_read_ = false;
      LookForPosition(*partition, absl::OkStatus());
    } else if (!is_ours && partition->state() != MirrorState::kElsewhere) {
      Detach(*partition);
      partition->offsets = {};  // the other mirror may copy it from the beginning
      partition->note = std::nullopt;
      partition->BecomeElsewhere();
    }
  }
}

void Mirror::UseLeaders() {
  AssignReaders();
  sender_.UpdateMetadata(target_.metadata());
}

void Mirror::AssignReaders() {
  if (is_ending_copies_) return;
  for (const auto& [name, partition] : partitions_)
    if (partition->MayBeFetched() && !IsStuck(*partition)) readers_.Assign(*partition);
}

bool Mirror::StopCircle(MirroredPartition& partition) {
  const Circle circle = origins_.CircleOf(partition.source.topic);
  if (circle == Circle::kNone || (partition.needs_help() && !partition.was_in_circle)) return false;
  partition.was_in_circle = true;
  if (circle == Circle::kClosed) {
    StopPartition(
        partition, MirrorState::kDiverged,
        absl::FailedPreconditionError(
            "its records come from the target through other mirrors, and would go round in a circle; leave the "
            "topic out of one mirror, or stop the others: about two minutes later this one goes on"));
  } else {
    Detach(partition);
    partition.BecomeFindingPosition(absl::UnavailableError(
        "another mirror has copied the topic from the target; copying begins in about two minutes if it has stopped"));
    if (std::exchange(reported_wait_, true)) return true;
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(partition.source.topic, ": ", partition.reason().message())});
  }
  return true;
}

void Mirror::StopPartition(MirroredPartition& partition, MirrorState state, absl::Status why) {
  Detach(partition);
  partition.BecomeTroubled(state, why);
  if (partition.reported_trouble == why) return;
  notice_({.kind = state == MirrorState::kGap ? NoticeKind::kGap : NoticeKind::kPartition,
           .severity = NoticeSeverity::kError,
           .text = absl::StrCat(
               partition.source.ToString(), " is not mirrored any more: ", why.message(),
               state == MirrorState::kGap ? "; with --on-gap continue the records after them are copied" : ""),
           .partitions = {partition.source}});
  partition.reported_trouble = std::move(why);
}

// Ends fetching and sending. Batches in flight may still reach the target.
void Mirror::Detach(MirroredPartition& partition) {
  partition.found = std::nullopt;
  partition.awaited_epoch = LeaderEpoch{-1};
  // The note of its jump may not be stored. The next mirror would not find what is written with this epoch.
  partition.has_unstored_note = std::exchange(partition.awaits_note, false) || partition.has_unstored_note;
  if (partition.reader != nullptr) partition.reader->Withdraw(partition);
  if (partition.sender != nullptr) {
    partition.note = partition.NoteNow();
    sender_.Remove(*std::exchange(partition.sender, nullptr));
    partition.in_doubt = std::exchange(partition.unconfirmed, {});
  }
  unconfirmed_bytes_ -= static_cast<int64_t>(partition.unconfirmed_bytes);
  partition.waiting.clear();
  partition.unconfirmed_bytes = 0;
  partition.ForgetSourceEnd();
  in_memory_->released.NotifyAll();
}

absl::StatusOr<size_t> Mirror::SetPaused(const TopicPatterns& topics, bool paused) {
  std::vector<MirroredPartition*> chosen;
  for (const auto& [name, partition] : partitions_) {
    const absl::StatusOr<bool> matches = topics.Matches(name.topic);
    if (!matches.ok()) return matches.status();
    if (stopping_ || !*matches) continue;
    partition->is_to_pause = paused;
    if (partition->is_copied_here()) chosen.push_back(partition.get());
  }
  for (MirroredPartition* const partition : chosen) {
    if (!paused) {
      Resume(*partition);
    } else if (!partition->needs_help()) {
      if (partition->reader != nullptr) partition->reader->Withdraw(*partition);
      partition->ForgetSourceEnd();
      partition->BecomePaused();
    }
  }
  if (!paused && !chosen.empty()) AssignReaders();
  return chosen.size();
}

void Mirror::Resume(MirroredPartition& partition) {
  if (partition.state() != MirrorState::kPaused && !partition.needs_help()) return;
  partition.ForgetSourceEnd();
  if (partition.sender != nullptr) return partition.BecomeRunning();
  partition.BecomeFindingPosition();
  LookForPosition(partition, absl::OkStatus());
}

}  // namespace slipstream
