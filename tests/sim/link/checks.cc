#include "tests/sim/link/checks.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace slipstream::link_sim {
namespace {

constexpr size_t kUsualReplicas = 3;  // without --replication-factor

bool Names(const std::vector<std::string>& lines, const std::string& text) {
  return std::ranges::any_of(lines, [&text](const std::string& line) { return absl::StrContains(line, text); });
}

}  // namespace

LinkChecks::LinkChecks(sim::Trace& trace, const LinkOptions& options, ModelCluster& source, ModelCluster& target,
                       const Workload& workload, std::function<bool(const std::string&)> has_begun)
    : trace_(trace),
      options_(options),
      source_(source),
      target_(target),
      workload_(workload),
      has_begun_(std::move(has_begun)) {
  target.controller().on_partition = [this](const TopicPartition& name) { OnPartition(name); };
  target.on_copied = [this](const TopicPartition& name, ByteSpan batch) { OnCopied(name, batch); };
}

bool LinkChecks::IsCopy(const std::string& topic) const {
  return topic != kOffsetsTopic && source_.controller().topics().contains(topic);
}

std::vector<TopicPartition> LinkChecks::SourcePartitions() const {
  std::vector<TopicPartition> all;
  for (const auto& [name, topic] : source_.controller().topics())
    for (int32_t number = 0; IsCopy(name) && number < std::ssize(topic.partitions); ++number)
      all.push_back({name, number});
  return all;
}

// Nothing in a simulation makes a copy differ, so the advice is never right.
void LinkChecks::OnNotice(const std::string& line) {
  if (absl::StrContains(line, "to copy it again")) trace_.Report("ADVICE", line);
}

void LinkChecks::OnPromoteStarts(const Promise& promise) {
  promoted_now_ = promise;
  std::erase_if(guarded_, [&promise](const TopicPartition& name) { return promise.Covers(name.topic); });
}

void LinkChecks::OnPartition(const TopicPartition& name) {
  const PartitionState& state = *target_.controller().Find(name);
  const std::string text = absl::StrCat(name.ToString(), ": ", state.ToString());
  trace_.Tell(text);
  if (!IsCopy(name.topic) || has_begun_(name.topic)) return;
  if (!Has(state.replicas, kLink) || Has(state.removing, kLink))
    trace_.Report("UNCHANGED", absl::StrCat("before the point of no return: ", text));
  const bool has_others = !Except(state.isr, {kLink}).empty() || !Except(state.eligible, {kLink}).empty();
  if (has_others && guarded_.contains(name)) trace_.Report("LEADER", absl::StrCat("before a promote: ", text));
  if (has_others || state.leader != kLink) return;
  was_alone_.insert(name);
  if (!promoted_now_ || !promoted_now_->Covers(name.topic)) guarded_.insert(name);
}

void LinkChecks::OnCopied(const TopicPartition& name, ByteSpan batch) {
  const RecordBatchView view(batch);
  const std::string text = absl::StrCat(name.ToString(), " at offset ", view.base_offset().value);
  copied_[name] = std::max(copied_[name], view.next_offset());
  if (!was_alone_.contains(name)) trace_.Report("LEADER", absl::StrCat(text, " is copied while others could lead"));
  const bool is_of_source =
      std::ranges::any_of(source_.LogOf(kSourceBroker, name).batches(), [&view](const ModelLog::Batch& stored) {
        const RecordBatchView original = stored.view();
        return original.base_offset() == view.base_offset() && original.crc() == view.crc() && view.CrcValid();
      });
  const bool has_no_records = view.is_control() || view.record_count() == 0;
  if (!is_of_source && !(has_no_records && has_begun_(name.topic)))
    trace_.Report("COPY", absl::StrCat(text, " differs from the source"));
}

void LinkChecks::TakeStock(Promise& promise) const {
  promise.group_offsets.clear();
  for (const TopicPartition& name : SourcePartitions())
    if (promise.Covers(name.topic)) promise.ends[name] = source_.LogOf(kSourceBroker, name).end();
  if (!options_.source.has_group || promise.without_source) return;
  // After an earlier promote of a topic, its offsets at the target belong to the target's consumers.
  for (const auto& [name, offset] : source_.groups()[kReaders])
    if (promise.Covers(name.topic) && !delivered_.contains(name)) promise.group_offsets[name] = offset.offset;
}

