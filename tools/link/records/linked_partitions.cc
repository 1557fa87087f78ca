#include "tools/link/records/linked_partitions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "tools/mirror/advice.h"

namespace slipstream {
namespace {

// A committed offset is the same in both clusters.
void TranslateOneToOne(CopiedOffsets& offsets) {
  offsets.Begin(Offset{0}, Offset{0});
  offsets.Add({Offset{0}, Offset{0}, std::numeric_limits<int64_t>::max()});
}

}  // namespace

LinkedPartitions::LinkedPartitions(const CopyLeadership& leadership, LinkTarget& target, bool failback,
                                   const std::function<void(const FollowNotice&)>& notice,
                                   std::function<void()> on_given_back)
    : leadership_(leadership),
      target_(target),
      failback_(failback),
      notice_(notice),
      on_given_back_(std::move(on_given_back)) {}

LinkedPartition& LinkedPartitions::FindOrAdd(const TopicPartition& source, const std::string& target_topic) {
  std::unique_ptr<LinkedPartition>& partition = partitions_[source];
  if (partition != nullptr) return *partition;
  partition = std::make_unique<LinkedPartition>(source, TopicPartition{target_topic, source.partition});
  if (!target_topic.empty()) TranslateOneToOne(partition->copy.offsets);
  return *partition;
}

bool LinkedPartitions::HasChanged(const std::string& topic) const {
  for (auto each = partitions_.lower_bound({topic, 0}); each != partitions_.end() && each->first.topic == topic; ++each)
    if (each->second->has_changed) return true;
  return false;
}

MirrorTotals LinkedPartitions::Totals() const {
  MirrorTotals totals = promoted_totals_;
  for (const auto& [name, partition] : partitions_) totals.Count(partition->copy);
  return totals;
}

LinkedTopics::Troubles LinkedPartitions::FindTroubles(const LinkedTopics& linked) const {
  LinkedTopics::Troubles troubles;
  for (const auto& [copy, link] : linked.topics()) {
    const std::string& noted = linked.Of(copy).trouble;
    auto each = partitions_.lower_bound({link.source_topic, 0});
    bool has_any = false, all_run = true;
    for (; each != partitions_.end() && each->first.topic == link.source_topic; ++each) {
      const LinkedPartition& partition = *each->second;
      if (partition.copy.target.topic != copy) continue;
      has_any = true;
      // Until its last batch is compared, a running partition may still diverge.
      all_run = all_run && partition.copy.state() == MirrorState::kRunning && !partition.last_batch;
      if (partition.copy.needs_help() && !troubles.contains(copy))
        troubles[copy] = absl::StrCat(each->first.ToString(), ": ", partition.ReasonWithoutAdvice());
    }
    if (!noted.empty() && !(has_any && all_run)) troubles[copy] = noted;
  }
  return troubles;
}

void LinkedPartitions::Stop(LinkedPartition& partition, MirrorState state, absl::Status why) {
  partition.Detach();
  if (const HostedPartition* const hosted = leadership_.Led(partition.copy.target))
    partition.copy.target_topic_id = hosted->log.topic_id();
  partition.copy.BecomeTroubled(state, why);
  partition.copy.ForgetSourceEnd();
  if (partition.copy.IsNewsToUser(why))
    notice_({.kind = state == MirrorState::kGap ? NoticeKind::kGap : NoticeKind::kPartition,
             .severity = NoticeSeverity::kError,
             .text = absl::StrCat(partition.copy.source.ToString(), " is not mirrored any more: ", why.message()),
             .partitions = {partition.copy.source}});
  if (!failback_ || state != MirrorState::kDiverged || !leadership_.IsCopying(partition.copy.target.topic)) return;
  const std::string& topic = partition.copy.target.topic;
  std::vector<LinkedPartition*> others;
  const std::string& from = partition.copy.source.topic;
  for (auto each = partitions_.lower_bound({from, 0}); each != partitions_.end() && each->first.topic == from; ++each)
    if (each->second->copy.target.topic == topic && each->second.get() != &partition)
      others.push_back(each->second.get());
  if (partition.has_changed || std::ranges::any_of(others, &LinkedPartition::has_changed)) return;
  for (LinkedPartition* const other : others) {
    other->Detach();
    if (!other->copy.needs_help())
      other->copy.BecomeTroubled(state, absl::FailedPreconditionError(absl::StrCat("the target has other records in ",
                                                                                   partition.copy.target.ToString())));
  }
  GiveBack(topic);
}

void LinkedPartitions::GiveBack(const std::string& target_topic) {
  if (const absl::Status given_back = target_.placement().GiveBack(target_topic); !given_back.ok()) {
    notice_({.severity = NoticeSeverity::kError, .text = std::string(given_back.message())});
    return;
  }
  notice_({.text = absl::StrCat("topic ", target_topic, " is handed back unchanged to the target's own brokers")});
  on_given_back_();
}

absl::Status LinkedPartitions::AdviseNewCopy(const std::string& target_topic, const absl::Status& why) const {
  return WithAdvice(why, HowToLinkAgain(target_topic, target_.metadata()));
}

void LinkedPartitions::ForgetPromoted(const LinkedTopics& linked) {
  std::erase_if(partitions_, [&](const auto& entry) {
    LinkedPartition& partition = *entry.second;
    if (!linked.IsPromoted(partition.copy.target.topic)) return false;
    partition.Detach();
    if (partition.is_appending || partition.is_searching) return false;
    promoted_totals_.CountCopied(partition.copy);
    return true;
  });
}

}  // namespace slipstream
