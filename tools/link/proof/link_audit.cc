#include "tools/link/proof/link_audit.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "audit/compacted_copy.h"
#include "audit/judge.h"
#include "fetcher/client/selection.h"
#include "log/deletion_settings.h"
#include "session/admin/setting_values.h"
#include "tools/link/topics/replica_placer.h"
#include "tools/link/topics/source_settings.h"
#include "tools/mirror/move/move_survey.h"
#include "tools/mirror/move/share_groups.h"
#include "tools/mirror/proof/leftover_offsets.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kAuditPatience{15}, kHurriedAuditPatience{3}, kHurriedAuditMax{10};
constexpr std::chrono::minutes kCreationPatience{5};  // Kafka may need minutes for thousands of partitions

// `partition`: of a linked topic; nullptr: the link adds it once the target has responded.
bool MayAwaitCreation(const LinkedPartition* partition) {
  if (partition == nullptr) return true;
  const MirroredPartition& copy = partition->copy;
  return (copy.state() == MirrorState::kFindingPosition || copy.state() == MirrorState::kRunning) &&
         std::chrono::system_clock::now() - copy.since() < kCreationPatience;
}

// Returns how many replicas a copy needs besides the link's; 0 or less: any. A cut-over asks for no more than fit.
int16_t AskedReplicas(const LinkConfig& config, const LinkParts& parts, LinkAuditOrder::Stage stage) {
  if (stage == LinkAuditOrder::Stage::kRunning || config.replication_factor <= 0) return config.replication_factor;
  const size_t hosts = ReplicaPlacer(parts.member.image(), parts.self).CountHosts();
  return static_cast<int16_t>(std::min(static_cast<size_t>(config.replication_factor), hosts));
}

// Returns the place of the slowest group in each partition, by the copy's names.
std::map<TopicPartition, Offset> FindSlowestGroups(const AuditFacts& facts) {
  std::map<TopicPartition, Offset> slowest;
  for (const GroupFacts& group : facts.groups) {
    if (!group.offsets.ok()) continue;
    for (const AuditedOffset& offset : *group.offsets) {
      Offset& place = slowest.try_emplace(offset.partition, offset.place.highest).first->second;
      place = std::min(place, offset.place.highest);
    }
  }
  return slowest;
}

// Returns -1 if the follower has not fetched yet.
Offset LogStartOfFollower(const HostedPartition& hosted, BrokerId follower) {
  const auto is_it = [follower](BrokerId replica) { return replica == follower; };
  return hosted.replicas.LowWatermark(Offset{std::numeric_limits<int64_t>::max()}, is_it);
}

}  // namespace

LinkAudit::LinkAudit(const LinkParts& parts, Link& link, LinkAuditOrder order)
    : parts_(parts), link_(link), order_(std::move(order)), tasks_(link.tasks()) {
  facts_.promise = order_.stage == Stage::kRunning ? Promise::kRunning : Promise::kComplete;
  facts_.excused = order_.excused;
  // After a typo in its patterns a link copies nothing. So promote needs a selected topic too, unless it has no source
  // to wait for, or is about a part of the topics.
  const bool ends_whole_link = order_.stage == Stage::kBeforeCutOver && order_.asks_source && order_.only == nullptr &&
                               parts_.linked.promoted().empty();
  if (order_.stage != Stage::kRunning && !ends_whole_link) facts_.no_topics_excuse = NoTopicsExcuse::kNothingLeft;
  for (const auto& [copy, linked] : parts_.linked.topics()) {
    const bool is_begun = parts_.linked.IsPromoted(copy) && order_.stage != Stage::kAfterCutOver;
    if (order_.copies.Has(copy) && !is_begun) AddCopy(copy, linked);
  }
  if (order_.stage == Stage::kBeforeCutOver) AddDeletionLosses();
  if (link_.has_source() && order_.stage != Stage::kAfterCutOver) AddUncopied();
}

void LinkAudit::AddDeletionLosses() {
  const CopyLoss loss = link_.LookAtLoss();
  for (const auto& [partition, deleted] : loss.deleted)
    if (const auto topic = std::ranges::find(facts_.topics, partition.topic, &TopicFacts::name);
        topic != facts_.topics.end())
      topic->lost_by_deletion += deleted.offsets;
}

