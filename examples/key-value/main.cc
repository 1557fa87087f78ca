// A replicated key-value service, and its client. README.md shows how to run it.
#include <sys/socket.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <thread>

#include "commands.h"
#include "connection.h"
#include "values.h"

namespace key_value {
namespace {

constexpr int kWrongUsage = 2;
constexpr auto kResponseTimeout = 5s;
constexpr char kDefaultNodes[] = "127.0.0.1:7010,127.0.0.1:7020,127.0.0.1:7030";

using Flags = std::map<std::string, std::string>;

void PrintHelp() {
  std::printf(
      "usage: key_value serve --id N --data DIR [--controller N | --etcd URLS] [--table heap|rocksdb] [--nodes LIST]\n"
      "       key_value [--nodes LIST] [--timeout SECONDS] COMMAND\n\n"
      "  --nodes LIST       HOST:PORT of all nodes, with commas. A node also listens on PORT+1.\n"
      "                     Default: %s\n"
      "  --id N             the place of this node in that list, from 1\n"
      "  --data DIR         this node's log and table\n"
      "  --controller N     the node that keeps the controller's state in its --data; default: 1\n"
      "  --etcd URLS        keeps that state in etcd instead, so that any node can be the controller\n"
      "  --table KIND       where the node keeps its table; default: heap\n"
      "  --timeout SECONDS  how long a command tries; default: 30\n\n"
      "commands:\n",
      kDefaultNodes);
  for (const Command& command : AllCommands())
    std::printf("  %-31s%s\n", (command.name + " " + command.arguments).c_str(), command.help.c_str());
}

[[noreturn]] void RefuseUsage(const std::string& why) { Exit(kWrongUsage, why + "; see key_value --help"); }

// Separates the flags from the other words. All after "--" are words.
Message ReadCommandLine(const Message& line, Flags& flags) {
  const std::set<std::string> known = {"--nodes", "--id", "--data", "--controller", "--etcd", "--table", "--timeout"};
  Message words;
  for (auto word = line.begin(); word != line.end(); ++word) {
    if (*word == "--") {
      words.insert(words.end(), word + 1, line.end());
      break;
    }
    if (!word->starts_with("--")) {
      words.push_back(*word);
      continue;
    }
    if (!known.contains(*word)) RefuseUsage("unknown flag " + *word);
    if (word + 1 == line.end() || word[1].empty()) RefuseUsage(*word + " needs a value");
    flags[word[0]] = word[1];
    ++word;
  }
  return words;
}

std::vector<Address> ParseNodes(const std::string& list) {
  std::vector<Address> nodes;
  for (const std::string& node : SplitAtCommas(list)) {
    const size_t colon = node.rfind(':');
    const auto port = colon == std::string::npos ? std::nullopt : ParseNumber(node.substr(colon + 1), 65534);
    if (!port) RefuseUsage("--nodes: '" + node + "' is not HOST:PORT");
    nodes.push_back({node.substr(0, colon), *port});
  }
  return nodes;
}

slipstream::Table::Backend ChooseBackend(const std::string& kind) {
  if (kind == "heap") return {};
  if (kind != "rocksdb") RefuseUsage("--table is neither heap nor rocksdb");
#ifdef WITH_ROCKSDB
  return slipstream::Table::OnRocksDb();
#else
  RefuseUsage("this program was built without RocksDB");
#endif
}

Message Execute(const Message& request, Node& node) {
  const Message words(request.begin() + 1, request.end());
  const Command* const command = FindCommand(words);
  if (command == nullptr) return {kFailed, "this node has no such command"};
  return command->run(node, {request[0], {words.begin() + 1, words.end()}});
}

// Gives each connection a thread.
[[noreturn]] void AcceptConnections(int listener, Node& node) {
  for (;;) {
    const int socket = accept(listener, nullptr, nullptr);
    if (socket < 0) {
      std::this_thread::sleep_for(100ms);
      continue;
    }
    std::thread([&node, connection = std::make_shared<Connection>(socket)] {
      while (const std::optional<Message> request = connection->Receive(1min))
        connection->Send(Execute(*request, node), kResponseTimeout);
    }).detach();
  }
}

Node::Options ReadNodeOptions(const std::vector<Address>& nodes, Flags flags) {
  const auto read_id = [&](const std::string& flag) {
    const std::optional<int32_t> id = ParseNumber(flags[flag], static_cast<int32_t>(nodes.size()));
    if (!id) RefuseUsage(flag + " must be a node from 1 to " + std::to_string(nodes.size()));
    return *id;
  };
  const auto address_of = [&](int32_t id, int above) {
    const Address& address = nodes[static_cast<size_t>(id - 1)];
    return Address{address.host, address.port + above}.ToString();
  };
  if (flags["--data"].empty()) RefuseUsage("serve needs --data");
  if (!flags.contains("--etcd")) flags.try_emplace("--controller", "1");

  Node::Options options;
  options.id = read_id("--id");
  options.directory = flags["--data"];
  options.listen = address_of(options.id, 1);
  options.etcd.urls = SplitAtCommas(flags["--etcd"]);
  if (flags.contains("--controller"))
    options.controller = flags["--controller"] + "@" + address_of(read_id("--controller"), 1);
  options.cluster_id = "key-value";
  options.properties = {{"security.protocol", "PLAINTEXT"}};  // no TLS: only for a network that you trust
  options.on_event = [](const Replicas::Event& event) { Log(event.text); };
  options.client_address = address_of(options.id, 0);
  options.table_backend = ChooseBackend(flags["--table"]);
  return options;
}

[[noreturn]] void Serve(const std::vector<Address>& nodes, const Flags& flags) {
  const Node::Options options = ReadNodeOptions(nodes, flags);

  // All threads inherit this, so only sigtimedwait gets the signals.
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  sigaddset(&stop, SIGINT);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);

