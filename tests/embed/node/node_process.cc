// A Node in a process of its own, for the tests that kill it. Its arguments are NAME=VALUE: an option, or a property.
// It reads lines "TAG COMMAND WORD...", runs each on a thread, and prints "TAG ok RESULT" or "TAG error MESSAGE".
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <iostream>
#include <mutex>
#include <print>
#include <thread>

#include "slipstream/node.h"
#include "slipstream/records.h"

namespace slipstream {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

const Node::Partition kAccounts{"accounts"}, kEvents{"events"};
constexpr auto kCallTime = 10s;

Node::Options ReadOptions(const Words& arguments) {
  Node::Options options{.on_event = [](const Replicas::Event& event) {
    std::println(stderr, "{:%T} {}", std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()),
                 event.text);
  }};
  for (const std::string& argument : arguments) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(argument, absl::MaxSplits('=', 1));
    const auto& [name, value] = parts;
    const Node::Tls files{value + "/ca.pem", value + "/certificate.pem", value + "/key.pem"};
    if (name == "id")
      options.id = std::stoi(value);
    else if (name == "directory")
      options.directory = value;
    else if (name == "listen")
      options.listen = value;
    else if (name == "cluster")
      options.cluster_id = value;
    else if (name == "controller")
      options.controller = value;
    else if (name == "session")
      options.session_timeout = std::chrono::seconds(std::stoi(value));
    else if (name == "tls")
      options.tls = files;
    else if (name == "etcd")
      options.etcd.urls = absl::StrSplit(value, ',');
    else if (name == "etcd-tls")
      options.etcd.tls = files;
    else if (name == "etcd-user")
      options.etcd.user = value;
    else if (name == "etcd-password")
      options.etcd.password = value;
    else
      options.properties[name] = value;
  }
  return options;
}

// transfer NAME FROM TO AMOUNT. It counts how often it has taken effect, and returns the balances that it saw.
Node::Status Transfer(Node& node, const Words& words, std::string& result) {
  const auto body = [&](Node::Transaction& tx) {
    const auto add = [&tx](const std::string& key, int amount) {
      const int before = std::stoi(tx.Get(key).value_or("0"));
      tx.Put(key, std::to_string(before + amount));
      return std::format("{}={} ", key, before);
    };
    add("applied-" + words[1], 1);
    result = add(words[2], -std::stoi(words[4]));
    result += add(words[3], std::stoi(words[4]));
    return Node::Status();
  };
  return node.Update(kAccounts, body, kCallTime);
}

Node::Status Scan(Node& node, const std::string& prefix, std::string& result) {
  Node::KeyRange range{prefix};
  for (Node::Page page{.has_more = true}; page.has_more;) {
    if (Node::Status status = node.Scan(kAccounts, range, page, kCallTime); !status.ok()) return status;
    for (const auto& [key, value] : page.entries) {
      result += std::format("{}={} ", key, value);
      range.start = key + '\0';
    }
  }
  return {};
}

Node::Status ReadEvents(Node& node, std::string& result) {
  for (Replicas::Fetched fetched;;) {
    Node::Status status = node.Read({.partition = kEvents, .offset = fetched.records.next_offset}, fetched);
    if (!status.ok() || fetched.records.batches.empty()) return status;
    RecordReader reader(fetched);
    for (RecordReader::Record record; reader.Next(record);) result.append(record.value.value_or("")).append(" ");
  }
}

std::string DescribeNode(const Node& node) {
  const Node::Health health = node.health();
  Node::Cluster::Partition accounts, events;
  (void)node.cluster().DescribePartition(kAccounts, accounts);
  (void)node.cluster().DescribePartition(kEvents, events);
  return std::format("may_restart={} controller={} leader={} topics={} epochs={},{}", health.may_restart,
                     health.controller, accounts.state.leader, absl::StrJoin(node.cluster().topics(), ","),
                     accounts.state.partition_epoch, events.state.partition_epoch);
}

// Lets the first of these lead both topics.
Node::Status Prefer(Node& node, const std::vector<int32_t>& replicas) {
  for (const Node::Partition& partition : {kEvents, kAccounts}) {
    Node::Status status = node.Reassign(partition, replicas);
    if (status.ok()) status = node.Elect(partition, Node::Cluster::Election::kPreferred);
    if (!status.ok() && status.code != Replicas::Code::kStale) return status;
  }
  return {};
}

Node::Status Execute(Node& node, const Words& words, std::string& result) {
  const std::string& command = words[0];
  if (command == "transfer") return Transfer(node, words, result);
  if (command == "scan") return Scan(node, words[1], result);
  if (command == "events") return ReadEvents(node, result);
  if (command == "close") return node.Close();
  if (command == "widen") return node.WidenTopic(kEvents.topic, std::stoi(words[1]));
  if (command == "replace") return node.Replace(std::stoi(words[1]), std::stoi(words[2]));
  if (command == "lead") return Prefer(node, {std::stoi(words[1]), std::stoi(words[2]), std::stoi(words[3])});

  Node::Status status;
  if (command == "create") {
    status = node.CreateLog(kEvents.topic);
    if (status.ok()) status = node.CreateTable(kAccounts.topic);
  } else if (command == "get") {
    Node::Value value;
    status = node.Get(kAccounts, words[1], value, kCallTime);
    result = value.value_or("");
  } else if (command == "append") {
    int64_t offset = -1;
    status = node.Append({.partition = kEvents, .value = words[1], .timeout = kCallTime}, offset);
    result = std::to_string(offset);
  } else if (command == "problems") {
    result = absl::StrJoin(node.health().problems, "; ");
  } else if (command == "metrics") {
    result = node.Metrics();
    std::ranges::replace(result, '\n', '\t');
  } else {
    result = DescribeNode(node);
  }
  return status;
}

int Main(Words arguments) {
  const bool moves = std::erase(arguments, "move-to-etcd") > 0;
  const Node::Options options = ReadOptions(arguments);
  std::unique_ptr<Node> node;
  const Node::Status opened = moves ? Node::MoveToEtcd(options) : Node::Open(options, node);
  if (!opened.ok()) std::println(stderr, "{}", opened.message);
  if (node == nullptr) return opened.ok() ? 0 : 1;

  std::mutex printing;
  for (std::string line; std::getline(std::cin, line);) {
    std::thread([&, words = Words(absl::StrSplit(line, ' '))] {
      std::string result;
      Node::Status status = Execute(*node, {words.begin() + 1, words.end()}, result);
      if (!status.ok()) std::println(stderr, "{}: {}", words[1], status.message);
      const bool is_write = words[1] == "transfer" || words[1] == "append";
      if (is_write && !status.ok() && status.code != Replicas::Code::kTimeout) {
        status = {};
        result = "not-stored";
      }
      const std::lock_guard guard(printing);
      std::cout << words[0] << (status.ok() ? " ok " + result : " error " + status.message) << '\n' << std::flush;
    }).detach();
  }
  std::_Exit(0);  // threads may still run
}

}  // namespace
}  // namespace slipstream

int main(int argc, char** argv) { return slipstream::Main({argv + 1, argv + argc}); }