const LinkedPartition* LinkAudit::FindPartition(const std::string& source_topic, int32_t number) const {
  const auto found = link_.partitions().find({source_topic, number});
  return found == link_.partitions().end() ? nullptr : found->second.get();
}

void LinkAudit::AddCopy(const std::string& copy, const LinkedTopic& linked) {
  const bool is_wanted = IsWanted(linked.source_topic, link_.config()).value_or(true);
  if (is_wanted && link_.config().names.Of(linked.source_topic) != copy) return;  // see TopicRoster::CheckTopics
  TopicFacts& topic = facts_.topics.emplace_back();
  topic.name = linked.source_topic;
  topic.copy_name = copy;
  topic.excuse = is_wanted ? "" : "--topic or --exclude leaves it out, so its copy gets no new records";
  topic.was_copied = linked.source_cluster == link_.source_metadata().cluster_id;
  topic.is_handed_over = order_.stage == Stage::kAfterCutOver;
  topic.has_source_offsets = true;
  topic.source_id = linked.source_topic_id;
  // A topic that a failback has taken over keeps its replicas.
  if (const int16_t others = AskedReplicas(link_.config(), parts_, order_.stage);
      others > 0 && !parts_.linked.WasTakenOver(copy)) {
    const bool is_replica = !topic.is_handed_over && !parts_.linked.HasCutOverBegun(copy);  // this broker
    topic.replicas = static_cast<int16_t>(std::min<int>(others + (is_replica ? 1 : 0), INT16_MAX));
  }
  AddSettings(topic);
  if (parts_.linked.WasTakenOver(copy)) taken_over_[copy] = parts_.linked.StartsOf(copy);
  if (const auto promoted = parts_.linked.promoted().find(copy); promoted != parts_.linked.promoted().end()) {
    int32_t number = 0;
    for (const Offset end : promoted->second.ends)
      topic.notes[number++] = ExpectedCopy::SameOffsets(Offset{0}, end, end);
    return;
  }
  // The state of a partition that is not being copied says why, so a running link needs no finding about it.
  if (order_.stage == Stage::kRunning) topic.share.emplace();
  const LinkedPartitions::Map& all = link_.partitions();
  for (auto each = all.lower_bound({topic.name, 0}); each != all.end() && each->first.topic == topic.name; ++each) {
    const std::optional<ExpectedCopy> note = ExpectedCopyFor(*each->second);
    if (note) topic.notes[each->first.partition] = *note;
    if (topic.share && (note || parts_.member.image().Find(each->second->copy.target) == nullptr))
      topic.share->insert(each->first.partition);
  }
}

void LinkAudit::AddSettings(TopicFacts& topic) const {
  const DescribedSettings* const source = link_.FindSourceSettings(topic.copy_name);
  if (topic.is_handed_over) {  // the source's retention may delete records from now on
    if (source == nullptr) return;
    for (const auto& [name, setting] : *source)
      if (DecidesAboutDeletion(name) && setting.value) topic.asked->emplace(name, *setting.value);
    return;
  }
  topic.judges_settings = true;
  topic.protecting = SettingsOfCopies();
  topic.protecting.erase(kCleanupPolicy);
  // A copy has no retention whatever the source has, so its start is judged in any case.
  if (source != nullptr)
    topic.asked = DeletionAllowedInCopy(*source);
  else
    topic.source_settings_read = absl::FailedPreconditionError("the link has not read the topic's settings");
}

