#include "controller/embedded/cluster_core.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/topic_settings_table.h"
#include "log/base/check.h"
#include "log/base/status.h"

namespace slipstream::embedded {
namespace {

constexpr size_t kNoticesMax = 1'000;
// Storing a change uses at most one such part of a session. If it used none, a controller that always stores would
// notice no death.
constexpr int kSessionParts = 20;

absl::Status CheckClusterConfig(const ClusterConfig& config) {
  if (config.cluster_id.empty())
    return absl::InvalidArgumentError("cluster_id is empty: it must be the brokers' cluster id");
  if (config.session_timeout < std::chrono::milliseconds(10) || config.session_timeout > std::chrono::hours(24))
    return absl::InvalidArgumentError(
        absl::StrCat("session_timeout is ", config.session_timeout.count(), " ms, it must be 10 ms to 24 hours"));
  if (config.piece_bytes_max < kPieceBytesMin || config.piece_bytes_max > kPieceBytesMax)
    return absl::InvalidArgumentError(absl::StrCat("piece_bytes_max is ", config.piece_bytes_max, ", it must be ",
                                                   kPieceBytesMin, " to ", kPieceBytesMax));
  return absl::OkStatus();
}

ControllerContext LoadedContext(const StoredCluster& stored) {
  ControllerContext context = ContextOf(stored.image);
  context.controller_epoch = stored.controller_epoch;
  return context;
}

template <class Entry>
bool Differs(const std::optional<Entry>& now, const Entry* stored) {
  return stored == nullptr ? now.has_value() : now != *stored;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ClusterCore>> ClusterCore::Load(ClusterConfig config,
                                                               const std::vector<absl::string_view>& pieces) {
  SLIP_RETURN_IF_ERROR(CheckClusterConfig(config));
  StoredCluster stored;
  SLIP_ASSIGN_OR_RETURN(const PieceLog log, PieceLog::Read(pieces, stored));
  if (!stored.cluster_id.empty() && stored.cluster_id != config.cluster_id)
    return absl::FailedPreconditionError(absl::StrCat("the store belongs to cluster '", stored.cluster_id,
                                                      "', not to '", config.cluster_id,
                                                      "'; give each cluster a store of its own"));
  return std::unique_ptr<ClusterCore>(new ClusterCore(std::move(config), std::move(stored), log));
}

ClusterCore::ClusterCore(ClusterConfig config, StoredCluster stored, PieceLog pieces)
    : config_(std::move(config)),
      run_(config_.new_id()),
      stored_(std::move(stored)),
      pieces_(pieces),
      controller_(LoadedContext(stored_), {.refused = [this](const std::string& line) { Notice(line); }},
                  Announcing::kStates),
      timeouts_(config_.session_timeout),
      last_ticket_(FirstTicketOf(context().controller_epoch)) {}

NewTopicDefaults ClusterCore::TopicDefaults() const {
  NewTopicDefaults defaults{.config = config_.topic_defaults};
  if (config_.has_written_min_isr) defaults.written_min_isr = config_.topic_defaults.min_isr;
  for (const auto& [broker, live] : context().brokers) {
    const Session& session = sessions_.at(broker);
    if (session.has_written_min_isr)
      defaults.written_min_isr = std::max(defaults.written_min_isr, session.profile.min_isr);
  }
  return defaults;
}

PartitionPlan ClusterCore::CreateTopic(const WantedTopic& topic, bool validate_only) {
  // Otherwise the first brokers that find a new controller would get all replicas.
  if (topic.replicas.empty() && !context().topic_ids.contains(topic.name) && !context().awaited.empty())
    return {ExplainWaiting()};

  PartitionPlan plan = PlanTopic(topic, TopicDefaults(), context());
  if (plan.error.ok() && !validate_only)
    controller_.CreateTopic(topic.name, config_.new_id(), plan.replicas, topic.settings);
  return plan;
}

ApiError ClusterCore::WidenTopic(const std::string& topic, int32_t partitions) {
  if (!context().awaited.empty()) return ExplainWaiting();

  const PartitionPlan plan = PlanMorePartitions(topic, partitions, nullptr, TopicDefaults(), context());
  if (plan.error.ok()) controller_.AddPartitions(topic, plan.replicas);
  return plan.error;
}

ApiError ClusterCore::ExplainWaiting() const {
  return {KafkaError::kRequestTimedOut, absl::StrCat("the controller has just started, and waits for broker ",
                                                     context().awaited.begin()->value, "; try again")};
}

ApiError ClusterCore::AlterTopic(const std::string& topic, const SettingChanges& changes) {
  if (ApiError missing = CheckTopicExists(topic, context()); !missing.ok()) return missing;
  const TopicSettings before = TopicEntryOf(topic, context())->settings;
  TopicSettings after = before;
  for (const auto& [name, value] : changes) {
    if (value) {
      after[name] = *value;
    } else if (after.erase(name) == 0 && FindTopicSetting(name) == nullptr) {
      return {KafkaError::kInvalidConfig, absl::StrCat("unknown topic setting '", name, "'")};
    }
  }
  if (const absl::Status checked = CheckTopicSettings(after, before, config_.topic_defaults); !checked.ok())
    return {KafkaError::kInvalidConfig, std::string(checked.message())};
  if (ApiError few = CheckNewMinIsr(topic, after, context()); !few.ok()) return few;

  if (after != before) controller_.ConfigureTopic(topic, std::move(after));
  return {};
}

ApiError ClusterCore::DeleteTopic(const std::string& topic) {
  ApiError exists = CheckTopicExists(topic, context());
  if (exists.ok()) controller_.DeleteTopic(topic);
  return exists;
}

ApiError ClusterCore::Reassign(const TopicPartition& partition, const std::vector<BrokerId>& replicas,
                               int64_t throttle) {
  if (throttle < 1 && throttle != kNoThrottle)
    return {KafkaError::kInvalidConfig,
            absl::StrCat("the throttle is ", throttle, ": it must be at least 1 byte per second, or -1 for none")};
  if (ApiError few = CheckTarget(partition, replicas.size(), TopicDefaults(), context()); !few.ok()) return few;

  ApiError begun = controller_.Reassign(partition, replicas.empty() ? std::nullopt : std::optional(replicas));
  if (begun.ok()) throttles_[partition] = throttle;
  return begun;
}

ApiError ClusterCore::Elect(const TopicPartition& partition, Election election) {
  return controller_.ElectLeader(partition, election);
}

std::vector<Piece> ClusterCore::TakeChange(TimePoint now) {
  SLIP_CHECK(!is_storing());
  ExpireSessions(now);
  TendSurvey(now);
  Delta delta = TakeDelta();
  std::set<BrokerId> receivers = ConcernedBy(delta);
  receivers.merge(std::exchange(heard_, {}));

  Storing storing;
  storing.since = now;
  storing.unfit = context().UnfitReplicas();
  std::vector<Piece> pieces;
  int64_t version = image().version;
  const bool has_new_epoch = stored_.controller_epoch != context().controller_epoch;  // stored before any reply
  if (has_new_epoch || delta.size() > 0) {
    storing.change = StoredChange{.cluster_id = config_.cluster_id,
                                  .controller_epoch = context().controller_epoch,
                                  .follows = stored_.last_run,
                                  .run = run_,
                                  .version = ++version,
                                  .delta = std::move(delta)};
    pieces = pieces_.Append(*storing.change, stored_, config_.piece_bytes_max);
  }

  // The heads are made now, because a report that comes during the storing must not be confirmed with this change.
  for (auto& [incarnation, reply] : std::exchange(verdicts_, {})) storing.replies.push_back(std::move(reply));
  for (const BrokerId broker : receivers) {
    if (!context().IsAlive(broker)) continue;
    Session& session = sessions_.at(broker);
    ReplyHead head = HeadFor(session.profile.incarnation, session.sequence, Verdict::kStates, session.ticket);
    head.since = std::exchange(session.has_version, version);
    head.additions.survey = SurveyFor(broker, Verdict::kStates);
    head.additions.logs_to_delete = controller_.LogsToDelete(broker);
    head.additions.unfit = storing.unfit;
    head.additions.caps_min_isr = session.reads_cap;
    storing.replies.push_back({session.peer, broker, std::move(head)});
  }
  storing_ = std::move(storing);
  return pieces;
}

std::vector<AddressedReply> ClusterCore::OnStored(TimePoint now) {
  SLIP_CHECK(storing_.has_value());
  Storing done = *std::move(storing_);
  storing_.reset();
  unfit_ = std::move(done.unfit);
  if (done.change) {
    timeouts_.Excuse(std::max(done.since, now - TimePoint::duration(config_.session_timeout) / kSessionParts));
    journal_.Add(done.change->delta, image());
    ApplyChange(*std::move(done.change), stored_);
  }

  std::vector<AddressedReply> replies;
  std::map<int64_t, std::string> deltas;  // by `since`
  for (auto& [peer, broker, head] : done.replies) {
    head.version = {run_, image().version};
    if (head.verdict != Verdict::kStates) head.since = image().version;
    if (!journal_.Reaches(head.since, image())) head.since = 0;

    std::string& delta = deltas[head.since];
    if (delta.empty()) delta = EncodeDelta(journal_.Since(head.since, image()));
    replies.push_back({peer, broker, EncodeReply(head, delta)});
  }
  return replies;
}

void ClusterCore::ExpireSessions(TimePoint now) {
  for (const BrokerId broker : heard_) timeouts_.Hear(broker, now);
  const BrokerSessions::Expired expired = timeouts_.Check(now, context());
  if (expired.ends_waiting || !expired.silent.empty()) have_brokers_changed_ = true;

  if (expired.ends_waiting) {
    for (const BrokerId broker : context().awaited) Notice(timeouts_.ExplainEnd(broker, context()));
    controller_.StopWaiting();
  }
  for (const BrokerId broker : expired.silent) {
    Notice(timeouts_.ExplainEnd(broker, context()));
    controller_.OnBrokerFailed(broker);
  }
}

// A process that registers again is alive behind a firewall, so its port counts only once.
void ClusterCore::OnPortRefuses(BrokerId broker, bool was_open) {
  const bool is_awaited = context().awaited.contains(broker);
  const Registration* const known = Find(context().registrations, broker);
  if (known == nullptr || !(is_awaited || (was_open && context().IsAlive(broker)))) return;
  if (std::exchange(refusing_[broker], known->incarnation) == known->incarnation) return;

  Notice(BrokerSessions::ExplainRefusal(broker, context()));
  controller_.OnBrokerFailed(broker);
  if (is_awaited && context().awaited.empty()) controller_.StopWaiting();
  have_brokers_changed_ = true;
}

Delta ClusterCore::TakeDelta() {
  Delta delta;
  std::set<std::string> topics;
  for (const TopicPartition& partition : controller_.TakeChanged()) {
    topics.insert(partition.topic);
    const PartitionEntry* const stored = Find(image().partitions, partition);
    std::optional<PartitionEntry> entry = PartitionEntryOf(partition, context());
    if (entry && !entry->reassignment.target.empty()) {
      if (stored != nullptr) entry->throttle = stored->throttle;
      if (const int64_t* const throttle = Find(throttles_, partition)) entry->throttle = *throttle;
    }
    if (Differs(entry, stored)) delta.partitions.emplace_hint(delta.partitions.end(), partition, std::move(entry));
  }
  throttles_.clear();

  for (const std::string& topic : topics) {
    std::optional<TopicEntry> entry = TopicEntryOf(topic, context());
    if (Differs(entry, Find(image().topics, topic))) delta.topics[topic] = std::move(entry);
  }

  // A deleted topic may have left its logs to dead brokers.
  if (std::exchange(have_brokers_changed_, false) || !delta.topics.empty()) {
    AddChangedBrokers(delta);
    if (context().adoption != image().adoption) delta.adoption = context().adoption;
  }
  return delta;
}

void ClusterCore::AddChangedBrokers(Delta& delta) const {
  for (const auto& [broker, registration] : context().registrations) {
    const Session* const session = Find(sessions_, broker);
    BrokerEntry entry{.profile = session != nullptr ? session->profile : image().brokers.at(broker).profile,
                      .epoch = registration.epoch,
                      .is_alive = context().IsAlive(broker) || context().awaited.contains(broker),
                      .is_leaving = context().shutting_down.contains(broker),
                      .log_dirs = registration.log_dirs};
    if (const auto* const deleted = Find(context().deleted_logs, broker)) entry.deleted_logs = *deleted;
    const BrokerEntry* const stored = Find(image().brokers, broker);
    if (stored == nullptr || entry != *stored) delta.brokers[broker] = std::move(entry);
  }
}

// Clients ask any broker for topics and leaders. Other changes reach a broker without a replica at its next heartbeat.
std::set<BrokerId> ClusterCore::ConcernedBy(const Delta& delta) const {
  std::set<BrokerId> brokers;
  bool concerns_all = !delta.brokers.empty() || !delta.topics.empty();
  for (const auto& [partition, entry] : delta.partitions) {
    const PartitionEntry* const stored = Find(image().partitions, partition);
    if (concerns_all || !entry || stored == nullptr ||
        entry->leadership.leader_epoch != stored->leadership.leader_epoch) {
      concerns_all = true;
      break;
    }
    brokers.insert(entry->replicas.begin(), entry->replicas.end());
    brokers.insert(entry->unassigned.begin(), entry->unassigned.end());
  }

  if (concerns_all)
    for (const auto& [broker, live] : context().brokers) brokers.insert(broker);
  return brokers;
}

ReplyHead ClusterCore::HeadFor(const Uuid& incarnation, int64_t sequence, Verdict verdict, int64_t ticket) const {
  return {config_.cluster_id,
          context().controller_epoch,
          config_.session_timeout.count(),
          incarnation,
          sequence,
          verdict,
          ticket};
}

bool ClusterCore::IsApplied(int64_t version) const {
  const auto has_applied = [&](const auto& live) { return sessions_.at(live.first).applied >= version; };
  return context().awaited.empty() && std::ranges::all_of(context().brokers, has_applied);
}

void ClusterCore::Notice(std::string line) {
  if (notices_.size() == kNoticesMax) notices_.pop_front();
  notices_.push_back(std::move(line));
}

std::vector<std::string> ClusterCore::TakeNotices() {
  std::vector<std::string> lines(notices_.begin(), notices_.end());
  notices_.clear();
  return lines;
}

}  // namespace slipstream::embedded
