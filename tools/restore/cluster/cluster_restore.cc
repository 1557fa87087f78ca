#include "tools/restore/cluster/cluster_restore.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <utility>

#include "audit/audited_cluster.h"
#include "audit/deletion_rules.h"
#include "audit/judge.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/deletion_settings.h"
#include "tools/mirror/proof/restored_copy.h"
#include "tools/restore/cluster/record_restore.h"
#include "tools/restore/cluster/restore_claim.h"
#include "tools/restore/cluster/restore_facts.h"
#include "tools/restore/cluster/restored_groups.h"
#include "tools/restore/cluster/restored_topics.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kRestoreAuditPatience{30};           // longer than the election after a broker's crash
constexpr std::chrono::milliseconds kSecondRestoreAuditAfter{500};  // a broker may not know a new topic or setting yet

absl::Status TopicIsInUse(const std::string& topic, absl::string_view how) {
  return absl::FailedPreconditionError(absl::StrCat("topic ", topic, " of the target ", how,
                                                    "; choose another name with --topic-prefix or --rename OLD=NEW, "
                                                    "or write after its records with --append"));
}

}  // namespace

ClusterRestore::ClusterRestore(asio::io_context& io, const MirrorConfig& config, RestoreTarget& target,
                               const RestoreOrder& order, FixedSource& source)
    : io_(io), config_(config), target_(target), order_(order), source_(source) {
  for (const auto& [topic, metadata] : source.metadata().topics) {
    for (const auto& [number, leader] : metadata.partitions) {
      const TopicPartition from{topic, number}, to{order.topics.at(topic).target, number};
      RestoredPartition& partition = partitions_.try_emplace(from, from, to, source.StartOf(from)).first->second;
      if (order.commits.contains(from)) partition.commits = order.commits.at(from);
      if (target.checkpoints().contains(to)) partition.checkpoint = target.checkpoints().at(to);
    }
  }
}

asio::awaitable<absl::Status> ClusterRestore::Check() {
  SLIP_CO_RETURN_IF_ERROR(co_await CheckTopics());
  co_return co_await CheckGroups();
}