std::optional<ExpectedCopy> LinkAudit::ExpectedCopyFor(const LinkedPartition& partition) const {
  const MirroredPartition& copy = partition.copy;
  const bool is_copying = order_.asks_source && order_.stage != Stage::kAfterCutOver;
  if (copy.copied_to < Offset{0} || (is_copying ? copy.state() != MirrorState::kRunning : copy.needs_help()))
    return std::nullopt;
  // An empty log moves to the source's log start with its first batch.
  const HostedPartition* const hosted = link_.Led(copy.target);
  if (hosted != nullptr && hosted->log.log_end_offset() == Offset{0} && copy.copied_to > Offset{0} &&
      copy.copied_to <= partition.copy.source_start)
    return std::nullopt;
  // The last batch counts once it is compared with the source's.
  const bool is_compared = !partition.last_batch || !is_copying;
  const Offset confirmed =
      is_compared ? copy.copied_to : std::min(partition.last_batch->batch.base_offset, copy.copied_to);
  ExpectedCopy note = ExpectedCopy::SameOffsets(Offset{0}, confirmed, copy.copied_to);
  if (link_.config().PassesGaps(copy.source.topic)) note.gap_excuse = "--on-gap continue";
  note.has_keys_in_doubt = order_.stage != Stage::kAfterCutOver && link_.tombstones().IsInDoubt(copy.source) &&
                           !link_.config().AcceptsKeys(copy.source.topic);
  return note;
}

void LinkAudit::AddUncopied() {
  const LinkConfig& config = link_.config();
  absl::StatusOr<MirroredTopics> wanted = SelectTopics(link_.source_metadata(), config);
  facts_.topics_listed = wanted.status();
  if (!wanted.ok()) return;
  std::set<std::string> copied;
  for (const auto& [copy, linked] : parts_.linked.topics())
    if (config.names.Of(linked.source_topic) == copy) copied.insert(linked.source_topic);
  for (const auto& [copy, promoted] : parts_.linked.promoted()) copied.insert(promoted.link.source_topic);
  if (order_.asks_source) {
    std::vector<std::string> known(copied.begin(), copied.end());
    for (const auto& [name, topic] : link_.source_metadata().topics) known.push_back(name);
    const ResolvedSelection resolved =
        ResolveSelection(NameKind::kTopic, config.topics, {}, known).value_or(ResolvedSelection());
    for (const UnmatchedTerm& term : resolved.unmatched) {
      if (term.must_exist() && IsWanted(*term.name, config).value_or(true))
        wanted->emplace(*term.name, config.names.Of(*term.name));
    }
  }
  for (const auto& [from, to] : *wanted) {
    if (copied.contains(from) || (order_.only != nullptr && !order_.only->Matches(from).value_or(true))) continue;
    const LinkedPartition* const first = FindPartition(from, 0);
    const bool is_undecided = (first == nullptr || first->copy.state() == MirrorState::kFindingPosition) &&
                              parts_.member.image().FindTopic(to) != nullptr;
    if (is_undecided && order_.stage == Stage::kRunning) {
      facts_.no_topics_excuse = NoTopicsExcuse::kNotBegun;
      continue;
    }
    TopicFacts& topic = facts_.topics.emplace_back();
    topic.name = from;
    topic.copy_name = to;
    if (config.failback && first != nullptr && !first->copy.is_copied_here() &&
        link_.source_metadata().topics.contains(from) && parts_.member.image().FindTopic(to) != nullptr)
      topic.excuse = "--failback does not take over this topic";
    if (link_.IsFinished(to)) topic.excuse = "an earlier run has promoted it";
    uncopied_.insert(from);
  }
}

asio::awaitable<AuditReport> LinkAudit::Run() {
  if (!order_.asks_source || order_.stage == Stage::kAfterCutOver) tasks_.Spawn(CancelAfter(kHurriedAuditMax));
  co_await Begin();
  co_await RunChecks(*this, facts_.promise);
  tasks_.Cancel();
  co_await tasks_.WaitForAll();

  for (TopicFacts& topic : facts_.topics) {
    AddReasons(topic);
    // promote may hand over copies whose topics the source has all deleted.
    const bool is_deleted = topic.was_copied && absl::IsNotFound(topic.source.status());
    if (is_deleted && topic.excuse.empty()) facts_.no_topics_excuse = NoTopicsExcuse::kNothingLeft;
  }
  co_return Judge(facts_, RefusedChecks::kSkip);
}

asio::awaitable<void> LinkAudit::CancelAfter(std::chrono::seconds limit) {
  InterruptibleSleep pause(tasks_);
  co_await pause.For(limit);
  tasks_.Cancel();
}

