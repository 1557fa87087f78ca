#include "mirror/topics/topic_preparer.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "mirror/advice.h"

namespace slipstream {

TopicPreparer::TopicPreparer(TaskGroup& owner, const MirrorConfig& config, MirrorClusters& clusters,
                             TopicOrigins& origins, const MirroredPartitions& partitions, CopyControl& control,
                             const MirrorNotices& notice)
    : tasks_(owner),
      config_(config),
      clusters_(clusters),
      origins_(origins),
      partitions_(partitions),
      control_(control),
      notice_(notice),
      topics_(config, clusters.source_admin(), clusters.target_admin(), notice),
      settings_(config, clusters.source_admin(), clusters.target_admin(), notice),
      acls_(clusters.source_admin(), clusters.target_admin(), notice),
      directions_(tasks_, config, clusters, partitions, control.checkpoints()),
      source_partitions_(tasks_, config.source.client, clusters.source(), "source"),
      target_partitions_(tasks_, config.target.client, clusters.target(), "target") {}

asio::awaitable<absl::Status> TopicPreparer::Create(MirroredTopics topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const bool has_created, co_await topics_.Create(topics));
  if (!has_created) co_return absl::OkStatus();
  co_return co_await clusters_.RefreshTarget();
}

absl::Status TopicPreparer::RefusalOf(const MirroredPartition& partition) const {
  SLIP_RETURN_IF_ERROR(topics_.RefusalOf(partition.target.topic));
  const TopicEvidence evidence = EvidenceOf(partition.source.topic, partition.target.topic);
  if (evidence.has_unknown || evidence.MayChangeTopic()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("topic ", partition.target.topic,
                                                    " of the target gets no more partitions, because others of it are ",
                                                    "not known to be copies of the source's"));
}

TopicEvidence TopicPreparer::EvidenceOf(const std::string& from, const std::string& to) const {
  const bool is_created = topics_.HasCreated(to);
  TopicEvidence evidence{.is_known_copy = is_created || origins_.IsNotedCopy(to)};
  const auto there = clusters_.target().topics.find(to);
  if (there == clusters_.target().topics.end()) return evidence;
  const auto listed = clusters_.source().topics.find(from);
  auto next = partitions_.end();
  for (const auto& [index, leader] : there->second.partitions) {
    const bool is_next = next != partitions_.end() && next->first.partition == index && next->first.topic == from;
    const auto partition = is_next ? next : partitions_.find({from, index});
    if (partition == partitions_.end()) {
      const auto further = further_partitions_.find({to, index});
      evidence.Add(further != further_partitions_.end() ? further->second
                   : evidence.is_known_copy             ? CopyEvidence::kUnclear
                                                        : CopyEvidence::kUnknown);
      continue;
    }
    next = std::next(partition);
    // A partition in trouble keeps the id of the topic that it has copied.
    const bool is_replaced = partition->second->needs_help() && listed != clusters_.source().topics.end() &&
                             AreDifferentTopics(partition->second->source_topic_id, listed->second.topic_id);
    const bool has_diverged = is_replaced || partition->second->state() == MirrorState::kDiverged;
    const CopyEvidence known = EvidenceOf(*partition->second);
    evidence.Add(has_diverged                                    ? CopyEvidence::kForeign
                 : is_created && known == CopyEvidence::kUnknown ? CopyEvidence::kEmpty
                                                                 : known);
  }
  return evidence;
}

asio::awaitable<void> TopicPreparer::LookAtFurtherPartitions(const MirroredTopics& topics) {
  std::vector<TopicPartition> unknown;
  for (const auto& [from, to] : topics) {
    const auto there = clusters_.target().topics.find(to);
    if (there == clusters_.target().topics.end() || control_.IsWritable(to) || origins_.IsNotedCopy(to)) continue;
    for (const auto& [index, leader] : there->second.partitions)
      if (!partitions_.contains({from, index}) && !further_partitions_.contains({to, index}))
        unknown.emplace_back(to, index);
  }
  if (unknown.empty()) co_return;
  const PartitionReader::Offsets ends = co_await target_partitions_.EndsOf(std::move(unknown));
  for (const auto& [partition, end] : ends) {
    if (!end.ok() && IsRetriable(end.status())) continue;  // the topic waits for the next refresh
    // No copy has records where its source has no partition.
    further_partitions_[partition] = !end.ok()          ? CopyEvidence::kUnclear
                                     : *end > Offset{0} ? CopyEvidence::kForeign
                                                        : CopyEvidence::kEmpty;
  }
}

