// A replicated key-value service, and its client. README.md shows how to run it.
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <future>
#include <map>
#include <random>
#include <set>
#include <thread>

#include "commands.h"

namespace key_value {
namespace {

constexpr int kWrongUsage = 2;
constexpr auto kResponseTimeout = 5s;
constexpr char kDefaultNodes[] = "127.0.0.1:7010,127.0.0.1:7020,127.0.0.1:7030";

using Flags = std::map<std::string, std::string>;

void PrintHelp() {
  std::printf(
      "usage: key_value serve --id N [--data DIR] [--store DIR] [--table heap|rocksdb] [--nodes LIST]\n"
      "       key_value [--nodes LIST] [--timeout SECONDS] COMMAND\n\n"
      "  --nodes LIST       HOST:PORT of all nodes, with commas. A node also listens on PORT+1.\n"
      "                     Default: %s\n"
      "  --id N             the place of this node in that list, from 1\n"
      "  --data DIR         this node's log and table; without it the node is only a controller\n"
      "  --store DIR        the controller's store, which must exist; the same directory for all nodes that name one\n"
      "  --table KIND       where the node keeps its table; default: heap\n"
      "  --timeout SECONDS  how long a command looks for the leader or the controller; default: 30\n\n"
      "commands:\n",
      kDefaultNodes);
  for (const Command& command : AllCommands())
    std::printf("  %-31s%s\n", (command.name + " " + command.arguments).c_str(), command.help.c_str());
}

[[noreturn]] void RefuseUsage(const std::string& why) { Exit(kWrongUsage, why + "; see key_value --help"); }

// Separates the flags from the other words. All after "--" are words.
Message ReadCommandLine(const Message& line, Flags& flags) {
  const std::set<std::string> known = {"--nodes", "--id", "--data", "--store", "--table", "--timeout"};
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

Table::Backend ChooseBackend(const std::string& kind) {
  if (kind == "heap") return {};
  if (kind != "rocksdb") RefuseUsage("--table is neither heap nor rocksdb");
#ifdef WITH_ROCKSDB
  return Table::OnRocksDb();
#else
  RefuseUsage("this program was built without RocksDB");
#endif
}

Message Execute(const Message& request, Broker* broker, Controller& controller) {
  RequestId id = -1;
  std::from_chars(request[0].data(), request[0].data() + request[0].size(), id);
  const Message words(request.begin() + 1, request.end());
  const Command* const command = FindCommand(words);
  if (id < 0 || command == nullptr) return {kFailed, "this node has no such command"};

  const Message arguments(words.begin() + 1, words.end());
  if (command->on_controller)
    return controller.Execute([&](Cluster& cluster) { return command->on_controller(cluster, arguments); });
  if (broker == nullptr) return {kOtherNode, "this node has no data"};

  // The connection's thread sends the response, so that a slow client holds up no `done`.
  const auto response = std::make_shared<std::promise<Message>>();
  std::future<Message> ready = response->get_future();
  command->on_broker(*broker, id, arguments, [response](Message message) { response->set_value(std::move(message)); });
  return ready.get();
}

// Gives each connection a thread.
[[noreturn]] void AcceptConnections(int listener, Broker* broker, Controller& controller) {
  for (;;) {
    const int socket = accept(listener, nullptr, nullptr);
    if (socket < 0) {
      std::this_thread::sleep_for(100ms);
      continue;
    }
    std::thread([broker, &controller, connection = std::make_shared<Connection>(socket)] {
      while (const std::optional<Message> request = connection->Receive(1min)) {
        if (request->front() == kReport) return controller.ServeMember(connection, *request);
        connection->Send(Execute(*request, broker, controller), kResponseTimeout);
      }
    }).detach();
  }
}

[[noreturn]] void Serve(const std::vector<Address>& nodes, Flags flags) {
  const std::optional<int32_t> id = ParseNumber(flags["--id"], static_cast<int32_t>(nodes.size()));
  const std::filesystem::path data = flags["--data"], store = flags["--store"];
  if (!id) RefuseUsage("serve needs an --id from 1 to " + std::to_string(nodes.size()));
  if (data.empty() && store.empty()) RefuseUsage("serve needs --data, --store or both");
  if (std::error_code error; !store.empty() && !std::filesystem::is_directory(store, error))
    Exit(EXIT_FAILURE,
         "the store " + store.string() + " is no directory; correct the path, or create it for a new service");

  // All threads inherit this, so only sigwait gets the signals.
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  sigaddset(&stop, SIGINT);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);

  const Address& own = nodes[static_cast<size_t>(*id - 1)];
  const int listener = Listen(own);
  Controller controller;
  std::unique_ptr<Broker> broker;
  if (!data.empty()) broker = std::make_unique<Broker>(*id, nodes, data, ChooseBackend(flags["--table"]));
  Log("node " + std::to_string(*id) + " listens on " + own.ToString());

  std::thread([&] { AcceptConnections(listener, broker.get(), controller); }).detach();
  if (!store.empty()) std::thread([&] { controller.Run(store); }).detach();
  if (broker != nullptr) std::thread([&] { broker->FollowController(); }).detach();

  int signal = 0;
  sigwait(&stop, &signal);
  const Replicas::Status stopped = broker == nullptr ? Replicas::Status() : broker->Stop();
  Exit(stopped.ok() ? EXIT_SUCCESS : EXIT_FAILURE, stopped.ok() ? "stopped" : stopped.message);
}

Message Ask(const Address& node, const Message& request) {
  const std::unique_ptr<Connection> connection = Connection::Open(node);
  if (connection == nullptr) return {kOtherNode, "cannot connect"};

  connection->Send(request, kResponseTimeout);
  const std::optional<Message> response = connection->Receive(kResponseTimeout);
  return response && response->size() == 2 ? *response : Message{kOtherNode, "no response"};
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

  std::random_device random;
  Message request = {std::to_string(std::uniform_int_distribution<RequestId>()(random))};
  request.insert(request.end(), words.begin(), words.end());
  return words[0] == "nodes" ? AskEach(nodes, request) : AskAny(nodes, request, std::chrono::seconds(*seconds));
}

}  // namespace
}  // namespace key_value

int main(int argc, char** argv) { return key_value::Main({argv + 1, argv + argc}); }
