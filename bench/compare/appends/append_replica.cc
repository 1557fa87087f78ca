// One replica of three on the public library, for scripts/compare appends. replicas.py describes its arguments and
// commands. The roles are fixed, so no controller runs, and all three replicas stay in the ISR. With the variable
// LEADER it is a Node instead, and the node with that id leads.
#include <slipstream/node.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <format>
#include <iostream>
#include <latch>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace {

using slipstream::Node, slipstream::Replicas;
using Clock = std::chrono::steady_clock;

constexpr int32_t kLeader = 1;
constexpr const char* kTopic = "log";

// In the order of the arguments.
struct Settings {
  std::string directory;
  int32_t id = 0;
  int first_port = 0;
  bool is_durable = false;
  size_t bytes = 0;
  int writes_in_flight = 0;
  int32_t partitions = 0;
};

[[noreturn]] void Fail(const std::string& message) {
  std::cerr << "append_replica: " << message << '\n';
  std::_Exit(1);
}

void Check(const Replicas::Status& status) {
  if (!status.ok()) Fail(status.message);
}

Settings ParseArguments(const std::vector<std::string>& words) {
  if (words.size() != 7) Fail("usage: append_replica DIRECTORY ID FIRST_PORT DURABLE BYTES IN_FLIGHT PARTITIONS");
  return {.directory = words[0],
          .id = std::stoi(words[1]),
          .first_port = std::stoi(words[2]),
          .is_durable = std::stoi(words[3]) != 0,
          .bytes = std::stoul(words[4]),
          .writes_in_flight = std::stoi(words[5]),
          .partitions = std::stoi(words[6])};
}

std::unique_ptr<Replicas> OpenReplicas(const Settings& settings) {
  const auto address = [&](const char* host, int32_t id) {
    return std::format("{}:{}", host, settings.first_port + id - 1);
  };
  const char* const peer_host = std::getenv("PEER_HOST");  // NOLINT(concurrency-mt-unsafe): no thread runs yet
  if (peer_host == nullptr) Fail("set PEER_HOST");
  std::map<int32_t, std::string> addresses;
  for (const int32_t id : {1, 2, 3}) addresses[id] = address(peer_host, id);

  Replicas::Options options{.broker_id = settings.id,
                            .cluster_id = "appends",
                            .log_dirs = {settings.directory},
                            .listen = address("127.0.0.1", settings.id),
                            .properties = {{"min.insync.replicas", "2"}},
                            .on_isr_changes = [](const std::vector<Replicas::IsrChange>&) {},
                            .on_notice = [](const std::string& text) { std::cerr << text << '\n'; }};
  options.properties["flush.messages"] = settings.is_durable ? "1" : "none";

  std::unique_ptr<Replicas> replicas;
  Check(Replicas::Open(options, replicas));
  Check(replicas->SetBrokers(addresses));
  std::vector<Replicas::State> states(settings.partitions, {{kTopic, 0}, {1}, {1, 2, 3}, {1, 2, 3}, kLeader, 0, 0});
  for (int32_t index = 0; index < settings.partitions; ++index) states[index].partition.index = index;
  for (const Replicas::Status& status : replicas->BecomeAll(states)) Check(status);
  return replicas;
}

std::unique_ptr<Node> OpenNode(const Settings& settings) {
  std::unique_ptr<Node> node;
  Check(Node::Open({.id = settings.id,
                    .directory = settings.directory,
                    .listen = std::format("127.0.0.1:{}", settings.first_port + settings.id - 1),
                    .controller = std::format("1@127.0.0.1:{}", settings.first_port),
                    .properties = {{"flush.messages", settings.is_durable ? "1" : "none"}}},
                   node));
  return node;
}

void CreateTopic(Node& node, int32_t leader, const Settings& settings) {
  while (node.cluster().brokers().size() < 3) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  const std::vector<int32_t> replicas = {leader, leader % 3 + 1, (leader + 1) % 3 + 1};
  Check(
      node.CreateTopic({.name = kTopic, .replicas = std::vector(static_cast<size_t>(settings.partitions), replicas)}));
}