asio::awaitable<std::set<std::string>> TopicPreparer::FindPossibleOriginals(const MirroredTopics& topics) {
  MirroredTopics suspects;
  std::map<TopicPartition, Offset> positions;  // of the partitions that have not begun
  std::vector<TopicPartition> names;
  for (const auto& [from, to] : topics) {
    if (!origins_.CameFromTarget(from) || topics_.HasCreated(to)) continue;
    bool has_records = false;
    for (auto each = partitions_.lower_bound({from, 0}); each != partitions_.end() && each->first.topic == from;
         ++each) {
      has_records = has_records || each->second->records > 0 || each->second->lag() > 0;
      if (const std::optional<MirrorPosition>& found = control_.FoundPosition(*each->second)) {
        positions[each->first] = found->source_next;
        names.push_back(each->first);
      }
    }
    if (!has_records) suspects.emplace(from, to);
  }
  std::set<std::string> originals;
  if (suspects.empty()) co_return originals;
  const PartitionReader::Offsets ends = co_await source_partitions_.EndsOf(std::move(names));
  for (const auto& [partition, end] : ends)
    if (end.ok() && *end > positions.at(partition)) suspects.erase(partition.topic);
  std::vector<std::string> news;
  for (const auto& [from, to] : suspects) {
    if (const absl::Status proven = co_await directions_.Prove(from, to); proven.ok()) continue;
    originals.insert(to);
    if (config_.copy_settings && !has_settings_.contains(to)) news.push_back(to);
  }
  if (!news.empty())
    notice_({.text = absl::StrCat("the target may have the original of ", NameSomeTopics(news),
                                  ", so its settings stay until there is a record to copy, or --confirm-direction")});
  co_return originals;
}

void TopicPreparer::ForgetCopies(const std::set<std::string>& topics) {
  std::erase_if(further_partitions_, [&](const auto& entry) { return topics.contains(entry.first.topic); });
  for (const std::string& topic : topics) {
    has_settings_.erase(topic);
    control_.SetWritable(topic, false);
    topics_.Forget(topic);
    settings_.Forget(topic);
    origins_.ForgetTarget(topic);
    directions_.Forget(topic);
  }
  for (const auto& [name, partition] : partitions_) {
    if (!topics.contains(partition->target.topic)) continue;
    control_.searches().ForgetEvidence(*partition);
    // Nobody here looks for its position, which would store the new topic's id.
    if (!partition->is_copied_here()) partition->target_topic_id = std::nullopt;
  }
}

void TopicPreparer::DoubtCopy(MirroredPartition& partition) {
  topics_.Forget(partition.target.topic);  // one that this run has created counts as empty without evidence
  control_.searches().ForgetEvidence(partition);
}

asio::awaitable<absl::Status> TopicPreparer::Prepare(const MirroredTopics& topics, const Membership* membership) {
  const auto now = std::chrono::steady_clock::now();
  const bool settings_are_due = now >= settings_at_;
  if (settings_are_due) settings_at_ = now + config_.intervals.settings;
  co_await origins_.LookAtTarget();
  co_await LookAtFurtherPartitions(topics);
  const bool all_are_compared = std::ranges::none_of(partitions_, [this](const auto& entry) {
    return entry.second->state() == MirrorState::kFindingPosition &&
           EvidenceOf(*entry.second) == CopyEvidence::kUnknown;
  });
  const bool has_share = membership != nullptr && membership->has_share();
  const bool are_idle = control_.searches().all_have_ended();
  const bool all_have_begun = all_are_compared && (membership == nullptr || has_share) && are_idle;
  MirroredTopics may_write, known_copies, may_change, to_change;
  SettingSync::TargetTopics known;
  bool has_new = false;
  for (const auto& [from, to] : topics) {
    if (!clusters_.target().topics.contains(to)) continue;
    const TopicEvidence evidence = EvidenceOf(from, to);
    if (evidence.MayWriteRecords()) {
      may_write.emplace(from, to);
      directions_.Watch(from, to, topics_.HasCreated(to) || evidence.is_empty());
    }
    if (evidence.is_known_copy || evidence.MayChangeTopic()) known_copies.emplace(from, to);
    if (membership != nullptr && !evidence.is_known_copy && evidence.has_unknown) {
      LookAtOthers(from, /*also_foreign=*/false);
      origins_.LookAtTargetAgain();  // one of them may have found out meanwhile
    }
    // The records of a known copy do not wait for this, so this mirror's own searches go first.
    if (has_share && evidence.is_known_copy && !evidence.MayChangeTopic() && (are_idle || settings_are_due))
      LookAtOthers(from, /*also_foreign=*/settings_are_due);
    if (!evidence.MayChangeTopic()) continue;
    may_change.emplace(from, to);
    const bool is_new = !has_settings_.contains(to);
    has_new = has_new || is_new;
    const bool wants_settings =
        config_.copy_settings || (is_new && topics_.HasCreated(to)) || !settings_.CheckRetention(to).ok();
    if (!wants_settings || !(is_new || settings_are_due)) continue;
    to_change.emplace(from, to);
    known[to].is_empty = evidence.is_empty();
  }
  has_had_others_ = has_had_others_ || (membership != nullptr && membership->has_others());
  if (has_had_others_ && !to_change.empty()) {  // this mirror may also take back what the others have given
    origins_.LookAtTargetAgain();
    co_await origins_.LookAtTarget();
    has_had_others_ = !settings_are_due;
  }
  for (auto& [to, topic] : known) {
    const bool is_just_created = !has_settings_.contains(to) && topics_.HasCreated(to);
    topic.given = is_just_created ? topics_.FirstSettingsOf(to) : origins_.GivenSettings(to);
  }
  const std::set<std::string> originals = co_await FindPossibleOriginals(to_change);
  for (const std::string& topic : originals) known.at(topic).may_be_original = true;
  // Before the first record is copied, because the settings decide whether it keeps its timestamp.
  SettingSync::GivenSettings given;
  const absl::Status synced = co_await settings_.Sync(to_change, known, given);
  for (auto& [topic, settings] : given) {
    has_settings_.insert(topic);
    origins_.NoteGivenSettings(topic, std::move(settings));
  }
  if (!synced.ok() && IsRetriable(synced)) {
    if (settings_are_due) CompareSettingsSoon();
    co_return synced;
  }
  bool all_are_described = true;
  for (const auto& [from, to] : may_change) {
    if (has_settings_.contains(to) || !settings_.AwaitsDescription(to)) {
      has_settings_.insert(to);
    } else {
      may_write.erase(from);
      all_are_described = false;
    }
  }
  if (!all_are_described) clusters_.WantRefresh();
  co_await origins_.Store(known_copies);
  if (tasks_.cancelled()) co_return absl::CancelledError("stopped");
  for (const auto& [from, to] : may_write) control_.SetWritable(to, true);
  for (const auto& [from, to] : topics) BeginWaiting(from, may_write.contains(from));
  if (config_.copy_acls && (settings_are_due || has_new)) co_await acls_.Sync(may_change);
  const absl::StatusOr<bool> added = co_await topics_.AddPartitions(may_change);
  if (added.ok() && *added) clusters_.WantRefresh();
  are_prepared_ = all_are_compared && all_are_described;
  if (all_have_begun) control_.decider().EndFirstStart();
  co_return added.ok() ? synced : added.status();
}