asio::awaitable<absl::Status> ClusterRestore::CheckTopics() {
  std::vector<TopicPartition> unnoted;
  std::vector<std::pair<const RestoredTopic*, std::vector<TopicPartition>>> with_others;
  for (const auto& [name, topic] : order_.topics) {
    const auto there = target_.metadata().topics.find(topic.target);
    if (there == target_.metadata().topics.end()) continue;
    const auto count = std::ssize(there->second.partitions);
    bool has_checkpoints = false;
    std::vector<TopicPartition> others;
    for (const auto& [number, leader] : there->second.partitions) {
      const TopicPartition partition{topic.target, number};
      const auto checkpoint = target_.checkpoints().find(partition);
      const bool is_noted = checkpoint != target_.checkpoints().end();
      const bool is_same =
          is_noted && checkpoint->second.point == order_.point && checkpoint->second.source_topic == name;
      if (!partitions_.contains({name, number})) {
        if (!is_same) others.push_back(partition);
      } else if (!is_noted) {
        unnoted.push_back(partition);
      } else if (!is_same) {
        co_return TopicIsInUse(topic.target, "was restored from another restore point, backup or topic");
      } else if (const std::string& flags = checkpoint->second.range_flags; flags != order_.range_flags) {
        co_return TopicIsInUse(topic.target,
                               flags.empty() ? "was restored without a range" : "was restored with " + flags);
      } else {
        has_checkpoints = true;
      }
    }
    if (has_checkpoints) continue;
    if (count > topic.partitions)
      co_return TopicIsInUse(topic.target, absl::StrCat("has ", count, " partitions instead of ", topic.partitions));
    if (!others.empty()) with_others.emplace_back(&topic, std::move(others));
  }
  const auto ends = co_await EndsOfEmpty(std::move(unnoted));
  if (!ends.ok()) co_return ends.status();
  for (const auto& [topic, others] : with_others)
    SLIP_CO_RETURN_IF_ERROR(co_await CheckOtherPartitions(*topic, others));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> ClusterRestore::CheckOtherPartitions(const RestoredTopic& topic,
                                                                   std::vector<TopicPartition> others) {
  bool has_records = false;
  SettingsByTopic present;
  const std::vector<std::string> names(1, topic.target);
  const RestoreTarget::Step look = [&]() -> asio::awaitable<absl::Status> {
    const PartitionReader::Offsets starts = co_await target_.reader().StartsOf(others);
    const PartitionReader::Offsets ends = co_await target_.reader().EndsOf(others);
    for (const TopicPartition& partition : others) {
      SLIP_CO_ASSIGN_OR_RETURN(const Offset start, starts.at(partition));
      SLIP_CO_ASSIGN_OR_RETURN(const Offset end, ends.at(partition));
      has_records |= end > start;
    }
    if (!has_records) co_return absl::OkStatus();
    SLIP_CO_ASSIGN_OR_RETURN(present, co_await ReadSettingsOf(target_.admin(), names));
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(look));
  if (!has_records) co_return absl::OkStatus();
  for (const auto& [name, value] : topic.settings)
    if (DeletesMore(name, value, present[topic.target][name].value))
      co_return TopicIsInUse(topic.target, absl::StrCat("has records in other partitions, which ", name, "=", value,
                                                        " of this restore point could delete"));
  target_.Warn(absl::StrCat("topic ", topic.target,
                            " has records in other partitions, and gets the settings of this restore point"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> ClusterRestore::CheckGroups() {
  std::set<std::string> groups;
  for (const auto& [name, partition] : partitions_)
    for (const RestoredCommit& commit : partition.commits)
      if (commit.is_chosen && !partition.is_begun()) groups.insert(commit.group);
  SLIP_CO_ASSIGN_OR_RETURN(const auto active, co_await FindGroupsWithMembers(target_, std::move(groups)));
  if (active.empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      active.size() == 1 ? "group " : "groups ", absl::StrJoin(active, ", "), active.size() == 1 ? " has" : " have",
      " members, which would read the restored records again or skip them; stop the consumers, or add --no-groups"));
}

asio::awaitable<absl::StatusOr<std::map<TopicPartition, Offset>>> ClusterRestore::EndsOfEmpty(
    std::vector<TopicPartition> partitions) {
  std::map<TopicPartition, Offset> empty;
  const RestoreTarget::Step look = [&]() -> asio::awaitable<absl::Status> {
    const PartitionReader::Offsets starts = co_await target_.reader().StartsOf(partitions);
    const PartitionReader::Offsets ends = co_await target_.reader().ReplicatedEndsOf(partitions);
    for (const TopicPartition& partition : partitions) {
      SLIP_CO_ASSIGN_OR_RETURN(const Offset start, starts.at(partition));
      SLIP_CO_ASSIGN_OR_RETURN(empty[partition], ends.at(partition));
      if (empty[partition] > start) co_return TopicIsInUse(partition.topic, "has records");
    }
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(look));
  co_return empty;
}

asio::awaitable<absl::Status> ClusterRestore::Run(const std::function<void()>& on_progress, OpenTransactions open) {
  RestoredTopics topics(target_);
  SLIP_CO_ASSIGN_OR_RETURN(auto settings, co_await topics.Prepare(TopicsAt(RestoreStep::kWriting)));
  SLIP_CO_ASSIGN_OR_RETURN(retention_, co_await topics.FallBackToSourceRetention(TopicsAt(RestoreStep::kWriting)));
  for (auto& [name, partition] : partitions_) {
    // The topic's own policy is not asked for again once it has its records.
    const SettingValues& wanted = order_.topics.at(name.topic).settings;
    const std::string policy = settings[partition.copy.target.topic][kCleanupPolicy].value.value_or(
        wanted.contains(kCleanupPolicy) ? wanted.at(kCleanupPolicy) : "");
    partition.is_compacted = IsCompacting(policy);
  }
  SLIP_CO_RETURN_IF_ERROR(co_await BeginPartitions());
  RecordRestore records(io_, config_, target_, source_, partitions_);
  records.NoteOpenTransactions(std::move(open));
  SLIP_CO_RETURN_IF_ERROR(co_await records.Run(on_progress));

  const std::vector<const RestoredTopic*> written = TopicsAt(RestoreStep::kWritten);
  SLIP_CO_RETURN_IF_ERROR(co_await topics.Configure(written));
  const RestoreTarget::Step refresh = [this] { return target_.Refresh(); };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(refresh));
  const std::set<const RestoredTopic*> configured(written.begin(), written.end());
  for (auto& [name, partition] : partitions_) {
    const RestoredTopic& topic = order_.topics.at(name.topic);
    if (!configured.contains(&topic)) continue;
    partition.BecomeConfigured();
    partition.checkpoint.limits = topics.LimitsLeftOn(topic);
    // This run may end before its audit, and the next one must not take further partitions for the work of clients.
    const auto there = target_.metadata().topics.find(topic.target);
    partition.checkpoint.is_short |=
        there != target_.metadata().topics.end() && std::ssize(there->second.partitions) > topic.partitions;
  }
  SLIP_CO_RETURN_IF_ERROR(co_await StoreChangedCheckpoints(target_, partitions_));
  const absl::Status acls = co_await topics.CreateAcls(TopicsAt(RestoreStep::kConfigured));
  SLIP_CO_ASSIGN_OR_RETURN(const RestoredGroups groups, co_await RestoreGroups(target_, partitions_));
  groups_ = groups.set;
  failed_groups_ = groups.refused;
  co_return acls;
}

asio::awaitable<absl::Status> ClusterRestore::BeginPartitions() {
  std::vector<TopicPartition> fresh;
  for (const auto& [name, partition] : partitions_)
    if (!partition.is_begun()) fresh.push_back(partition.copy.target);
  if (fresh.empty()) co_return absl::OkStatus();
  const StoreFirstCheckpointsOf store = [&](ProducerStamp producer) { return StoreFirstCheckpoints(fresh, producer); };
  co_return co_await BeginWithClaim(io_, config_.target.client, target_, store);
}

asio::awaitable<absl::Status> ClusterRestore::StoreFirstCheckpoints(std::vector<TopicPartition> fresh,
                                                                    ProducerStamp producer) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<std::string> taken, co_await target_.FindBegunByOther(fresh));
  if (taken)
    co_return absl::AlreadyExistsError(absl::StrCat("another restore has just started on topic ", *taken,
                                                    "; let it finish, or run this again if it has stopped"));
  SLIP_CO_ASSIGN_OR_RETURN(const auto ends, co_await EndsOfEmpty(std::move(fresh)));
  for (auto& [name, partition] : partitions_) {
    if (partition.is_begun()) continue;
    const TopicPartition& to = partition.copy.target;
    if (!target_.metadata().LeaderOf(to))
      co_return absl::NotFoundError(absl::StrCat("topic ", to.topic, " was deleted"));
    partition.checkpoint = {.point = order_.point,
                            .words = order_.words,
                            .source_topic = name.topic,
                            .target_topic_id = target_.metadata().topics.at(to.topic).topic_id,
                            .first = ends.at(to),
                            .producer = producer,
                            .epoch_start = ends.at(to),
                            .next = {partition.start, ends.at(to)}};
    partition.checkpoint.source_topic_id = order_.topics.at(name.topic).source_id;
    partition.checkpoint.range_flags = order_.range_flags;
    if (order_.ranges.contains(name)) partition.checkpoint.range = order_.ranges.at(name);
    partition.is_checkpoint_stored = false;
  }
  co_return co_await StoreChangedCheckpoints(target_, partitions_);
}