int64_t StoredRecords(const Replicas& replicas) {
  int64_t records = 0;
  for (const Replicas::Replica& replica : replicas.replicas()) records += replica.log_end;
  return records;
}

// Keeps a fixed number of writes in flight. A write is one call of AppendRecord, or of Node::Append.
class Load {
 public:
  Load(Replicas* replicas, Node* node, const Settings& settings)  // one of the two is nullptr
      : replicas_(replicas),
        node_(node),
        settings_(settings),
        payload_(settings.bytes, 0),
        unfinished_(settings.writes_in_flight) {
    std::ranges::generate(payload_, [random = std::mt19937()]() mutable { return static_cast<char>(random()); });
    for (int i = 0; i < settings.writes_in_flight; ++i)
      writers_.push_back({.first = i % settings.partitions, .partition = i % settings.partitions});
  }

  void Start() {
    for (Writer& writer : writers_) Write(writer);
  }

  // Waits for the writes in flight, and returns the recorded latencies, sorted.
  const std::deque<std::chrono::nanoseconds>& Finish() {
    is_finishing_ = true;
    unfinished_.wait();
    std::ranges::sort(latencies_);
    return latencies_;
  }

  void set_recording(bool is_recording) { is_recording_ = is_recording; }
  int64_t acknowledged() const { return acknowledged_; }

 private:
  struct Writer {
    int32_t first = 0, partition = 0;
    Clock::time_point began = {};
  };

  void Write(Writer& writer) {
    writer.began = Clock::now();
    const auto done = [this, &writer](const Replicas::Status& status, int64_t) {
      Check(status);
      OnAcknowledged(writer);
    };
    if (node_ != nullptr) return node_->Append({.partition = {kTopic, writer.partition}, .value = payload_}, done);
    replicas_->AppendRecord({.partition = {kTopic, writer.partition}, .value = payload_}, done);
  }

  void OnAcknowledged(Writer& writer) {
    ++acknowledged_;
    if (is_recording_) latencies_.push_back(Clock::now() - writer.began);

    if (is_finishing_) return unfinished_.count_down();

    writer.partition += settings_.writes_in_flight;
    if (writer.partition >= settings_.partitions) writer.partition = writer.first;
    Write(writer);
  }

  Replicas* const replicas_;
  Node* const node_;
  const Settings& settings_;
  std::string payload_;
  std::vector<Writer> writers_;
  std::deque<std::chrono::nanoseconds> latencies_;  // only the thread of `done` adds to it
  std::atomic<int64_t> acknowledged_ = 0;
  std::atomic<bool> is_recording_ = false, is_finishing_ = false;
  std::latch unfinished_;
};

void FinishAndReport(Load& load) {
  const std::deque<std::chrono::nanoseconds>& latencies = load.Finish();
  if (latencies.empty()) Fail("no write was acknowledged in the window");
  std::cout << load.acknowledged() << ' ' << latencies[latencies.size() / 2].count() << ' '
            << latencies[latencies.size() * 99 / 100].count() << '\n';
}

}  // namespace

int main(int argc, char** argv) {
  const Settings settings = ParseArguments({argv + 1, argv + argc});
  const char* const leader = std::getenv("LEADER");  // NOLINT(concurrency-mt-unsafe): no thread runs yet
  const std::unique_ptr<Node> node = leader != nullptr ? OpenNode(settings) : nullptr;
  const std::unique_ptr<Replicas> replicas = node == nullptr ? OpenReplicas(settings) : nullptr;
  Load load(replicas.get(), node.get(), settings);

  // Reading std::cin flushes std::cout.
  for (std::string command; std::getline(std::cin, command);) {
    if (command == "finish") {
      FinishAndReport(load);
      continue;
    }

    if (command == "write" && node != nullptr) CreateTopic(*node, std::stoi(leader), settings);
    if (command == "write")
      load.Start();
    else if (command == "record" || command == "stop")
      load.set_recording(command == "record");
    else if (command != "count")
      Fail("unknown command '" + command + "'");
    std::cout << (settings.id == kLeader ? load.acknowledged() : StoredRecords(node ? node->replicas() : *replicas))
              << '\n';
  }
  std::_Exit(0);  // writes may be in flight, and nobody needs the logs
}
