// Runs a controller and its brokers on one thread, and keeps the store and the log dirs in DIRECTORY. It writes them
// for an archive, and later continues from them. cluster_program.py builds it.
//
//   cluster_program DIRECTORY STEP...      a step is one argument, such as "start 1"
//
//   start|leave|close BROKER
//   mute BROKER              drops the broker's messages from now on
//   expire BROKER            lets the controller's time pass until the broker is dead; otherwise that time stands still
//   kill                     ends the process without closing anything
//   create TOPIC REPLICAS... with the replicas of each partition, such as 1,2,3
//   configure TOPIC KEY=VALUE...
//   widen TOPIC PARTITIONS
//   delete TOPIC
//   reassign TOPIC INDEX REPLICAS THROTTLE
//   elect TOPIC INDEX
//   append TOPIC INDEX VALUE...
//   sync                     waits until the live brokers act on the newest state, and their replicas are in sync
//   show [BROKER]            prints the view of the controller, or of that broker
//   epochs                   prints the controller's version, topic ids and epochs
//   read BROKER              prints the records of the broker's replicas
//   logs BROKER              prints the logs of a broker that is not running
#include <slipstream/cluster.h>
#include <slipstream/member.h>
#include <slipstream/records.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iomanip>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using slipstream::RecordReader;
using slipstream::Replicas;
using slipstream::controller::Cluster;
using slipstream::controller::Member;
using slipstream::controller::View;
using Words = std::vector<std::string>;

constexpr char kClusterId[] = "released";
constexpr std::chrono::milliseconds kSessionTimeout = 6s, kPatience = 100s;
constexpr size_t kPieceBytesMax = 256;  // so that most changes take several pieces

[[noreturn]] void Fail(const std::string& why) {
  std::cerr << why << '\n';
  std::_Exit(EXIT_FAILURE);
}

void Check(const Replicas::Status& status) {
  if (!status.ok()) Fail(status.message);
}

Words Split(const std::string& text, char separator) {
  Words words;
  std::istringstream stream(text);
  for (std::string word; std::getline(stream, word, separator);) words.push_back(word);
  return words;
}

std::vector<int32_t> ParseIds(const std::string& text) {
  std::vector<int32_t> ids;
  for (const std::string& id : Split(text, ',')) ids.push_back(std::stoi(id));
  return ids;
}

// Returns " isr 1,2", or "" without ids.
std::string FormatIds(const std::string& name, const std::vector<int32_t>& ids) {
  std::string text;
  for (const int32_t id : ids) text += (text.empty() ? " " + name + " " : ",") + std::to_string(id);
  return text;
}

std::vector<int32_t> Sorted(std::vector<int32_t> ids) {
  std::ranges::sort(ids);
  return ids;
}

std::string FormatTopicId(const Replicas::TopicId& id) {
  std::ostringstream text;
  for (const int byte : id) text << std::hex << std::setw(2) << std::setfill('0') << byte;
  return text.str();
}

std::string NameOf(const Replicas::Partition& partition) {
  return partition.topic + "-" + std::to_string(partition.index);
}

std::vector<View::Topic> TopicsOf(const View& view) {
  std::vector<View::Topic> topics;
  for (const std::string& name : view.topics()) Check(view.DescribeTopic(name, topics.emplace_back()));
  return topics;
}

void PrintView(const View& view) {
  for (const View::Broker& broker : view.brokers())
    std::cout << "broker " << broker.id << ": " << broker.client_address << " in " << broker.rack
              << (broker.is_alive ? " alive" : " dead") << (broker.is_leaving ? " leaving" : "") << '\n';

  for (const View::Topic& topic : TopicsOf(view)) {
    std::cout << topic.name << ":";
    for (const auto& [key, value] : topic.settings) std::cout << ' ' << key << '=' << value;
    std::cout << '\n';

    for (const View::Partition& partition : topic.partitions) {
      const Replicas::State& state = partition.state;
      std::cout << NameOf(state.partition) << ": leader " << state.leader << FormatIds("replicas", state.replicas)
                << FormatIds("isr", Sorted(state.isr)) << FormatIds("eligible", state.eligible)
                << FormatIds("last-eligible", state.last_eligible) << FormatIds("offline", partition.offline)
                << FormatIds("adding", partition.adding) << FormatIds("removing", partition.removing) << '\n';
    }
  }
}

