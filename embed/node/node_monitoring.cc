// NodeEngine: its health, and its metrics.
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <format>
#include <iterator>
#include <utility>

#include "embed/node/node_engine.h"

namespace slipstream::node {
namespace {

constexpr size_t kProblemsMax = 20;

const char* ExplainPhase(embedded::MemberPhase phase) {
  using enum embedded::MemberPhase;
  switch (phase) {
    case kActive: return nullptr;
    case kJoining: return "this node has not joined the cluster yet";
    case kRefused:
      return "this node and the controller refuse each other: the controller's store is lost, outdated or another one, "
             "or an adoption is under way. Use the right store, or call Adopt";
    case kReplaced: return "a newer process has the id of this node";
    default: return "this node is closing";
  }
}

// Returns true if the partition takes writes.
bool CheckPartition(const controller::View::Partition& partition, bool is_alone, std::vector<std::string>& problems) {
  const Replicas::State& state = partition.state;
  const auto report = [&](absl::string_view what, const std::vector<int32_t>& nodes) {
    if (!nodes.empty())
      problems.push_back(absl::StrCat(Describe(state.partition), " ", what, " node ", absl::StrJoin(nodes, ", ")));
  };
  std::vector<int32_t> behind = state.replicas;
  std::erase_if(behind, [&](int32_t node) { return std::ranges::contains(state.isr, node); });
  const auto replicas = state.earlier_replicas > 0 ? state.earlier_replicas : std::ssize(state.replicas);
  const bool has_enough = std::ssize(state.isr) >= std::min<int64_t>(state.min_isr, replicas);

  if (state.leader < 0) {
    report("has no leader. Its replicas are on", state.replicas);
    return false;
  }
  report(has_enough ? "is not in sync on" : "takes no writes, because it is not in sync on", behind);
  report("has a table that is loading, a damaged log, or has not reported yet on", partition.unfit);
  if (!is_alone && replicas <= std::max(state.min_isr, 1))
    report("has no replica to spare, so Reassign it to more. Its writes stop without", state.replicas);
  return has_enough;
}

class MetricsText {
 public:
  void Begin(std::string_view name, std::string_view type, std::string_view help) {
    name_ = name;
    std::format_to(std::back_inserter(text_), "# HELP slipstream_{0} {1}\n# TYPE slipstream_{0} {2}\n", name, help,
                   type);
  }
  void Add(auto value, const std::string& labels = "", std::string_view suffix = "") {
    std::format_to(std::back_inserter(text_), "slipstream_{}{}{} {}\n", name_, suffix,
                   labels.empty() ? "" : "{" + labels + "}", value);
  }
  void One(std::string_view name, std::string_view help, uint64_t value) {
    Begin(name, name.ends_with("_total") ? "counter" : "gauge", help);
    Add(value);
  }
  std::string Take() { return std::move(text_); }