void TopicPreparer::BeginWaiting(const std::string& topic, bool is_copied) {
  const auto first = partitions_.lower_bound({topic, 0});
  const auto last = std::find_if(first, partitions_.end(), [&](const auto& each) { return each.first.topic != topic; });
  if (std::none_of(first, last, [this](const auto& each) { return control_.AwaitsTopic(*each.second); })) return;
  const MirroredPartition* foreign = nullptr;
  for (auto each = first; each != last; ++each)
    if (each->second->state() == MirrorState::kDiverged || EvidenceOf(*each->second) == CopyEvidence::kForeign)
      foreign = each->second.get();
  for (auto each = first; each != last; ++each) {
    MirroredPartition& partition = *each->second;
    if (!control_.AwaitsTopic(partition)) continue;
    if (is_copied) {
      control_.Begin(partition);
    } else if (foreign == nullptr) {
      const auto end = further_partitions_.upper_bound({partition.target.topic, std::numeric_limits<int32_t>::max()});
      const auto further = std::find_if(further_partitions_.lower_bound({partition.target.topic, 0}), end,
                                        [](const auto& entry) { return entry.second == CopyEvidence::kForeign; });
      if (further == end) continue;  // the others are not compared yet
      foreign = &partition;
      control_.StopPartition(partition, MirrorState::kDiverged,
                             absl::FailedPreconditionError(
                                 absl::StrCat("nothing is written to topic ", partition.target.topic,
                                              " of the target, because it is no copy: ", further->first.ToString(),
                                              " has records, and the source has no such partition. After a failover, "
                                              "add it at the source and start again; ",
                                              "if the source's topic was created again with fewer, ",
                                              HowToCopyAgain(partition.target.topic, clusters_.target()))));
    } else {  // that one is reported
      control_.Detach(partition);
      partition.BecomeTroubled(MirrorState::kDiverged,
                               absl::FailedPreconditionError(absl::StrCat(
                                   "nothing is written to topic ", partition.target.topic, " of the target, because ",
                                   foreign->target.ToString(), " is no copy")));
    }
  }
}

void TopicPreparer::LookAtOthers(const std::string& topic, bool also_foreign) {
  for (auto each = partitions_.lower_bound({topic, 0}); each != partitions_.end() && each->first.topic == topic;
       ++each) {
    MirroredPartition& partition = *each->second;
    const CopyEvidence known = EvidenceOf(partition);
    const bool is_open = known == CopyEvidence::kUnknown || (also_foreign && known == CopyEvidence::kForeign);
    if (partition.state() != MirrorState::kElsewhere || !is_open) continue;
    partition.target_topic_id = clusters_.TopicIdAtTarget(partition.target);
    if (!partition.target_topic_id) continue;            // it is still to be added
    if (origins_.IsNotedCopy(partition.target.topic)) {  // the other mirror has written newer checkpoints
      control_.checkpoints().Discard(partition);
      control_.checkpoints().ReadAgain();
    }
    control_.searches().LookAt(partition);
  }
}

}  // namespace slipstream