void PrintEpochs(const View& view) {
  std::cout << "version " << view.version() << '\n';
  for (const View::Broker& broker : view.brokers())
    std::cout << "broker " << broker.id << ": epoch " << broker.epoch << " on " << broker.address << '\n';

  for (const View::Topic& topic : TopicsOf(view))
    for (const View::Partition& partition : topic.partitions)
      std::cout << NameOf(partition.state.partition) << ": id " << FormatTopicId(topic.id) << " leader epoch "
                << partition.state.leader_epoch << " partition epoch " << partition.state.partition_epoch << '\n';
}

// Has a file for each piece, named by its number.
class Store {
 public:
  explicit Store(std::filesystem::path directory) : directory_(std::move(directory)) {
    std::filesystem::create_directories(directory_);
  }

  std::vector<View::Bytes> ReadAll() const {
    std::vector<View::Bytes> pieces;
    for (const auto& [number, path] : List()) {
      View::Bytes& bytes = pieces.emplace_back(std::filesystem::file_size(path));
      std::ifstream file(path, std::ios::binary);
      if (!file.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes))) Fail("cannot read " + path.string());
    }
    return pieces;
  }

  void Append(const Cluster::Piece& piece) {
    const std::map<int64_t, std::filesystem::path> stored = List();
    const int64_t last = stored.empty() ? 0 : stored.rbegin()->first;
    if (piece.number != last + 1) Fail("a piece does not follow piece " + std::to_string(last));

    std::ofstream file(directory_ / std::to_string(piece.number), std::ios::binary);
    file.write(reinterpret_cast<const char*>(piece.bytes.data()), std::ssize(piece.bytes));
    if (!file.flush()) Fail("cannot write a piece");

    for (const auto& [number, path] : stored)
      if (number < piece.keep_from) std::filesystem::remove(path);
  }

 private:
  std::map<int64_t, std::filesystem::path> List() const {
    std::map<int64_t, std::filesystem::path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(directory_))
      paths[std::stoll(entry.path().filename())] = entry.path();
    return paths;
  }

  const std::filesystem::path directory_;
};

class Brokers {
 public:
  explicit Brokers(const std::filesystem::path& directory) : directory_(directory), store_(directory / "store") {
    Check(
        Cluster::Load({.cluster_id = kClusterId, .session_timeout = kSessionTimeout, .piece_bytes_max = kPieceBytesMax},
                      store_.ReadAll(), cluster_));
  }

  Cluster& cluster() { return *cluster_; }
  Member& member(int32_t id) { return *members_.at(id); }

  // Carries the reports to the controller, stores its change, and carries the replies back.
  void Exchange() {
    for (const auto& [id, member] : members_) member->replicas().RunCallbacks();

    std::vector<Cluster::Piece> pieces;
    Check(cluster_->TakeChange(now_, pieces));
    for (const Cluster::Piece& piece : pieces) store_.Append(piece);

    std::vector<Cluster::Reply> replies;
    Check(cluster_->OnStored(now_, replies));
    for (const Cluster::Reply& reply : replies) {
      if (reply.peer != static_cast<uint64_t>(reply.broker)) Fail("a reply has the peer of another broker");
      if (!connected_.contains(reply.broker)) continue;

      const Replicas::Status applied = member(reply.broker).Apply(reply.bytes);
      if (applied.code == Replicas::Code::kStale)
        refused_.insert(reply.broker);
      else
        Check(applied);
    }
    for (const std::string& notice : cluster_->TakeNotices()) std::cerr << notice << '\n';
  }

  void Start(int32_t id) {
    Open(id);
    connected_.insert(id);
    WaitFor("the start", [&] { return refused_.contains(id) || member(id).phase() == Member::Phase::kActive; });
    if (!refused_.contains(id)) return;

    std::cout << "broker " << id << " has seen a state that the store lacks\n";
    Close(id);
  }