void LinkChecks::CheckDelivered(const Promise& promise, const std::vector<std::string>& lines) {
  const std::map<TopicPartition, Offset> delivered_earlier = delivered_;
  for (const TopicPartition& name : SourcePartitions()) {
    if (!promise.Covers(name.topic) || delivered_.contains(name)) continue;
    const Offset promised = promise.ends.contains(name) && !promise.without_source ? promise.ends.at(name) : Offset{0};
    const bool has_topic = target_.controller().topics().contains(name.topic);
    if (has_topic && name.partition == 0) CheckSettings(promise, name.topic, lines);

    // The link has handed such a topic over, so it can only report what the source adds.
    const bool was_promoted = delivered_earlier.contains({name.topic, 0});
    const bool must_be_named = promise.without_source ? promise.heard_of.contains(name) : promised > Offset{0};
    if (target_.controller().Find(name) != nullptr)
      CheckHandedOver(name, std::max(promised, copied_[name]));
    else if (!promise.without_source && promise.ends.contains(name) && !was_promoted)
      trace_.Report("ALL", absl::StrCat("promote has ended with 0, and the target lacks ", name.ToString()));
    else if (must_be_named && !Names(lines, has_topic ? name.ToString() : name.topic))
      trace_.Report("NAMED", absl::StrCat("promote does not say that the target lacks ", name.ToString()));
    else if (must_be_named && was_promoted)
      delivered_[name] = Offset{0};  // a promote that has nothing left to do need not name it again
  }
  for (const auto& [name, offset] : promise.group_offsets)
    if (target_.groups()[kReaders][name].offset < offset)
      trace_.Report("ALL", absl::StrCat("the group lacks its offset in ", name.ToString()));
}

void LinkChecks::CheckHandedOver(const TopicPartition& name, Offset end) {
  const PartitionState& state = *target_.controller().Find(name);
  const std::string text = absl::StrCat("after promote, ", name.ToString(), " (", state.ToString(), ")");
  delivered_[name] = end;
  if (Has(state.replicas, kLink)) return trace_.Report("ENDS", absl::StrCat(text, " is still with the link"));
  for (const BrokerId broker : state.isr.empty() ? state.eligible : state.isr) {
    const ModelLog& log = target_.LogOf(broker, name);
    if (log.end() < end)
      trace_.Report(
          "ALL", absl::StrCat(text, " ends at ", log.end().value, " on broker ", broker.value, ", not at ", end.value));
    if (broker != state.leader) continue;
    if (!log.open_transactions().empty()) trace_.Report("OPEN", absl::StrCat(text, " has an open transaction"));
    CheckProducerIds(name, log);
    CheckRunningProducers(name, log);
  }
}

void LinkChecks::CheckSettings(const Promise& promise, const std::string& topic,
                               const std::vector<std::string>& lines) {
  const bool was_never_stored = std::ranges::any_of(lines, [&topic](const std::string& line) {
    return line.starts_with(absl::StrCat("topic ", topic, " ")) && absl::StrContains(line, "no link has stored");
  });
  if (promise.without_source && was_never_stored) return;
  const std::map<std::string, std::string>& has = target_.controller().topics().at(topic).settings;
  for (const auto& [setting, value] : source_.controller().topics().at(topic).settings)
    if (!has.contains(setting) || has.at(setting) != value)
      trace_.Report("SETTINGS", absl::StrCat("after promote, ", topic, " lacks ", setting, "=", value));
}

void LinkChecks::CheckProducerIds(const TopicPartition& name, const ModelLog& log) {
  int64_t next = target_.controller().next_producer_id();
  for (const auto& [id, broker] : target_.brokers())
    if (!broker.producer_ids.empty()) next = std::min(next, broker.producer_ids.back());
  for (const ModelLog::Batch& batch : log.batches())
    if (const int64_t known = batch.view().producer_id(); known >= next)
      return trace_.Report("IDS",
                           absl::StrCat(name.ToString(), " knows producer ", known, ", and a new one gets ", next));
}

// A broker remembers the last five batches of a producer's present epoch.
void LinkChecks::CheckRunningProducers(const TopicPartition& name, const ModelLog& log) {
  for (const int64_t producer : workload_.target_producers()) {
    int16_t epoch = -1;
    int forgotten_after = 0;  // further batches
    for (const ModelLog::Batch& stored : log.batches()) {
      const RecordBatchView batch = stored.view();
      if (batch.producer_id() != producer) continue;
      if (std::exchange(epoch, batch.producer_epoch()) != batch.producer_epoch()) forgotten_after = 0;
      if (!batch.is_control()) forgotten_after = batch.record_count() > 0 ? 5 : forgotten_after - 1;
    }
    if (forgotten_after > 0)
      trace_.Report("IDS", absl::StrCat(name.ToString(), " remembers records of producer ", producer,
                                        ", which runs at the target"));
  }
}

