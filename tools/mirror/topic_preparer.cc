#include "tools/mirror/topic_preparer.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "fetcher/reading/same_topic.h"
#include "log/base/advice.h"
#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "tools/mirror/advice.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kWithoutClaims{10};

}  // namespace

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
      facts_(tasks_, config, clusters, origins, NoteLookup::kByName),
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
  const bool is_refused = evidence.Has(CopyEvidence::kForeign) || untouched_.contains(partition.target.topic);
  if (evidence.Has(CopyEvidence::kUnknown) || !is_refused) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("topic ", partition.target.topic,
                   " of the target is not given more partitions, because some of its partitions are ",
                   "not known to be copies of the source's"));
}

TopicEvidence TopicPreparer::EvidenceOf(const std::string& from, const std::string& to) const {
  const bool is_created = topics_.HasCreated(to);
  TopicEvidence evidence;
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
                   : IsOwn(from, to)                    ? CopyEvidence::kCopy
                                                        : CopyEvidence::kUnknown);
      continue;
    }
    next = std::next(partition);
    // A partition in trouble keeps the id of the topic that it has copied.
    const bool is_replaced = partition->second->needs_help() && listed != clusters_.source().topics.end() &&
                             AreDifferentTopics(partition->second->source_topic_id, listed->second.topic_id);
    const bool has_diverged = is_replaced || HasDiverged(*partition->second);
    const CopyEvidence known = EvidenceOf(*partition->second);
    evidence.Add(has_diverged                                    ? CopyEvidence::kForeign
                 : is_created && known == CopyEvidence::kUnknown ? CopyEvidence::kEmpty
                                                                 : known);
  }
  return evidence;
}

bool TopicPreparer::HasDiverged(const MirroredPartition& partition) const {
  return partition.state() == MirrorState::kDiverged && !control_.FoundPosition(partition);
}

