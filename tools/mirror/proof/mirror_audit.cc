#include "tools/mirror/proof/mirror_audit.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "audit/audited_cluster.h"
#include "audit/checks.h"
#include "audit/compacted_copy.h"
#include "audit/judge.h"
#include "log/base/wording.h"
#include "tools/mirror/proof/asked_copy.h"
#include "tools/mirror/proof/record_searches.h"
#include "tools/mirror/topics/acl_sync.h"

namespace slipstream {
namespace {

constexpr int kRefreshesToFixSettings = 6;

// Returns whether the report has a finding that the mirror fixes by itself, and that is no trouble yet.
bool AwaitsFix(const AuditReport& report, const AuditFindings& known) {
  std::set<std::string> troubles;
  for (const AuditItem& item : known.troubles())
    if (item.verdict() != Verdict::kUnknown) troubles.insert(item.Label());
  return std::ranges::any_of(report.items(), [&troubles](const AuditItem& item) {
    return item.fails && IsFixedWithSettings(item.cause) && !troubles.contains(item.Label());
  });
}

bool HasPosition(const MirroredPartition& partition) { return partition.is_attached(); }

std::vector<TopicPartition> ListElsewhere(const MirroredPartitions& partitions) {
  std::vector<TopicPartition> names;
  for (const auto& [name, partition] : partitions)
    if (partition->state() == MirrorState::kElsewhere) names.push_back(name);
  return names;
}

// `only_whole`: those whose settings this mirror audits.
MirroredTopics CopiesIn(const AuditFacts& facts, bool only_whole) {
  MirroredTopics copies;
  for (const TopicFacts& topic : facts.topics)
    if (topic.excuse.empty() && (topic.judges_settings || !only_whole)) copies[topic.name] = topic.copy_name;
  return copies;
}

// The mirror warns by itself of a name that matches nothing, and another one may have the partitions of a group.
void DropMissingNames(AuditFacts& facts) {
  std::erase_if(facts.topics,
                [](const TopicFacts& topic) { return !topic.was_copied && absl::IsNotFound(topic.source.status()); });
  const auto is_missing = [](const GroupFacts& group) { return absl::IsNotFound(group.offsets.status()); };
  const bool is_partial = facts.no_topics_excuse != NoTopicsExcuse::kNone;
  if (is_partial || std::ranges::all_of(facts.groups, is_missing)) std::erase_if(facts.groups, is_missing);
}

// The facts have only this mirror's partitions, so they cannot show the offsets that another one skips.
void AddSkippedGroups(const MirroredGroups& groups, AuditFacts& facts) {
  std::map<std::string, size_t> places;  // in facts.groups
  for (size_t i = 0; i < facts.groups.size(); ++i) places[facts.groups[i].name] = i;

  for (const auto& [name, group] : groups) {
    if (!group.is_skipped_elsewhere) continue;
    const auto [place, is_new] = places.try_emplace(name, facts.groups.size());
    if (is_new) {
      GroupFacts& added = facts.groups.emplace_back();
      added.name = added.copy_name = name;
      added.offsets.emplace();
      added.copy_read = absl::OkStatus();
      added.runs_at_copy = false;
    }
    facts.groups[place->second].skipped_elsewhere = group.reason.Text();
  }
}

}  // namespace

MirrorAudit::MirrorAudit(TaskGroup& owner, const MirrorConfig& config, const Parts& parts, const MirrorNotices& notice,
                         ReportSink on_report)
    : tasks_(owner),
      config_(config),
      parts_(parts),
      notice_(notice),
      on_report_(std::move(on_report)),
      source_(owner.io(), config.source.client, parts.clusters.source(), "source"),
      target_(owner.io(), config.target.client, parts.clusters.target(), "target"),
      watch_(tasks_, [this](const FollowNotice& found) { Say(found); }) {
  tasks_.CloseOnCancel(source_);
  tasks_.CloseOnCancel(target_);
}

asio::awaitable<void> MirrorAudit::Watch(std::function<bool()> is_ready) {
  std::chrono::steady_clock::time_point list_at, next_audit_at;
  // Listing the facts of all partitions costs much, and rarely yields any before the first position.
  const auto has_facts = [&] {
    const auto is_decided = [](const auto& entry) {
      return HasPosition(*entry.second) || entry.second->state() == MirrorState::kElsewhere;
    };
    if (std::ranges::any_of(parts_.partitions, is_decided)) return true;
    const auto now = std::chrono::steady_clock::now();
    if (now < list_at) return false;
    if (ListFacts(Promise::kRunning)) return true;
    list_at = now + config_.intervals.refresh;
    return false;
  };
  const AuditWatch::Audit audit = [&]() -> asio::awaitable<std::optional<AuditReport>> {
    if (std::chrono::steady_clock::now() < next_audit_at || !is_ready() || !has_facts()) co_return std::nullopt;
    GroupsAtSource groups = co_await ReadGroups();
    std::optional<AuditReport> report = co_await Ask(Promise::kRunning, std::move(groups));
    // A finding is a trouble once a second audit has it too. That audit must not overtake the mirror's own fix.
    if (report && AwaitsFix(*report, watch_.findings()))
      next_audit_at = std::chrono::steady_clock::now() + kRefreshesToFixSettings * config_.intervals.refresh;
    co_return report;
  };
  co_await watch_.Run(audit, config_.intervals.refresh);
}

asio::awaitable<GroupsAtSource> MirrorAudit::ReadGroups() {
  MirroredTopics copies;
  for (const auto& [name, partition] : parts_.partitions)
    if (partition->is_copied_here()) copies.try_emplace(name.topic, partition->target.topic);
  co_return co_await ReadGroupsAtSource(tasks_.io(), source_, target_, config_, copies);
}

std::optional<AuditFacts> MirrorAudit::ListFacts(Promise promise) const {
  const Subscription& source = parts_.clusters.subscription();
  std::map<std::string, TopicFacts> topics;
  for (TopicFacts& topic : NamedTopics(config_, source.metadata())) topics[topic.name] = topic;
  const auto add = [&](const std::string& name) {
    TopicFacts& topic = topics[name];
    if (topic.was_copied) return;
    topic = AskedTopic(name, config_);
    topic.was_copied = true;
    if (config_.replication_factor > 1 && parts_.topics.HasCreated(topic.copy_name))
      topic.replicas = config_.replication_factor;
  };
  for (const auto& [name, watched] : source.topics()) add(name);
  for (const auto& [name, partition] : parts_.partitions)
    if (partition->state() == MirrorState::kLeftOut && IsWanted(name.topic, config_).value_or(false)) add(name.topic);
  AuditFacts facts;
  facts.promise = promise;
  bool has_waiting = false;
  for (auto& [name, topic] : topics) {
    if (parts_.origins.IsLeftOut(name)) topic.excuse = kCameFromTarget;
    if (!topic.excuse.empty() || TakePositions(topic, facts))
      facts.topics.push_back(std::move(topic));
    else
      has_waiting = true;
  }
  if (has_waiting && facts.no_topics_excuse == NoTopicsExcuse::kNone) {
    if (facts.topics.empty()) return std::nullopt;
    facts.no_topics_excuse = NoTopicsExcuse::kNotBegun;
  }

  const bool may_be_idle = config_.any_flow_copies != nullptr && config_.any_flow_copies();
  if (may_be_idle && facts.no_topics_excuse == NoTopicsExcuse::kNone)
    facts.no_topics_excuse = NoTopicsExcuse::kOtherFlows;
  return facts;
}

bool MirrorAudit::TakePositions(TopicFacts& topic, AuditFacts& facts) const {
  std::set<int32_t> share;
  bool has_others = false, is_shared = false;
  for (auto each = parts_.partitions.lower_bound({topic.name, 0});
       each != parts_.partitions.end() && each->first.topic == topic.name; ++each) {
    const MirroredPartition& partition = *each->second;
    const int32_t index = each->first.partition;
    const bool is_elsewhere = partition.state() == MirrorState::kElsewhere;
    is_shared |= is_elsewhere;
    if (is_elsewhere && index == 0) topic.judges_settings = false;
    if (partition.state() == MirrorState::kLeftOut) continue;
    const std::optional<MirrorCheckpoint> now =
        HasPosition(partition) ? parts_.checkpoints.CheckpointNow(partition) : std::nullopt;
    if (is_elsewhere || (!now && facts.promise == Promise::kRunning)) {
      has_others = true;
      continue;
    }
    share.insert(index);
    if (!now) continue;
    ExpectedCopy& note = topic.notes[index] = ExpectedCopyOf(*now, topic.name, config_);
    if (facts.promise == Promise::kGoal) note.goal = partition.goal;
    note.has_keys_in_doubt = parts_.tombstones.IsInDoubt(partition.source) && !config_.AcceptsKeys(topic.name);
    topic.source_id = partition.source_topic_id;
    topic.copy_id = partition.target_topic_id.value_or(Uuid{});
  }
  if (is_shared) facts.no_topics_excuse = NoTopicsExcuse::kOthersCopy;
  if (has_others && share.empty()) return false;
  // The last audit of a run also judges partitions that the mirror has not heard of.
  if (is_shared || facts.promise == Promise::kRunning) topic.share = std::move(share);
  return true;
}

bool MirrorAudit::TakeSent(AuditFacts& facts) const {
  parts_.pumps.Sync();
  bool hold = true;
  for (TopicFacts& topic : facts.topics) {
    for (auto each = topic.notes.begin(); each != topic.notes.end();) {
      auto& [index, note] = *each;
      const auto found = parts_.partitions.find({topic.name, index});
      const MirroredPartition* const partition = found == parts_.partitions.end() ? nullptr : found->second.get();
      if (partition != nullptr && HasPosition(*partition) && partition->target_end >= note.position().copy &&
          partition->target_topic_id.value_or(Uuid{}) == topic.copy_id) {
        // Each record that is on its way takes an offset of the source.
        note.sent_to =
            partition->target_end + std::max<int64_t>(0, partition->view().fetched_to - partition->copied_to);
        ++each;
        continue;
      }
      if (topic.share) topic.share->erase(index);
      each = topic.notes.erase(each);
      hold = false;
    }
  }
  return hold;
}

void MirrorAudit::TakeKnownPlaces(const std::vector<OpenPlace>& open, AuditFacts& facts) const {
  for (TopicFacts& topic : facts.topics) {
    const bool is_purged = config_.purged.Matches(topic.name).value_or(false);
    for (const LateStart& start : FindStartsInDoubt(topic)) {
      const auto partition = parts_.partitions.find({topic.name, start.partition});
      ExpectedCopy& note = topic.notes.at(start.partition);
      if (partition != parts_.partitions.end() && HasPosition(*partition->second))
        note.first_place = partition->second->offsets.Translate(start.first);
      // The mirror itself moves such a start into the bounds.
      if (!note.first_place && is_purged && facts.promise == Promise::kRunning)
        note.first_place = note.PlaceOf(start.first).highest;
    }
  }
  const std::map<std::string, MirroredGroup>& groups = parts_.groups.groups();
  for (const OpenPlace& place : open) {
    const auto group = groups.find(place.group->name);
    if (group == groups.end()) continue;
    const MirroredGroup::Carried* const carried =
        group->second.offsets.Find({place.topic->name, place.offset->partition.partition});
    CopyBounds& bounds = place.offset->place;
    if (carried != nullptr && carried->source == place.source)
      bounds.highest = std::clamp(carried->highest, bounds.lowest, bounds.highest);
  }
  for (GroupFacts& group : facts.groups)
    if (const auto found = groups.find(group.name);
        found != groups.end() && found->second.state == GroupState::kFailed && !found->second.is_skipped_elsewhere)
      group.refusal = absl::FailedPreconditionError(found->second.reason.Text());
}

// The checks of one audit. All arguments outlive this.
class MirrorAudit::Checks final : public AuditedCopy {
 public:
  // REQUIRES: the positions in `facts` are the present ones.
  Checks(MirrorAudit& mirror, const GroupsAtSource& groups, AuditFacts& facts)
      : mirror_(mirror),
        groups_(groups),
        facts_(facts),
        source_(mirror.tasks_, config_.source.client, parts_.clusters.source(), "source"),
        copy_(mirror.tasks_, config_.target.client, parts_.clusters.target(), "target") {
    for (const auto& [name, partition] : parts_.partitions) {
      if (!HasPosition(*partition)) continue;
      if (const std::optional<MirrorCheckpoint> now = parts_.checkpoints.CheckpointNow(*partition)) {
        MirrorCheckpoint& end = ends_[partition->target];
        end.next = now->next;
        end.producer = now->producer;
      }
    }
  }