  void Leave(int32_t id) {
    (void)member(id).Leave(0ms);  // does not wait
    WaitFor("new leaders", [&] { return member(id).phase() == Member::Phase::kLeft; });
    Close(id);
  }

  void Mute(int32_t id) { connected_.erase(id); }

  void Close(int32_t id) {
    Mute(id);
    Check(member(id).Close());
    members_.erase(id);
  }

  void CloseAll() {
    while (!members_.empty()) Close(members_.begin()->first);
  }

  // The time passes only after a report of each connected broker, so a slow machine ends no other session.
  void Expire(int32_t id) {
    const auto is_alive = [id](const View::Broker& broker) { return broker.id == id && broker.is_alive; };
    WaitFor("the end of a session", [&] {
      if (std::ranges::includes(heard_, connected_)) {
        heard_.clear();
        now_ += kSessionTimeout / 10;
        for (const int32_t other : connected_) member(other).ReportNow();
      }
      return std::ranges::none_of(cluster_->brokers(), is_alive);
    });
  }

  void Sync() {
    WaitFor("replicas in sync", [&] {
      for (const View::Topic& topic : TopicsOf(*cluster_))
        for (const View::Partition& partition : topic.partitions)
          if (partition.state.isr.size() + partition.offline.size() < partition.state.replicas.size()) return false;
      return cluster_->IsApplied(cluster_->version());
    });
  }

  void Append(const Replicas::Partition& partition, const std::string& value) {
    const View::Bytes batch = Replicas::MakeBatch({{.key = "key", .value = value}});
    std::optional<Replicas::Status> result;
    LeaderOf(partition).Append({.partition = partition, .batch = batch, .timeout = kPatience},
                               [&](const Replicas::Status& status, const Replicas::Appended&) { result = status; });
    WaitFor("an append", [&] { return result.has_value(); });
    Check(*result);
  }

  void PrintRecords(int32_t id) {
    const Replicas& replicas = member(id).replicas();
    for (const Replicas::Stored& log : replicas.stored()) {
      std::cout << NameOf(log.partition) << ":";
      int64_t offset = log.log_start;
      WaitFor("the high watermark", [&] {
        Replicas::Fetched fetched;
        Check(replicas.Read(log.partition, offset, /*bytes_max=*/1 << 20, fetched));
        RecordReader reader(fetched);
        for (RecordReader::Record record; reader.Next(record);)
          std::cout << ' ' << record.offset << '=' << record.value.value_or("null");
        if (!reader.error().empty()) Fail(reader.error());

        offset = fetched.records.next_offset;
        return offset >= log.log_end;
      });
      std::cout << '\n';
    }
  }

  void PrintLogs(int32_t id) {
    Open(id);
    const Replicas& replicas = member(id).replicas();
    std::cout << "broker " << id << ": clean stop epoch " << replicas.clean_stop_epoch() << '\n';
    for (const Replicas::Stored& log : replicas.stored()) {
      std::cout << NameOf(log.partition) << ": id " << FormatTopicId(log.topic_id) << " end " << log.log_end;
      for (const auto& [epoch, start] : log.epoch_starts) std::cout << ", epoch " << epoch << " from " << start;
      std::cout << '\n';
    }
    Close(id);
  }

 private:
  void Open(int32_t id) {
    const std::string name = "broker" + std::to_string(id);
    Member::Options options;
    options.replicas.broker_id = id;
    options.replicas.cluster_id = kClusterId;
    options.replicas.log_dirs = {directory_ / (name + "-a"), directory_ / (name + "-b")};
    options.replicas.listen = "127.0.0.1:0";
    options.replicas.properties = {{"replica.fetch.backoff.ms", "20"}, {"replica.fetch.wait.max.ms", "50"}};
    options.replicas.on_notice = [name](const std::string& line) { std::cerr << name << ": " << line << '\n'; };
    options.replicas.own_event_loop = true;
    options.client_address = name + ":9092";
    options.rack = "rack" + std::to_string(id);
    options.heartbeat_interval = 50ms;
    options.send = [this, id](const Member::Bytes& report) {
      if (!connected_.contains(id)) return;
      heard_.insert(id);
      Check(cluster_->OnReport(/*peer=*/static_cast<uint64_t>(id), report));
    };
    Check(Member::Open(options, members_[id]));
  }