void LinkChecks::CheckGone(const std::vector<std::string>& lines) {
  if (target_.controller().brokers().contains(kLink) && !Names(lines, "may still get partitions"))
    trace_.Report("GONE", "after promote, the link is still registered");

  for (const auto& [name, topic] : target_.controller().topics())
    for (const PartitionState& state : topic.partitions)
      if (Has(state.replicas, kLink) && !Names(lines, "is still a replica of"))
        trace_.Report("GONE", absl::StrCat("after promote, ", name, " (", state.ToString(), ") is with the link"));
}

void LinkChecks::CheckUnchanged() {
  for (const auto& [name, topic] : target_.controller().topics()) {
    if (!IsCopy(name) || has_begun_(name)) continue;
    for (const auto& [setting, value] : {std::pair("retention.ms", "-1"), std::pair("min.insync.replicas", "1")})
      if (!topic.settings.contains(setting) || topic.settings.at(setting) != value)
        trace_.Report("UNCHANGED", absl::StrCat("the copy ", name, " has lost ", setting, "=", value));
  }
}

bool LinkChecks::WaitsForBroker() const {
  for (const auto& [name, topic] : target_.controller().topics())
    for (const PartitionState& state : topic.partitions)
      if (state.leader == kNoLeader && !workload_.foreign_topics().contains(name) && !Has(state.eligible, kLink) &&
          (state.last_leader != kLink || !state.eligible.empty()))
        return true;
  return false;
}

std::optional<sim::Violation> LinkChecks::CheckReplicas(const TopicPartition& name, size_t least, size_t most) const {
  const PartitionState& state = *target_.controller().Find(name);
  const Brokers own = Except(state.replicas, {kLink});
  std::set<std::optional<std::string>> racks;
  for (const BrokerId broker : own) racks.insert(target_.brokers().at(broker).rack);
  const bool is_copied = IsCopy(name.topic) && !has_begun_(name.topic);
  const auto broken = [&](const char* rule, const char* what) {
    return sim::Violation{rule, absl::StrCat(name.ToString(), " (", state.ToString(), ") ", what)};
  };
  if (state.is_reassigned()) return broken("LIVE", "is still being reassigned");
  if (is_copied && (state.leader != kLink || state.isr.size() != 1)) return broken("LIVE", "is not the link's alone");
  if (!is_copied && own != state.replicas) return broken("LIVE", "is still with the link");
  if (!is_copied && state.isr.size() != own.size()) return broken("LIVE", "is not in sync");
  if (own.size() < least || own.size() > most) return broken("REPLICAS", "has the wrong number of replicas");
  if (racks.size() < std::min(own.size(), static_cast<size_t>(options_.target.racks)))
    return broken("RACKS", "could be in more racks");
  return std::nullopt;
}

std::optional<sim::Violation> LinkChecks::FindUnsettled() {
  const auto asked = static_cast<size_t>(std::max<int16_t>(options_.target.replication_factor, 0));
  const size_t least = asked > 0 ? asked : std::min(kUsualReplicas, static_cast<size_t>(options_.target.brokers));
  for (const TopicPartition& name : SourcePartitions()) {
    const bool is_copied = !has_begun_(name.topic);
    const PartitionState* const state = target_.controller().Find(name);
    if (state == nullptr && is_copied)
      return sim::Violation{"LIVE", absl::StrCat("the target lacks ", name.ToString())};
    if (state == nullptr) continue;
    if (auto broken = CheckReplicas(name, least, asked > 0 ? asked : kUsualReplicas)) return broken;
    const Offset end = is_copied ? source_.LogOf(kSourceBroker, name).end() : delivered_[name];
    for (const BrokerId broker : Except(state->replicas, {kLink}))
      if (target_.LogOf(broker, name).end() < end)
        return sim::Violation{is_copied ? "LIVE" : "ALL", absl::StrCat(name.ToString(), " does not reach ", end.value,
                                                                       " on broker ", broker.value)};
  }
  for (const auto& [topic, replicas] : workload_.foreign_topics())
    for (int32_t number = 0; target_.controller().Find({topic, number}) != nullptr; ++number)
      if (auto broken = CheckReplicas({topic, number}, replicas, replicas)) return broken;
  return std::nullopt;
}

}  // namespace slipstream::link_sim