  // Returns true if a partition has lost its position meanwhile, so that the goal cannot be judged.
  bool is_outdated() const { return is_outdated_; }

  asio::awaitable<void> Ask(AuditCheck check) override {
    if (is_outdated_) co_return;
    asio::io_context& io = mirror_.tasks_.io();
    switch (check) {
      case AuditCheck::kCopy: co_await AskCopy(); break;
      case AuditCheck::kSource: co_await source_.AskAsSource(facts_); break;
      case AuditCheck::kSizes: co_await copy_.AskSizes(facts_); break;
      case AuditCheck::kLastRecords: co_await SearchReplacedEnds(io, copy_, ends_, facts_); break;
      case AuditCheck::kGroupPlaces: co_await AskGroupPlaces(); break;
      case AuditCheck::kFirstRecords: co_await SearchStarts(io, source_.reader(), copy_.reader(), facts_); break;
      case AuditCheck::kCompaction: co_await SearchCompactedStarts(source_, copy_, facts_); break;
      case AuditCheck::kSchemas:
        if (facts_.promise == Promise::kGoal) co_await parts_.schemas.CopyLast();
        parts_.schemas.AddLatest(facts_);
        break;
      case AuditCheck::kAcls: co_await AskAcls(); break;

      case AuditCheck::kStoredMarks:  // no promise of a mirror needs these
      case AuditCheck::kSourceEpochs:
      case AuditCheck::kApplications:
      case AuditCheck::kGroupRecords:
      case AuditCheck::kLeftoverOffsets: break;
    }
  }