  Replicas& LeaderOf(const Replicas::Partition& name) {
    View::Partition partition;
    Check(cluster_->DescribePartition(name, partition));
    return member(partition.state.leader).replicas();
  }

  void WaitFor(const std::string& what, const std::function<bool()>& is_reached) {
    const auto end = std::chrono::steady_clock::now() + kPatience;
    for (Exchange(); !is_reached(); Exchange()) {
      if (std::chrono::steady_clock::now() > end) Fail("timed out waiting for " + what);
      std::this_thread::sleep_for(2ms);
    }
  }

  const std::filesystem::path directory_;
  Store store_;
  std::unique_ptr<Cluster> cluster_;
  Cluster::Time now_;
  std::set<int32_t> connected_, refused_;
  std::set<int32_t> heard_;  // since the time has last passed
  std::map<int32_t, std::unique_ptr<Member>> members_;
};

void ChangeTopic(Cluster& cluster, const std::string& step, const std::string& topic, const Words& rest) {
  if (step == "create") {
    Cluster::NewTopic wanted{.name = topic, .settings = {{"retention.ms", "-1"}}};
    std::ranges::transform(rest, std::back_inserter(wanted.replicas), ParseIds);
    Check(cluster.CreateTopic(wanted));
  } else if (step == "configure") {
    Cluster::SettingChanges settings;
    for (const std::string& setting : rest) settings[Split(setting, '=').at(0)] = Split(setting, '=').at(1);
    Check(cluster.AlterTopic(topic, settings));
  } else if (step == "widen") {
    Check(cluster.WidenTopic(topic, std::stoi(rest.at(0))));
  } else if (step == "delete") {
    Check(cluster.DeleteTopic(topic));
  } else if (step == "reassign") {
    Check(cluster.Reassign({topic, std::stoi(rest.at(0))}, ParseIds(rest.at(1)), std::stoll(rest.at(2))));
  } else if (step == "elect") {
    const Replicas::Status elected = cluster.Elect({topic, std::stoi(rest.at(0))}, Cluster::Election::kPreferred);
    if (elected.code != Replicas::Code::kStale) Check(elected);
  } else {
    Fail("unknown step " + step);
  }
}

void TakeStep(Brokers& brokers, const Words& words) {
  static const std::map<std::string, void (Brokers::*)(int32_t)> kBrokerSteps{
      {"start", &Brokers::Start},  {"leave", &Brokers::Leave},       {"close", &Brokers::Close},
      {"mute", &Brokers::Mute},    {"read", &Brokers::PrintRecords}, {"logs", &Brokers::PrintLogs},
      {"expire", &Brokers::Expire}};

  const std::string& step = words.at(0);
  if (kBrokerSteps.contains(step)) {
    std::invoke(kBrokerSteps.at(step), brokers, std::stoi(words.at(1)));
  } else if (step == "kill") {
    std::_Exit(EXIT_SUCCESS);
  } else if (step == "sync") {
    brokers.Sync();
  } else if (step == "show" && words.size() == 1) {
    PrintView(brokers.cluster());
  } else if (step == "show") {
    PrintView(brokers.member(std::stoi(words[1])));
  } else if (step == "epochs") {
    PrintEpochs(brokers.cluster());
  } else if (step == "append") {
    for (size_t at = 3; at < words.size(); ++at) brokers.Append({words[1], std::stoi(words[2])}, words[at]);
  } else {
    const std::string& topic = words.at(1);
    ChangeTopic(brokers.cluster(), step, topic, Words(words.begin() + 2, words.end()));
    brokers.Exchange();
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) Fail("usage: cluster_program DIRECTORY STEP...");
  std::cout << std::unitbuf;

  Brokers brokers(argv[1]);
  for (int at = 2; at < argc; ++at) {
    std::cerr << "== " << argv[at] << '\n';
    TakeStep(brokers, Split(argv[at], ' '));
  }
  brokers.CloseAll();
}