asio::awaitable<void> LinkAudit::Begin() {
  const std::chrono::seconds patience = order_.asks_source ? kAuditPatience : kHurriedAuditPatience;
  const ClusterMetadata others{.cluster_id = parts_.catalog.cluster_id(), .brokers = parts_.member.OtherBrokers()};
  copy_.emplace(tasks_, link_.config().target.client, others, "target", patience);
  source_.emplace(tasks_, link_.config().source.client, link_.source_metadata(), "source", patience);
  if (!order_.asks_source || !link_.copies_groups()) co_return;

  groups_.emplace(tasks_, link_, facts_);
  co_await groups_->Read(*copy_);
  if (order_.only == nullptr && order_.stage != Stage::kAfterCutOver) groups_->AddMissingNames();
}

asio::awaitable<void> LinkAudit::Ask(AuditCheck check) {
  switch (check) {
    case AuditCheck::kCopy: co_await AskCopy(); break;
    case AuditCheck::kSource: co_await AskSource(); break;
    case AuditCheck::kSizes: co_await copy_->AskSizes(facts_); break;
    case AuditCheck::kGroupPlaces:
      if (groups_) co_await groups_->Complete();
      break;
    case AuditCheck::kCompaction:
      // Until the cut-over the link leads, and no client can read its followers. CutOver warns if their setting was
      // wrong.
      if (order_.asks_source && order_.stage == Stage::kAfterCutOver)
        co_await SearchCompactedStarts(*source_, *copy_, facts_);
      break;
    case AuditCheck::kLeftoverOffsets: co_await AskLeftoverOffsets(); break;
    case AuditCheck::kSchemas: co_await AskSchemas(); break;
    case AuditCheck::kApplications: co_await AskAboutApplications(); break;

    case AuditCheck::kStoredMarks:   // ExpectedCopyFor has them from memory
    case AuditCheck::kSourceEpochs:  // the link's fetches compare them
    case AuditCheck::kLastRecords:   // a position counts only after its last batch was compared
    case AuditCheck::kFirstRecords:  // the copy has the source's offsets
    case AuditCheck::kGroupRecords:
    case AuditCheck::kAcls: break;  // a link copies none
  }
}

asio::awaitable<void> LinkAudit::AskCopy() {
  co_await copy_->AskAsCopy(facts_);
  for (TopicFacts& topic : facts_.topics)
    if (uncopied_.contains(topic.name)) topic.copy = absl::NotFoundError("the link has no copy of this topic");
  AcceptStartsOfFailback(AddStartsOfFollowers());
}

asio::awaitable<void> LinkAudit::AskSource() {
  if (order_.asks_source)
    co_await source_->AskAsSource(facts_);
  else
    RecallSource();
  CompleteExpectedCopies();
  if (order_.asks_source) co_await AskMissingSettings();
}

asio::awaitable<void> LinkAudit::AskLeftoverOffsets() {
  // After the cut-over, consumers commit at the copy.
  if (!groups_ || order_.stage != Stage::kBeforeCutOver || !link_.config().commit_group_offsets) co_return;

  const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return link_.groups().IsWanted(group); };
  const GroupsAtCopy at_copy = co_await ReadGroupsAtCopy(*copy_, is_wanted);
  const std::set<std::string> suspects = FindGroupsWithLeftovers(at_copy, facts_);
  const GroupsAtSource at_source = co_await ReadGroupsAgain(*source_, at_copy, suspects, facts_);
  AddLeftovers(at_copy, at_source, facts_);
}

asio::awaitable<void> LinkAudit::AskAboutApplications() {
  if (!order_.asks_source || (!groups_ && !order_.lists_steps)) co_return;
  const LinkConfig& config = link_.config();
  const ClusterMetadata others{.cluster_id = parts_.catalog.cluster_id(), .brokers = parts_.member.OtherBrokers()};
  std::vector<Endpoint> brokers;  // the link's own configuration names only controllers
  for (const auto& [id, address] : others.brokers) brokers.push_back(address);

  MoveFacts move = MoveFactsOf(facts_, config);
  move.target = KafkaTools("target", brokers, config.target.client);
  for (auto& [name, topic] : move.topics) topic.is_linked = order_.stage != Stage::kAfterCutOver;
  for (const auto& [id, broker] : parts_.member.image().brokers())
    if (broker.is_link) move.links.insert(id);

  co_await AskShareGroups(*source_, *copy_, config, move, facts_);
  if (!order_.lists_steps) co_return;
  const std::vector<MoveStep> steps =
      co_await SurveyMove(tasks_, config, source_->admin().metadata(), others, std::move(move));
  facts_.steps.insert(facts_.steps.begin(), steps.begin(), steps.end());
}