 private:
  asio::awaitable<void> AskCopy() {
    const MirroredTopics whole = CopiesIn(facts_, /*only_whole=*/true);
    for (TopicFacts& topic : facts_.topics) topic.judges_settings = true;  // they may excuse the start of any partition
    co_await copy_.AskAsCopy(facts_);

    is_outdated_ = !mirror_.TakeSent(facts_) && facts_.promise == Promise::kGoal;
    if (is_outdated_) co_return;

    SourceLimits limits = co_await ReadSourceLimits(mirror_.source_, facts_);
    for (TopicFacts& topic : facts_.topics) {
      topic.judges_settings = whole.contains(topic.name);
      // Even without copy_settings, a topic that the mirror creates is to get them.
      const bool are_copied = config_.copy_settings || !parts_.settings.CheckRetention(topic.copy_name).ok();
      FillAskedSettings(limits[topic.name], {config_.setting_rules, are_copied}, topic);
      topic.former = parts_.origins.FormerRetentionOf(topic.copy_name);
    }
  }

  asio::awaitable<void> AskGroupPlaces() {
    const std::set<std::string> none;
    std::vector<OpenPlace> open = PlaceGroups(groups_, groups_, none, facts_);
    if (MayBeAhead(facts_)) {
      const GroupsAtSource later = co_await mirror_.ReadGroups();
      open = PlaceGroups(groups_, later, none, facts_);
    }
    mirror_.TakeKnownPlaces(open, facts_);
    DropMissingNames(facts_);
  }

