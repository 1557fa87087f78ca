#include "commands.h"

#include <charconv>
#include <limits>
#include <sstream>

#include "values.h"

namespace key_value {
namespace {

using Cluster = Node::Cluster;

std::string JoinIds(const std::vector<int32_t>& ids) {
  std::string list;
  for (const int32_t id : ids) list += (list.empty() ? "" : ",") + std::to_string(id);
  return list.empty() ? "none" : list;
}

// Returns nullopt unless the list is like "1,2,3".
std::optional<std::vector<int32_t>> ParseIds(const std::string& list) {
  std::vector<int32_t> ids;
  for (const std::string& text : SplitAtCommas(list)) {
    const std::optional<int32_t> id = ParseNumber(text, std::numeric_limits<int32_t>::max());
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  if (ids.empty()) return std::nullopt;
  return ids;
}

Cluster::Settings SettingsOfTopic() { return {{"cleanup.policy", "compact"}, {"segment.bytes", "16777216"}}; }

Message NoIds(const std::string& text) { return {kFailed, "'" + text + "' is no list of node ids, such as 1,2,4"}; }

Message Create(Node& node, const Call& /*call*/) {
  return ToResponse(node.CreateTopic({.name = kValues.topic, .settings = SettingsOfTopic()}, kCallTimeout));
}

Message DescribeCluster(Node& node, const Call& /*call*/) {
  const Node::Health health = node.health();
  if (health.controller < 0) return {kRetry, health.problems.back()};
  std::string lines = "node " + std::to_string(health.controller) + " is the controller\n";
  for (const Cluster::Broker& broker : node.cluster().brokers())
    lines += "node " + std::to_string(broker.id) + " at " + broker.client_address +
             (broker.is_alive ? " is alive\n" : " is dead\n");

  Cluster::Partition partition;
  if (!node.cluster().DescribePartition(kValues, partition).ok())
    return {kDone, lines + "there is no topic; run create for a new service, or adopt if the store is lost\n"};
  const Replicas::State& state = partition.state;
  lines += "leader " + (state.leader < 0 ? "none" : std::to_string(state.leader));
  lines += ", epoch " + std::to_string(state.leader_epoch);
  lines += ", replicas " + JoinIds(state.replicas) + ", in sync " + JoinIds(state.isr);
  if (!partition.unfit.empty()) lines += ", unfit " + JoinIds(partition.unfit);
  return {kDone, lines + "\n"};
}

Message DescribeNode(Node& node, const Call& /*call*/) {
  const Node::Health health = node.health();
  std::string line = health.is_ready ? "ready" : "not ready";
  for (const Replicas::Stored& log : node.replicas().stored()) line += ", log ends at " + std::to_string(log.log_end);
  if (const auto table = node.table(kValues); table != nullptr && table->progress().status.ok())
    line += ", table at " + std::to_string(table->progress().next_offset);
  for (const std::string& problem : health.problems) line += "\n  " + problem;
  return {kDone, line + "\n"};
}

Message Reassign(Node& node, const Call& call) {
  const std::optional<std::vector<int32_t>> ids = ParseIds(call.arguments[0]);
  return ids ? ToResponse(node.Reassign(kValues, *ids, /*throttle=*/-1, kCallTimeout)) : NoIds(call.arguments[0]);
}

Message Elect(Node& node, const Call& call) {
  const std::string& kind = call.arguments[0];
  if (kind != "preferred" && kind != "unclean") return {kFailed, "'" + kind + "' is neither preferred nor unclean"};
  return ToResponse(node.Elect(kValues, kind == "unclean" ? Cluster::Election::kUnclean : Cluster::Election::kPreferred,
                               kCallTimeout));
}

template <bool kOnlyShows>
Message Adopt(Node& node, const Call& call) {
  const Message& arguments = call.arguments;
  const std::optional<std::vector<int32_t>> ids = ParseIds(arguments[0]), from = ParseIds(arguments.back());
  if (!ids || !from) return NoIds(ids ? arguments.back() : arguments[0]);
  Cluster::Adoption adoption{.brokers = *ids, .validate_only = kOnlyShows};
  if (arguments.size() > 1) adoption.topics_from[kValues.topic] = from->front();

  std::vector<Cluster::Adopted> partitions;
  Node::Status status = node.Adopt(adoption, partitions, kCallTimeout);
  if (status.code == Replicas::Code::kRefused) status.message += ", which is FROM here";
  const Cluster::Settings settings = SettingsOfTopic();
  if (status.ok() && !kOnlyShows) status = node.AlterTopic(kValues.topic, {settings.begin(), settings.end()});

  std::string lines;
  for (const Cluster::Adopted& adopted : partitions)
    lines += "node " + std::to_string(adopted.most_complete) + " has the most complete log, up to offset " +
             std::to_string(adopted.log_end) + "; replicas " + JoinIds(adopted.replicas) + ", set aside " +
             JoinIds(adopted.set_aside) + "\n";
  return ToResponse(status, lines);
}

Message CompareAndSet(Node& node, const Call& call) {
  const Node::Value expected = call.arguments.size() == 3 ? Node::Value(call.arguments[1]) : std::nullopt;
  return Write(node, call.id, call.arguments[0], call.arguments.back(), std::make_optional(expected));
}

std::string FirstOrEmpty(const Call& call) { return call.arguments.empty() ? "" : call.arguments[0]; }

}  // namespace

const std::vector<Command>& AllCommands() {
  static const std::vector<Command> commands = {
      {"put", "KEY VALUE", 2, 2, "stores a value on at least two nodes",
       [](Node& node, const Call& call) { return Write(node, call.id, call.arguments[0], call.arguments[1]); }},
      {"delete", "KEY", 1, 1, "deletes a key",
       [](Node& node, const Call& call) { return Write(node, call.id, call.arguments[0], std::nullopt); }},
      {"compare-and-set", "KEY [OLD] NEW", 2, 3, "stores NEW if the value is OLD; without OLD, if there is no such key",
       CompareAndSet},
      {"get", "KEY", 1, 1, "prints the newest value",
       [](Node& node, const Call& call) { return Get(node, call.arguments[0]); }},
      {"scan", "[PREFIX]", 0, 1, "prints the newest KEY=VALUE of each key that begins with PREFIX",
       [](Node& node, const Call& call) { return Scan(node, FirstOrEmpty(call)); }},
      {"peek", "[PREFIX]", 0, 1, "as scan, from the first node that has a table; needs no leader, and may be stale",
       [](Node& node, const Call& call) { return ScanLocally(node, FirstOrEmpty(call)); }},
      {"nodes", "", 0, 0, "asks each node for its health, log and table; needs no controller", DescribeNode},

      {"create", "", 0, 0, "creates the topic on three nodes; once, for a new service", Create},
      {"status", "", 0, 0, "prints what the controller has decided", DescribeCluster},
      {"reassign", "ID,ID,ID", 1, 1, "moves the replicas to these nodes, the preferred leader first", Reassign},
      {"elect", "preferred|unclean", 1, 1, "changes the leader; unclean may lose acknowledged writes", Elect},
      {"adopt", "ID,ID,ID [FROM]", 1, 2,
       "rebuilds the store from these nodes' logs; if they exclude each other, keeps FROM's", Adopt<false>},
      {"show-adopt", "ID,ID,ID [FROM]", 1, 2, "prints what adopt would do", Adopt<true>},
  };
  return commands;
}

const Command* FindCommand(const Message& request) {
  for (const Command& command : AllCommands()) {
    if (request.empty() || command.name != request[0]) continue;
    if (request.size() > command.arguments_min && request.size() <= command.arguments_max + 1) return &command;
  }
  return nullptr;
}

std::vector<std::string> SplitAtCommas(const std::string& list) {
  std::vector<std::string> parts;
  std::istringstream stream(list);
  for (std::string part; std::getline(stream, part, ',');) parts.push_back(part);
  return parts;
}

std::optional<int32_t> ParseNumber(const std::string& text, int32_t max) {
  int32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  if (number < 1 || number > max || std::to_string(number) != text) return std::nullopt;
  return number;
}

}  // namespace key_value
