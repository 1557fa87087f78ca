#include "commands.h"

#include <charconv>
#include <limits>
#include <sstream>

namespace key_value {
namespace {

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

Message Create(Cluster& cluster, const Message& /*arguments*/) {
  return ToResponse(cluster.CreateTopic({.name = kPartition.topic, .settings = SettingsOfTopic()}));
}

Message DescribeCluster(Cluster& cluster, const Message& /*arguments*/) {
  std::string lines;
  for (const Cluster::Broker& broker : cluster.brokers())
    lines += "node " + std::to_string(broker.id) + " at " + broker.client_address +
             (broker.is_alive ? " is alive\n" : " is dead\n");

  Cluster::Partition partition;
  if (!cluster.DescribePartition(kPartition, partition).ok())
    return {kDone, lines + "there is no topic; run create for a new service, or adopt if the store is lost\n"};
  const Replicas::State& state = partition.state;
  lines += "leader " + (state.leader < 0 ? "none" : std::to_string(state.leader));
  lines += ", epoch " + std::to_string(state.leader_epoch);
  lines += ", replicas " + JoinIds(state.replicas) + ", in sync " + JoinIds(state.isr);
  if (!partition.unfit.empty()) lines += ", unfit " + JoinIds(partition.unfit);
  return {kDone, lines + "\n"};
}

Message Reassign(Cluster& cluster, const Message& arguments) {
  const std::optional<std::vector<int32_t>> ids = ParseIds(arguments[0]);
  if (!ids) return NoIds(arguments[0]);
  return ToResponse(cluster.Reassign(kPartition, *ids));
}

Message Elect(Cluster& cluster, const Message& arguments) {
  if (arguments[0] == "preferred") return ToResponse(cluster.Elect(kPartition, Cluster::Election::kPreferred));
  if (arguments[0] == "unclean") return ToResponse(cluster.Elect(kPartition, Cluster::Election::kUnclean));
  return {kFailed, "'" + arguments[0] + "' is neither preferred nor unclean"};
}

// The client repeats the command until all nodes have reported their logs.
template <bool kOnlyShows>
Message Adopt(Cluster& cluster, const Message& arguments) {
  const std::optional<std::vector<int32_t>> ids = ParseIds(arguments[0]), from = ParseIds(arguments.back());
  if (!ids || !from) return NoIds(ids ? arguments.back() : arguments[0]);
  Cluster::Adoption adoption{.brokers = *ids, .validate_only = kOnlyShows};
  if (arguments.size() > 1) adoption.topics_from[kPartition.topic] = from->front();

  std::vector<Cluster::Adopted> partitions;
  Replicas::Status status = cluster.Adopt(adoption, partitions);
  if (status.code == Replicas::Code::kRefused) status.message += ", which is FROM here";
  const Cluster::Settings settings = SettingsOfTopic();
  if (status.ok() && !kOnlyShows) status = cluster.AlterTopic(kPartition.topic, {settings.begin(), settings.end()});

  std::string lines;
  for (const Cluster::Adopted& adopted : partitions)
    lines += "node " + std::to_string(adopted.most_complete) + " has the most complete log, up to offset " +
             std::to_string(adopted.log_end) + "; replicas " + JoinIds(adopted.replicas) + ", set aside " +
             JoinIds(adopted.set_aside) + "\n";
  return ToResponse(status, lines);
}

void CompareAndSet(Broker& broker, RequestId id, const Message& arguments, const Respond& respond) {
  const std::optional<std::string> expected = arguments.size() == 3 ? std::optional(arguments[1]) : std::nullopt;
  broker.values().CompareAndSet(id, arguments[0], expected, arguments.back(), respond);
}

std::string FirstOrEmpty(const Message& arguments) { return arguments.empty() ? "" : arguments[0]; }

}  // namespace

const std::vector<Command>& AllCommands() {
  static const std::vector<Command> commands = {
      {"put", "KEY VALUE", 2, 2, "stores a value on at least two nodes",
       [](Broker& broker, RequestId id, const Message& words, const Respond& respond) {
         broker.values().Write(id, words[0], words[1], respond);
       }},
      {"delete", "KEY", 1, 1, "deletes a key",
       [](Broker& broker, RequestId id, const Message& words, const Respond& respond) {
         broker.values().Write(id, words[0], std::nullopt, respond);
       }},
      {"compare-and-set", "KEY [OLD] NEW", 2, 3, "stores NEW if the value is OLD; without OLD, if there is no such key",
       CompareAndSet},
      {"get", "KEY", 1, 1, "prints the newest value",
       [](Broker& broker, RequestId, const Message& words, const Respond& respond) {
         broker.values().Get(words[0], respond);
       }},
      {"scan", "[PREFIX]", 0, 1, "prints the newest KEY=VALUE of each key that begins with PREFIX",
       [](Broker& broker, RequestId, const Message& words, const Respond& respond) {
         broker.values().Scan(FirstOrEmpty(words), respond);
       }},
      {"peek", "[PREFIX]", 0, 1, "as scan, from the first node that has a table; needs no leader, and may be stale",
       [](Broker& broker, RequestId, const Message& words, const Respond& respond) {
         respond(broker.values().ScanLocally(FirstOrEmpty(words)));
       }},
      {"nodes", "", 0, 0, "asks each node for its role, log and table; needs no controller",
       [](Broker& broker, RequestId, const Message&, const Respond& respond) { respond(broker.Describe()); }},

      {"create", "", 0, 0, "creates the topic on three nodes; once, for a new service", {}, Create},
      {"status", "", 0, 0, "prints what the controller knows", {}, DescribeCluster},
      {"reassign", "ID,ID,ID", 1, 1, "moves the replicas to these nodes, the preferred leader first", {}, Reassign},
      {"elect", "preferred|unclean", 1, 1, "changes the leader; unclean may lose acknowledged writes", {}, Elect},
      {"adopt",
       "ID,ID,ID [FROM]",
       1,
       2,
       "rebuilds the store from these nodes' logs; if they exclude each other, keeps FROM's",
       {},
       Adopt<false>},
      {"show-adopt", "ID,ID,ID [FROM]", 1, 2, "prints what adopt would do", {}, Adopt<true>},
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