asio::awaitable<void> LinkAudit::AskSchemas() {
  SchemaCopy& schemas = link_.schemas();
  if (!link_.config().has_registries()) {
    if (order_.asks_source && order_.lists_steps) co_await schemas.AddUnchecked(link_.source_metadata(), facts_);
    co_return;
  }

  // promote audits again and again while records are missing, and a pass may take long.
  const bool proves = order_.stage == Stage::kBeforeCutOver && order_.asks_source &&
                      (order_.lists_steps || !Judge(facts_, RefusedChecks::kSkip).is_only_behind());
  if (proves) co_await schemas.Prove(SchemaPassKind::kLast, link_.source_metadata(), facts_);
  schemas.AddLatest(facts_);

  if (order_.lists_steps && order_.asks_source) schemas.AddSteps(facts_);
  if (order_.only != nullptr)  // the link continues, and needs the import mode
    std::erase_if(facts_.steps, [](const MoveStep& step) { return step.cause == kRegistryModeStep; });
  if (order_.lists_steps && !order_.asks_source)
    facts_.steps.push_back(SchemasNotChecked(
        "the newest ones may be missing. Import a placeholder with a far higher id before the target's registry leaves "
        "mode IMPORT, so that no id is used twice"));
}

asio::awaitable<void> LinkAudit::AskMissingSettings() {
  std::set<std::string> names;
  for (const TopicFacts& topic : facts_.topics)
    if (topic.source.ok() && !topic.source_settings_read.ok()) names.insert(topic.name);
  const AuditedCluster::Settings settings = co_await source_->AskSettings(std::move(names));
  for (TopicFacts& topic : facts_.topics) {
    const auto found = settings.find(topic.name);
    if (found == settings.end() || topic.source_settings_read.ok()) continue;
    topic.source_settings_read = found->second.status();
    if (!found->second.ok()) continue;
    DescribedSettings described;
    for (const auto& [name, value] : *found->second) described[name].value = AsValueOfKafka(name, value);
    topic.asked = DeletionAllowedInCopy(described);
  }
}

LinkAudit::Starts LinkAudit::AddStartsOfFollowers() {
  Starts settled;
  for (TopicFacts& topic : facts_.topics) {
    if (!topic.copy.ok()) continue;
    for (auto& [number, ends] : topic.copy->partitions) {
      const HostedPartition* const hosted = link_.Led({topic.copy_name, number});
      if (hosted == nullptr || !ends.ok()) continue;
      bool knows_all = true;
      for (const auto& [follower, end] : hosted->replicas.LogEnds()) {
        if (!parts_.member.image().IsAlive(follower)) continue;
        const Offset start = LogStartOfFollower(*hosted, follower);
        knows_all = knows_all && start >= Offset{0};
        ends->start = std::max(ends->start, start);
      }
      if (knows_all && topic.notes.contains(number)) settled[topic.copy_name][number] = ends->start;
    }
  }
  return settled;
}