asio::awaitable<AuditFacts> ClusterRestore::AskTarget() {
  AuditFacts facts = ExpectRestored(order_, partitions_, target_.checkpoints());
  TaskGroup tasks(io_);
  AuditedCluster cluster(tasks, config_.target.client, target_.metadata(), "target", kRestoreAuditPatience);
  RestoredCopy copy(cluster, facts);
  co_await RunChecks(copy, facts.promise);
  std::set<std::string> written;  // by an earlier run, at which the target may have refused endless retention
  for (const auto& [partition, checkpoint] : target_.checkpoints())
    if (checkpoint.step != RestoreStep::kWriting) written.insert(partition.topic);
  for (const auto& [partition, checkpoint] : target_.checkpoints())
    if (checkpoint.step == RestoreStep::kWriting) written.erase(partition.topic);
  for (TopicFacts& topic : facts.topics)
    if (retention_ != RestoredRetention::kEndless || written.contains(topic.copy_name))
      AllowSourceRetention(order_.topics.at(topic.name), /*may_have_expired=*/topic.is_handed_over, topic);
  co_return facts;
}

asio::awaitable<AuditReport> ClusterRestore::Audit() {
  AuditFacts facts = co_await AskTarget();
  AuditReport report = Judge(facts);
  if (!report.holds() && report.Count(Verdict::kBehind) + report.Count(Verdict::kShort) > 0) {
    co_await NoteShortTopics(report);  // the run may be stopped before its second audit
    NoteMissingOffsets(facts.groups, partitions_);
    const absl::StatusOr<RestoredGroups> again = co_await RestoreGroups(target_, partitions_);
    if (again.ok()) groups_ = std::min(groups_ + again->set, facts.groups.size());
    InterruptibleSleep pause(io_.get_executor());
    if (!report.is_only_behind()) co_await pause.For(kSecondRestoreAuditAfter);
    facts = co_await AskTarget();
    report = Judge(facts);
  }
  co_await NoteShortTopics(report);
  co_return report;
}