  asio::awaitable<void> AskAcls() {
    MirroredTopics topics = CopiesIn(facts_, /*only_whole=*/true);
    if (!config_.copy_acls || topics.empty()) co_return;
    facts_.acls = co_await ReadAclFacts(mirror_.source_, mirror_.target_, std::move(topics));
    if (absl::IsUnimplemented(facts_.acls->present.status())) facts_.acls.reset();  // it allows everything
  }

  MirrorAudit& mirror_;
  const MirrorConfig& config_ = mirror_.config_;
  const Parts& parts_ = mirror_.parts_;
  const GroupsAtSource& groups_;
  AuditFacts& facts_;
  AuditedCluster source_, copy_;
  CheckpointsByPartition ends_;  // only their positions and producers
  bool is_outdated_ = false;
};

asio::awaitable<std::optional<AuditReport>> MirrorAudit::Ask(Promise promise, GroupsAtSource groups) {
  std::optional<AuditFacts> listed = ListFacts(promise);
  if (!listed) co_return std::nullopt;
  AuditFacts& facts = *listed;
  const std::vector<TopicPartition> elsewhere = ListElsewhere(parts_.partitions);
  AddGroups(groups, config_, facts);

  Checks checks(*this, groups, facts);
  co_await RunChecks(checks, promise);
  if (checks.is_outdated() || tasks_.cancelled()) co_return std::nullopt;
  // A rebalance may have given this mirror partitions that the facts leave out.
  if (promise == Promise::kGoal && !std::ranges::includes(ListElsewhere(parts_.partitions), elsewhere))
    co_return std::nullopt;

  if (config_.commit_group_offsets) AddSkippedGroups(parts_.groups.groups(), facts);
  AuditReport report = Judge(facts);
  TakeReport(report);
  co_return report;
}

void MirrorAudit::TakeReport(const AuditReport& report) {
  std::vector<AuditItem> said, skipping;
  for (const AuditItem& item : report.items()) {
    // SettingSync warns of the others, but takes a setting that the target has accepted for applied.
    const bool is_of_sync = item.kind == ItemKind::kSettings && item.cause != Cause::kSettingIgnored;
    if (item.cause == Cause::kMorePartitions || (is_of_sync && config_.copy_settings)) said.push_back(item);
    if (item.kind == ItemKind::kGroup && item.cause == Cause::kAcceptedStart && skipping_.insert(item.name).second)
      skipping.push_back(item);
  }
  const std::vector<std::string> warnings = ListAuditWarnings(said);
  said_by_others_ = {warnings.begin(), warnings.end()};
  for (const AuditLine& line : SummarizeItems(skipping))
    Say({.severity = NoticeSeverity::kWarning,
         .text = absl::StrCat("group ", line.example.name, AndMore(line.items, 1), " would skip ", line.offsets,
                              " unread offsets at the target, since --start-at has left them out; ",
                              "let the consumers read them at the source before they move")});
  on_report_(report);
}

void MirrorAudit::Say(const FollowNotice& notice) const {
  if (!said_by_others_.contains(notice.text)) notice_(notice);
}

absl::Status MirrorAudit::Conclude(const AuditReport& report) {
  for (std::string& warning : report.Warnings())
    Say({.severity = NoticeSeverity::kWarning, .text = std::move(warning)});
  return report.Conclude();
}

}  // namespace slipstream