void LinkAudit::AcceptStartsOfFailback(const Starts& settled) {
  Starts added;
  std::map<TopicPartition, Offset> slowest;
  if (order_.stage == Stage::kBeforeCutOver) slowest = FindSlowestGroups(facts_);
  for (TopicFacts& topic : facts_.topics) {
    const auto noted = taken_over_.find(topic.copy_name);
    if (noted == taken_over_.end() || !topic.copy.ok()) continue;
    const auto known = settled.find(topic.copy_name);
    for (const auto& [number, ends] : topic.copy->partitions) {
      const auto note = topic.notes.find(number);
      if (!ends.ok() || note == topic.notes.end()) continue;
      const auto [start, is_new] = noted->second.try_emplace(number, ends->start);
      if (is_new && known != settled.end() && known->second.contains(number))
        added[topic.copy_name][number] = start->second;
      // Both clusters delete old records at their own pace. That matters only if a group has not read them.
      const auto group = slowest.find(TopicPartition{topic.copy_name, number});
      if (start->second > Offset{0} && group != slowest.end() && group->second < start->second) continue;
      const Offset begin = std::min(start->second, note->second.position().source);
      note->second.pairs.back() = {begin, begin};
      note->second.start_excuse = "the target had deleted them before --failback";
    }
  }
  if (order_.stage == Stage::kRunning) parts_.linked.NoteStarts(added).IgnoreError();  // the next audit tries again
}

void LinkAudit::RecallSource() {
  const absl::Status silent = absl::UnavailableError("the source was not queried");
  for (TopicFacts& topic : facts_.topics) {
    TopicSide side;
    if (const auto listed = link_.source_metadata().topics.find(topic.name);
        listed != link_.source_metadata().topics.end()) {
      for (const auto& [number, leader] : listed->second.partitions) side.partitions[number] = silent;
    } else if (topic.copy.ok()) {
      for (const auto& [number, ends] : topic.copy->partitions) side.partitions[number] = silent;
    }
    for (auto& [number, ends] : side.partitions)
      if (const LinkedPartition* const partition = FindPartition(topic.name, number);
          partition != nullptr && partition->heard_end)
        ends = LogEnds{partition->copy.source_start, std::max(*partition->heard_end, partition->copy.copied_to)};
    topic.source = std::move(side);
  }
}

void LinkAudit::CompleteExpectedCopies() {
  for (TopicFacts& topic : facts_.topics) {
    for (auto& [number, note] : topic.notes) {
      const LinkedPartition* const partition = FindPartition(topic.name, number);
      if (partition == nullptr) continue;
      note.sent_to = std::max(note.sent_to, partition->copy.copied_to);
      if (const HostedPartition* const hosted = link_.Led(partition->copy.target);
          hosted != nullptr && partition->is_appending)
        note.sent_to = std::max(note.sent_to, hosted->log.log_end_offset());
    }
    if (!topic.is_handed_over || !topic.source.ok() || !topic.copy.ok()) continue;
    // A link that was started during its cut-over has no positions. Both logs have the same offsets.
    for (const auto& [number, source] : topic.source->partitions) {
      const auto copy = topic.copy->partitions.find(number);
      if (!source.ok() || copy == topic.copy->partitions.end() || !copy->second.ok()) continue;
      const Offset end = std::min(source->end, copy->second->end);
      const Offset begin = taken_over_.contains(topic.copy_name) ? copy->second->start : Offset{0};
      topic.notes.try_emplace(number, ExpectedCopy::SameOffsets(begin, end, end));
    }
  }
}

void LinkAudit::AddReasons(TopicFacts& topic) const {
  if (!topic.source.ok()) return;
  const bool creates = order_.stage == Stage::kRunning && parts_.linked.Find(topic.copy_name) != nullptr;
  const bool is_too_late = !order_.asks_source || order_.stage == Stage::kAfterCutOver;  // to copy anything again

  for (const auto& [number, ends] : topic.source->partitions) {
    const bool is_at_copy = topic.copy.ok() && topic.copy->partitions.contains(number);
    if (is_at_copy && topic.notes.contains(number)) continue;

    const LinkedPartition* const partition = FindPartition(topic.name, number);
    UncopiedPartition& uncopied = topic.uncopied[number];
    uncopied.is_being_created = creates && MayAwaitCreation(partition);
    if (partition == nullptr) continue;

    const MirroredPartition& copy = partition->copy;
    const bool begins = copy.state() == MirrorState::kRunning || copy.state() == MirrorState::kFindingPosition;
    uncopied.is_beginning = begins && !is_too_late;
    uncopied.reason = is_too_late ? partition->ReasonWithoutAdvice() : std::string(copy.reason().message());
  }
}

}  // namespace slipstream