asio::awaitable<void> ClusterRestore::NoteShortTopics(const AuditReport& report) {
  std::set<std::string> short_topics;
  for (const AuditItem& item : report.items())
    if (item.fails && item.verdict() == Verdict::kShort &&
        (item.kind == ItemKind::kTopic || item.kind == ItemKind::kPartition))
      short_topics.insert(item.name);
  for (auto& [name, partition] : partitions_) {
    const auto before = target_.checkpoints().find(partition.copy.target);
    if (before != target_.checkpoints().end() && before->second.is_handed_over()) continue;
    const bool is_short = short_topics.contains(name.topic) || (partition.checkpoint.is_short && !report.holds());
    if (std::exchange(partition.checkpoint.is_short, is_short) != is_short) partition.is_checkpoint_stored = false;
  }
  (co_await StoreChangedCheckpoints(target_, partitions_)).IgnoreError();  // the report says more
}

std::vector<const RestoredTopic*> ClusterRestore::TopicsAt(RestoreStep step) const {
  std::map<std::string, RestoreStep> earliest;
  for (const auto& [name, partition] : partitions_) {
    RestoreStep& of_topic = earliest.try_emplace(name.topic, partition.checkpoint.step).first->second;
    of_topic = std::min(of_topic, partition.checkpoint.step);
  }
  std::vector<const RestoredTopic*> topics;
  for (const auto& [topic, at] : earliest)
    if (at == step) topics.push_back(&order_.topics.at(topic));
  return topics;
}

ClusterRestoreTotals ClusterRestore::Totals() const {
  ClusterRestoreTotals totals = TotalsOf(partitions_);
  totals.groups = groups_;
  totals.failed_groups = failed_groups_;
  totals.retention = retention_;
  return totals;
}

ClusterRestoreTotals TotalsOf(const RestoredPartitions& partitions) {
  ClusterRestoreTotals totals;
  for (const auto& [name, partition] : partitions) {
    totals.bytes += partition.copy.bytes;
    totals.records += partition.copy.records;
    if (partition.is_begun())
      totals.records_in_all += static_cast<uint64_t>(partition.checkpoint.next.target - partition.checkpoint.first);
    if (!partition.copy.needs_help()) continue;
    ++totals.failed_partitions;
    if (TroubleOf(partition.copy.reason()) == TroubleKind::kDiverged) ++totals.spoiled_partitions;
    totals.first_failure.Update(partition.copy.reason());
  }
  return totals;
}

}  // namespace slipstream