  const int listener = Listen(nodes[static_cast<size_t>(options.id - 1)]);
  std::unique_ptr<Node> node;
  if (const Node::Status opened = Node::Open(options, node); !opened.ok()) Exit(EXIT_FAILURE, opened.message);
  Log("node " + std::to_string(options.id) + " listens on " + options.client_address);
  std::thread([&] { AcceptConnections(listener, *node); }).detach();

  for (const timespec minute{60, 0}; sigtimedwait(&stop, nullptr, &minute) < 0;) ForgetOldRequests(*node);
  const Node::Status stopped = node->Close();
  Exit(stopped.ok() ? EXIT_SUCCESS : EXIT_FAILURE, stopped.ok() ? "stopped" : stopped.message);
}

Message Ask(const Address& node, const Message& request) {
  const std::unique_ptr<Connection> connection = Connection::Open(node);
  if (connection == nullptr) return {kRetry, "cannot connect"};

  connection->Send(request, kResponseTimeout);
  const std::optional<Message> response = connection->Receive(kResponseTimeout);
  return response && response->size() == 2 ? *response : Message{kRetry, "no response"};
}

int AskEach(const std::vector<Address>& nodes, const Message& request) {
  for (const Address& node : nodes) {
    const Message response = Ask(node, request);
    std::printf("%s: %s%s", node.ToString().c_str(), response[1].c_str(), response[0] == kDone ? "" : "\n");
  }
  return EXIT_SUCCESS;
}

// Asks the nodes in turn, until one of them can decide.
int AskAny(const std::vector<Address>& nodes, const Message& request, std::chrono::seconds timeout) {
  for (const Clock::time_point deadline = Clock::now() + timeout;; std::this_thread::sleep_for(100ms)) {
    std::string reasons;
    for (const Address& node : nodes) {
      const Message response = Ask(node, request);
      const std::string& text = response[1];
      if (response[0] == kDone) return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() ? 0 : 1;
      if (response[0] == kFailed) Exit(EXIT_FAILURE, text);

      reasons.append("\n  ").append(node.ToString()).append(": ").append(text);
    }
    if (Clock::now() > deadline) Exit(EXIT_FAILURE, "no node has completed the command:" + reasons);
  }
}

int Main(const Message& line) {
  if (std::find(line.begin(), std::ranges::find(line, "--"), "--help") != std::ranges::find(line, "--")) {
    PrintHelp();
    return EXIT_SUCCESS;
  }
  Flags flags = {{"--nodes", kDefaultNodes}, {"--table", "heap"}, {"--timeout", "30"}};
  const Message words = ReadCommandLine(line, flags);
  const std::vector<Address> nodes = ParseNodes(flags["--nodes"]);
  if (words == Message{"serve"}) Serve(nodes, flags);

  const std::optional<int32_t> seconds = ParseNumber(flags["--timeout"], 86'400);
  if (!seconds) RefuseUsage("--timeout must be 1 to 86400 seconds");
  if (FindCommand(words) == nullptr) RefuseUsage("unknown command, or a wrong number of arguments");

  Message request = {NewRequestId()};
  request.insert(request.end(), words.begin(), words.end());
  return words[0] == "nodes" ? AskEach(nodes, request) : AskAny(nodes, request, std::chrono::seconds(*seconds));
}

}  // namespace
}  // namespace key_value

int main(int argc, char** argv) { return key_value::Main({argv + 1, argv + argc}); }