 private:
  std::string text_, name_;
};

void AddCallMetrics(const CallFigures& figures, MetricsText& text) {
  const std::pair<const char*, const CallTimes&> calls[] = {
      {R"(call="append")", figures.append}, {R"(call="read")", figures.read},
      {R"(call="get")", figures.get},       {R"(call="scan")", figures.scan},
      {R"(call="commit")", figures.commit}, {R"(call="administer")", figures.administer}};
  constexpr double kUsPerSecond = 1e6;

  text.Begin("node_call_duration_seconds", "histogram", "Time of this node's calls, with their retries.");
  for (const auto& [call, times] : calls) {
    uint64_t count = 0;
    for (size_t i = 0; i < times.counts.size(); ++i) {
      const std::string bound = i < CallTimes::kBoundsUs.size()
                                    ? absl::StrCat(static_cast<double>(CallTimes::kBoundsUs[i]) / kUsPerSecond)
                                    : "+Inf";
      text.Add(count += times.counts[i], absl::StrCat(call, R"(,le=")", bound, "\""), "_bucket");
    }
    text.Add(static_cast<double>(times.sum_us) / kUsPerSecond, call, "_sum");
    text.Add(count, call, "_count");
  }
  text.Begin("node_call_failures_total", "counter", "Calls that have failed.");
  for (const auto& [call, times] : calls) text.Add(times.failures.load(), call);
  text.One("node_conflicts_total", "Commits whose transaction had to run again.", figures.commit.conflicts);
  text.One("node_waiting_bytes", "Memory of the calls that wait.", figures.waiting.bytes());
}

void AddReplicaMetrics(const std::vector<Replicas::Replica>& replicas, MetricsText& text) {
  const auto add = [&](std::string_view name, std::string_view help, auto value_of) {
    text.Begin(name, "gauge", help);
    for (const Replicas::Replica& replica : replicas) {  // the name of a topic needs no escapes
      const Replicas::Partition& partition = replica.state.partition;
      text.Add(value_of(replica), std::format(R"(topic="{}",partition="{}")", partition.topic, partition.index));
    }
  };
  add("node_log_start_offset", "First offset of this node's replica.", std::mem_fn(&Replicas::Replica::log_start));
  add("node_log_end_offset", "Next offset of this node's replica.", std::mem_fn(&Replicas::Replica::log_end));
  add("node_high_watermark", "Offset below which all in-sync replicas have the records.",
      std::mem_fn(&Replicas::Replica::high_watermark));
  add("node_in_sync_replicas", "Size of the ISR.", [](const auto& replica) { return replica.state.isr.size(); });
  add("node_leader", "1 if this node leads the partition.",
      [](const auto& replica) { return replica.role == Replicas::Replica::Role::kLeader ? 1 : 0; });
}

}  // namespace

Node::Health NodeEngine::health() {
  const ControllerLink::Contact contact = link_->contact();
  Node::Health health{.controller = contact.controller, .essential_node = essential_node_};
  std::vector<std::string>& problems = health.problems;

  const char* const phase = ExplainPhase(is_running_ ? member_->phase() : embedded::MemberPhase::kLeft);
  if (phase != nullptr) problems.emplace_back(phase);
  if (const std::string problem = whereabouts_.store_problem(); !problem.empty())
    problems.push_back(absl::StrCat("the controller's store cannot be used: ", problem));
  if (contact.controller < 0)
    problems.push_back(
        absl::StrCat("no controller serves this node, so no leader is replaced, no ISR changes, and administration "
                     "waits. Writes stop if a replica fails. The cause: ",
                     contact.problem));

  health.is_ready = phase == nullptr;
  for (const std::string& name : cluster().topics()) {
    controller::View::Topic topic;
    if (!cluster().DescribeTopic(name, topic).ok()) continue;
    for (const controller::View::Partition& partition : topic.partitions)
      health.is_ready = CheckPartition(partition, is_alone_, problems) && health.is_ready;
  }
  problems.append_range(tables_->problems());
  for (const Replicas::Partition& partition : replicas().unwritable())
    problems.push_back(absl::StrCat("this node cannot write ", Describe(partition), "; look at its disk"));

  health.may_restart = problems.empty();
  if (problems.size() > kProblemsMax) problems.resize(kProblemsMax);
  return health;
}

std::string NodeEngine::Metrics() {
  const Node::Health now = health();
  const Replicas::Counters counters = replicas().counters();
  MetricsText text;
  text.One("node_ready", "1 if this node has joined, and all partitions take writes.", now.is_ready ? 1 : 0);
  text.One("node_may_restart", "1 if any one node may stop now.", now.may_restart ? 1 : 0);
  text.One("node_has_controller", "1 if a controller replies.", now.controller >= 0 ? 1 : 0);
  text.One("node_is_controller", "1 if this node is the controller.", now.controller == self_.value ? 1 : 0);
  text.One("node_under_replicated_partitions", "Led partitions with a replica outside the ISR.",
           counters.under_replicated);
  text.One("node_failed_replicas", "Replicas whose log cannot be used.", counters.failed_replicas);
  text.One("node_isr_shrinks_total", "Followers that have left the ISR of a led partition.", counters.isr_shrinks);
  text.One("node_replication_in_bytes_total", "Fetched from leaders.", counters.replication_bytes_in);
  text.One("node_replication_out_bytes_total", "Sent to followers.", counters.replication_bytes_out);
  AddCallMetrics(figures_, text);
  AddReplicaMetrics(replicas().replicas(), text);
  return text.Take();
}

}  // namespace slipstream::node