asio::awaitable<void> TopicPreparer::LookAtFurtherPartitions(const MirroredTopics& topics) {
  std::vector<TopicPartition> unknown;
  for (const auto& [from, to] : topics) {
    const auto there = clusters_.target().topics.find(to);
    if (there == clusters_.target().topics.end() || IsOwn(from, to)) continue;
    for (const auto& [index, leader] : there->second.partitions)
      if (!partitions_.contains({from, index}) && !further_partitions_.contains({to, index}))
        unknown.emplace_back(to, index);
  }
  if (unknown.empty()) co_return;
  const PartitionReader::Offsets ends = co_await target_partitions_.EndsOf(std::move(unknown));
  for (const auto& [partition, end] : ends) {
    if (!end.ok() && IsRetriable(end.status())) continue;  // the topic waits for the next refresh
    further_partitions_[partition] = end.ok() ? EvidenceOfFurtherPartition(*end) : CopyEvidence::kUnreadable;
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
    untouched_.erase(topic);
    lost_claims_.erase(topic);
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

bool TopicPreparer::AwaitsJudgement(const std::string& from, const std::string& to) const {
  if (control_.IsWritable(to) || !clusters_.target().topics.contains(to)) return false;
  if (!untouched_.contains(to)) return true;

  // Stopped partitions that are judged again wait for each other.
  bool has_position = false, is_searching = false;
  for (auto each = partitions_.lower_bound({from, 0}); each != partitions_.end() && each->first.topic == from; ++each) {
    if (!each->second->needs_help()) return true;
    has_position = has_position || control_.AwaitsTopic(*each->second);
    is_searching = is_searching || control_.searches().IsSearching(*each->second);
  }
  return has_position && !is_searching;
}

asio::awaitable<TopicPreparer::JudgedTopics> TopicPreparer::Judge(const MirroredTopics& topics) {
  if (!std::exchange(lacks_claims_, false)) lacks_claims_since_ = std::nullopt;

  MirroredTopics open;
  for (const auto& [from, to] : topics)
    if (AwaitsJudgement(from, to)) open.emplace(from, to);
  co_await origins_.LookAtTarget();
  co_await facts_.ReadClaims(open);
  co_await LookAtFurtherPartitions(open);

  std::map<std::string, OwnerFacts> facts;
  for (const auto& [from, to] : open) {
    OwnerFacts& topic = facts[to] = facts_.FactsOf(from, to, EvidenceOf(from, to));
    topic.is_created = topics_.HasCreated(to);
    if (topic.claim == TopicClaim::kLapsed && lost_claims_.contains(to)) topic.claim = TopicClaim::kOther;
    // Only a claim can tell whose unmatched records these are, so such a topic waits without a limit.
    const bool may_do_without = !topic.partitions.has_unmatched_records();
    if (topic.claim == TopicClaim::kUnavailable && may_do_without && HasToDoWithoutClaims())
      topic.claim = TopicClaim::kRefused;
  }
  co_await facts_.Complete(facts);
  WarnOfAbortedValues(facts);

  JudgedTopics judged;
  for (const auto& [from, to] : topics)
    if (control_.IsWritable(to) && clusters_.target().topics.contains(to))
      judged[from] = {.to = to, .owner = Ownership::kOwn, .partitions = EvidenceOf(from, to)};
  for (const auto& [from, to] : open) {
    const OwnerFacts& known = facts.at(to);
    JudgedTopic& topic = judged[from] = {.to = to, .owner = WhoseTopic(known), .partitions = known.partitions};
    SLIP_DEBUG("decision", "topic ", to, " of the target: ", DescribeOwnership(topic.owner));
    if (topic.owner == Ownership::kNeedsPolicy)
      topic.waits_for = absl::UnavailableError("the target has not reported the topic's settings yet");
    if (topic.owner == Ownership::kUndecided && known.claim == TopicClaim::kUnavailable) {
      topic.waits_for =
          Annotate(facts_.claims().status(), "cannot read yet which cluster the target's topic was copied from");
      topic.waits_for.Update(
          absl::UnavailableError("cannot read yet which cluster the target's topic was copied from"));
    }

    if (IsLeftUntouched(topic.owner))
      untouched_.insert(to);
    else
      untouched_.erase(to);
  }
  co_return judged;
}

void TopicPreparer::WarnOfAbortedValues(const std::map<std::string, OwnerFacts>& topics) {
  std::vector<std::string> names;
  for (const auto& [name, facts] : topics)
    if (MayHaveAbortedValues(facts) && warned_of_values_.insert(name).second) names.push_back(name);
  if (names.empty()) return;
  notice_(
      {.severity = NoticeSeverity::kWarning, .text = absl::StrCat(NameSomeTopics(names), ": ", kAbortedValuesWarning)});
}

asio::awaitable<absl::Status> TopicPreparer::GiveSettings(JudgedTopics& topics, bool are_due, bool has_others) {
  MirroredTopics to_change, with_records;
  SettingSync::TargetTopics known;
  for (const auto& [from, topic] : topics) {
    const std::string& to = topic.to;
    const bool is_new = !has_settings_.contains(to);
    if (!topic.may_change() || !(is_new || are_due || topic.has_refused_record)) continue;
    const bool wants_settings =
        config_.copy_settings || (is_new && topics_.HasCreated(to)) || !settings_.CheckRetention(to).ok();
    if (!wants_settings) continue;
    to_change.emplace(from, to);
    known[to].is_empty = topic.partitions.is_empty();
    if (!known[to].is_empty) with_records.emplace(from, to);
  }

  has_had_others_ = has_had_others_ || has_others;
  if (has_had_others_ && !to_change.empty()) {  // this mirror may also take back what the others have given
    origins_.LookAtTargetAgain();
    co_await origins_.LookAtTarget();
    has_had_others_ = !are_due;
  }
  for (auto& [to, topic] : known) {
    const bool is_just_created = !has_settings_.contains(to) && topics_.HasCreated(to);
    topic.given = is_just_created ? topics_.FirstSettingsOf(to) : origins_.GivenSettings(to);
    if (is_just_created) origins_.NoteCreated(to, topics_.RedundancyOf(to));
  }
  const std::set<std::string> originals = co_await FindPossibleOriginals(with_records);
  for (const std::string& topic : originals) known.at(topic).may_be_original = true;

  SettingSync::GivenSettings given;
  const absl::Status synced = co_await settings_.Sync(to_change, known, given);
  for (auto& [topic, settings] : given) {
    has_settings_.insert(topic);
    origins_.NoteGivenSettings(topic, std::move(settings));
  }
  if (IsRetriable(synced)) co_return synced;

  for (auto& [from, topic] : topics) {
    if (!topic.may_change() || has_settings_.contains(topic.to)) continue;
    if (settings_.AwaitsDescription(topic.to))
      topic.waits_for = absl::UnavailableError("the source or the target has not reported the topic's settings yet");
    else
      has_settings_.insert(topic.to);
  }
  co_return synced;
}

asio::awaitable<void> TopicPreparer::Claim(JudgedTopics& topics) {
  std::map<std::string, CopyDirections::FirstClaim> claims;
  for (const auto& [from, topic] : topics) {
    if (!IsClaimedFirst(topic.owner)) continue;
    CopyDirections::FirstClaim& claim = claims[topic.to] = {from, topic.owner == Ownership::kMerged, std::nullopt};
    if (facts_.claims().ok() && facts_.claims()->contains(topic.to)) claim.replaced = facts_.claims()->at(topic.to);
  }

  const std::map<std::string, absl::Status> failed = co_await directions_.ClaimFirst(claims);
  for (const auto& [to, why] : failed) {
    JudgedTopic& topic = topics.at(claims.at(to).from);
    if (topic.owner == Ownership::kEmpty && !absl::IsAborted(why) && HasToDoWithoutClaims()) continue;
    topic.owner = Ownership::kUndecided;
    topic.waits_for =
        absl::UnavailableError(absl::StrCat("the topic is not reserved for this mirror yet: ", why.message()));
    if (absl::IsAborted(why)) lost_claims_.insert(to);
  }
}

asio::awaitable<void> TopicPreparer::WarnOfWeakerCopies(const JudgedTopics& topics) {
  MirroredTopics created, empty;
  for (const auto& [from, topic] : topics) {
    if (topics_.HasCreated(topic.to)) created.emplace(from, topic.to);
    if (control_.decider().is_first_start() && topic.may_begin() && topic.partitions.is_empty())
      empty.emplace(from, topic.to);
  }
  co_await new_copies_.CheckLateStart(std::move(empty));
  co_await new_copies_.CheckReplicas(std::move(created));
}

bool TopicPreparer::HasToDoWithoutClaims() {
  const auto now = std::chrono::steady_clock::now();
  lacks_claims_ = true;
  if (!lacks_claims_since_) lacks_claims_since_ = now;
  if (now - *lacks_claims_since_ < kWithoutClaims) return false;

  if (!std::exchange(has_warned_of_claims_, true))
    notice_(
        {.severity = NoticeSeverity::kWarning,
         .text = absl::StrCat("group ", kDirectionsGroup,
                              " is unavailable, so empty topics are copied without reserving them for this source. ",
                              "Check that the target's brokers can be reached, and are as many as its "
                              "offsets.topic.replication.factor")});
  return true;
}

asio::awaitable<absl::Status> TopicPreparer::Prepare(const MirroredTopics& topics, const Membership* membership) {
  const auto now = std::chrono::steady_clock::now();
  const bool settings_are_due = now >= settings_at_;
  if (settings_are_due) settings_at_ = now + config_.intervals.settings;

  // Searches may end while Judge waits. Each of them asks for another call.
  const bool all_are_compared = std::ranges::none_of(partitions_, [this](const auto& entry) {
    return entry.second->state() == MirrorState::kFindingPosition &&
           EvidenceOf(*entry.second) == CopyEvidence::kUnknown;
  });
  const bool has_share = membership != nullptr && membership->has_share();
  const bool are_idle = control_.searches().all_have_ended();
  const bool all_have_begun = all_are_compared && (membership == nullptr || has_share) && are_idle;
  JudgedTopics judged = co_await Judge(topics);
  const std::set<TopicPartition> refused = control_.awaiting_settings();
  for (const TopicPartition& partition : refused)
    if (judged.contains(partition.topic)) judged.at(partition.topic).has_refused_record = true;

  bool has_new = false;
  for (const auto& [from, topic] : judged) {
    has_new = has_new || (topic.may_change() && !has_settings_.contains(topic.to));
    if (membership == nullptr || topic.may_change()) continue;
    if (MayWriteRecords(topic.owner)) {
      // Its records do not wait for this, so this mirror's own searches go first.
      if (has_share && (are_idle || settings_are_due)) LookAtOthers(from, /*also_foreign=*/settings_are_due);
    } else if (topic.partitions.Has(CopyEvidence::kUnknown)) {
      LookAtOthers(from, /*also_foreign=*/false);
      origins_.LookAtTargetAgain();  // one of them may have found out meanwhile
    }
  }

  const bool are_searching = !are_idle || !control_.searches().all_have_ended();

  // Before the first record is copied, because the settings decide whether it keeps its timestamp.
  const bool has_others = membership != nullptr && membership->has_others();
  const absl::Status synced = co_await GiveSettings(judged, settings_are_due, has_others);
  if (IsRetriable(synced)) {
    if (settings_are_due) CompareSettingsSoon();
    co_return synced;
  }
  for (const TopicPartition& partition : refused) {
    // A topic gets no settings before all its partitions are compared.
    const auto topic = judged.find(partition.topic);
    const bool is_open = topic != judged.end() && topic->second.partitions.Has(CopyEvidence::kUnknown);
    if (!is_open || !are_searching) control_.OnSettingsCompared(partition);
  }

  // The note of origin is the claim's sign of life, so it follows at once.
  co_await Claim(judged);
  MirroredTopics copies, may_change;
  for (const auto& [from, topic] : judged) {
    if (!MayWriteRecords(topic.owner)) continue;
    directions_.Watch(from, topic.to, topics_.HasCreated(topic.to) || topic.partitions.is_empty());
    copies.emplace(from, topic.to);
    if (topic.may_change()) may_change.emplace(from, topic.to);
    has_new = has_new || (topic.may_change() && !control_.IsWritable(topic.to));
  }
  co_await origins_.Store(copies);
  if (tasks_.cancelled()) co_return absl::CancelledError("stopped");

  for (const auto& [from, topic] : judged) BeginWaiting(from, topic);
  const bool none_waits = std::ranges::all_of(judged, [](const auto& each) { return each.second.waits_for.ok(); });
  if (!none_waits) clusters_.WantRefresh();

  co_await WarnOfWeakerCopies(judged);
  if (config_.copy_acls && (settings_are_due || has_new)) co_await acls_.Sync(may_change);
  const absl::StatusOr<bool> added = co_await topics_.AddPartitions(may_change);
  if (added.ok() && *added) clusters_.WantRefresh();
  are_prepared_ = all_are_compared && none_waits;
  if (all_have_begun && none_waits) control_.decider().EndFirstStart();
  co_return added.ok() ? synced : added.status();
}

void TopicPreparer::BeginWaiting(const std::string& from, const JudgedTopic& topic) {
  if (topic.may_begin()) control_.SetWritable(topic.to, true);
  std::vector<MirroredPartition*> waiting;
  for (auto each = partitions_.lower_bound({from, 0}); each != partitions_.end() && each->first.topic == from; ++each)
    if (control_.AwaitsTopic(*each->second)) waiting.push_back(each->second.get());

  for (MirroredPartition* const partition : waiting) {
    if (topic.may_begin())
      control_.Begin(*partition);
    else if (!topic.waits_for.ok() && !partition->needs_help())
      partition->BecomeFindingPosition(topic.waits_for);
  }
  if (waiting.empty() || !IsLeftUntouched(topic.owner)) return;

  const absl::Status why = ExplainUntouched(from, topic);
  if (FindForeignPartition(from) == nullptr && waiting.front()->IsNewsToUser(why))
    notice_({.kind = NoticeKind::kPartition,
             .severity = NoticeSeverity::kError,
             .text = std::string(why.message()),
             .partitions = {waiting.front()->source}});
  const MirrorState state = topic.owner == Ownership::kUnproven     ? MirrorState::kGap
                            : topic.owner == Ownership::kUnreadable ? MirrorState::kFailed
                                                                    : MirrorState::kDiverged;
  for (MirroredPartition* const partition : waiting) {
    control_.Detach(*partition);
    partition->BecomeTroubled(state, why);
  }
}

const MirroredPartition* TopicPreparer::FindForeignPartition(const std::string& from) const {
  const MirroredPartition* diverged = nullptr;
  for (auto each = partitions_.lower_bound({from, 0}); each != partitions_.end() && each->first.topic == from; ++each) {
    if (EvidenceOf(*each->second) == CopyEvidence::kForeign) return each->second.get();
    if (HasDiverged(*each->second)) diverged = each->second.get();
  }
  return diverged;
}

absl::Status TopicPreparer::ExplainUntouched(const std::string& from, const JudgedTopic& topic) const {
  const std::string lead = absl::StrCat("nothing is written to topic ", topic.to, " of the target, because ");
  if (topic.owner == Ownership::kForeign) {
    if (const MirroredPartition* const foreign = FindForeignPartition(from))
      return absl::FailedPreconditionError(
          absl::StrCat(lead, foreign->target.ToString(), " is not a copy of the source's partition"));

    for (const auto& [partition, evidence] : further_partitions_)
      if (partition.topic == topic.to && evidence == CopyEvidence::kForeign)
        return WithAdvice(
            absl::FailedPreconditionError(absl::StrCat(lead, "it is not a copy: ", partition.ToString(),
                                                       " has records, and the source has no such partition")),
            absl::StrCat("After a failover, add the partition at the source and start again; ",
                         "if the source's topic was created again with fewer partitions, ",
                         HowToCopyAgain(topic.to, clusters_.target())));
  }

  const UntouchedReason reason = WhyUntouched(topic.owner, from);
  const std::string fact = absl::StrCat(lead, reason.cause);
  const bool is_gap = topic.owner == Ownership::kUnproven;
  return WithAdvice(is_gap ? absl::OutOfRangeError(fact) : absl::FailedPreconditionError(fact), reason.remedy);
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
