// A controller or a member in a process of its own. nodes.py sends it commands, and carries its messages. It also
// compiles against earlier releases, with OF_AN_EARLIER_RELEASE, and then has no strict reads.
//
//   member_node controller DIRECTORY SESSION_SECONDS
//   member_node DIRECTORY ID PORT none|memory|heap|rocksdb [PROPERTY=VALUE...]
//
// It reads "message BROKER HEX" and "TAG COMMAND WORD...". It prints "message BROKER HEX", and "TAG ok WORD..." or
// "TAG error TEXT". Events go to stderr.
#include <slipstream/cluster.h>
#include <slipstream/member.h>
#include <slipstream/records.h>
#if __has_include(<slipstream/table.h>)
#include <slipstream/table.h>
#define WITH_TABLE
#endif

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <future>
#include <iostream>
#include <iterator>
#include <mutex>
#include <sstream>
#include <thread>

namespace {

using namespace std::chrono_literals;
using slipstream::Replicas;
using slipstream::controller::Cluster;
using slipstream::controller::Member;
using Words = std::vector<std::string>;
using Status = Replicas::Status;

const Replicas::Partition kAccounts{"accounts", 0};
constexpr char kClusterId[] = "nodes";
constexpr std::chrono::milliseconds kTimeout = 500ms;  // well below the session, so that appends time out

void Print(const std::string& line, FILE* to = stdout) {
  std::fputs((line + "\n").c_str(), to);
  std::fflush(to);
}

void Check(const Status& status) {
  if (status.ok()) return;
  Print(status.message, stderr);
  std::_Exit(EXIT_FAILURE);
}

Words SplitWords(const std::string& line) {
  std::istringstream stream(line);
  return {std::istream_iterator<std::string>(stream), {}};
}

std::map<std::string, std::string> ParseSettings(const Words& words, size_t first) {
  std::map<std::string, std::string> settings;
  for (size_t i = first; i < words.size(); ++i)
    settings[words[i].substr(0, words[i].find('='))] = words[i].substr(words[i].find('=') + 1);
  return settings;
}

std::string JoinIds(const std::vector<int32_t>& ids) {
  std::string text;
  for (const int32_t id : ids) text += std::to_string(id) + ",";
  return text;
}

std::vector<int32_t> ParseIds(const std::string& text) {
  std::vector<int32_t> ids;
  std::istringstream stream(text);
  for (std::string id; std::getline(stream, id, ',');) ids.push_back(std::stoi(id));
  return ids;
}

std::string ToHex(const Cluster::Bytes& bytes) {
  std::string hex;
  for (const std::byte byte : bytes)
    for (const int shift : {4, 0}) hex += "0123456789abcdef"[std::to_integer<int>(byte) >> shift & 15];
  return hex;
}

void PrintMessage(int32_t broker, const Cluster::Bytes& bytes) {
  Print("message " + std::to_string(broker) + " " + ToHex(bytes));
}

Cluster::Bytes FromHex(const std::string& hex) {
  Cluster::Bytes bytes;
  for (size_t at = 0; at < hex.size(); at += 2) bytes.push_back(std::byte(std::stoi(hex.substr(at, 2), nullptr, 16)));
  return bytes;
}

// Runs each command on a thread of its own, until stdin ends.
[[noreturn]] void Serve(const std::function<Status(int32_t, const Cluster::Bytes&)>& take,
                        const std::function<Status(const Words&, std::string&)>& execute) {
  for (std::string line; std::getline(std::cin, line);) {
    const Words words = SplitWords(line);
    if (words.at(0) == "message") {
      if (const Status taken = take(std::stoi(words.at(1)), FromHex(words.at(2))); !taken.ok())
        Print("a message is refused: " + taken.message, stderr);
      continue;
    }
    std::thread([&execute, words] {
      std::string result;
      const Status status = execute({words.begin() + 1, words.end()}, result);
      Print(words[0] + (status.ok() ? " ok " + result : " error " + status.message));
    }).detach();
  }
  std::_Exit(EXIT_SUCCESS);
}

template <class Partition>
std::string Describe(const Partition& partition) {
  std::string text = "leader=" + std::to_string(partition.state.leader) + " isr=" + JoinIds(partition.state.isr);
  if constexpr (requires { partition.unfit; }) text += " unfit=" + JoinIds(partition.unfit);
  return text;
}

// The store keeps all pieces, each in a file that is named by its number.
[[noreturn]] void RunController(const std::filesystem::path& store, std::chrono::seconds session_timeout) {
  std::filesystem::create_directories(store);
  std::vector<Cluster::Bytes> stored;
  for (int number = 1; std::filesystem::exists(store / std::to_string(number)); ++number) {
    std::string hex;
    std::ifstream(store / std::to_string(number)) >> hex;
    stored.push_back(FromHex(hex));
  }
  std::unique_ptr<Cluster> cluster;
  Check(Cluster::Load({.cluster_id = kClusterId, .session_timeout = session_timeout}, stored, cluster));

  std::thread([&] {
    for (;; std::this_thread::sleep_for(10ms)) {
      std::vector<Cluster::Piece> pieces;
      Check(cluster->TakeChange(std::chrono::steady_clock::now(), pieces));
      for (const Cluster::Piece& piece : pieces) {
        std::ofstream(store / "new") << ToHex(piece.bytes);
        std::filesystem::rename(store / "new", store / std::to_string(piece.number));
      }

      std::vector<Cluster::Reply> replies;
      Check(cluster->OnStored(std::chrono::steady_clock::now(), replies));
      for (const Cluster::Reply& reply : replies) PrintMessage(reply.broker, reply.bytes);
      for (const std::string& notice : cluster->TakeNotices()) Print(notice, stderr);
    }
  }).detach();

  Serve([&](int32_t broker,
            const Cluster::Bytes& report) { return cluster->OnReport(static_cast<uint64_t>(broker), report); },
        [&](const Words& words, std::string& result) {
          if (words.at(0) == "create")
            return cluster->CreateTopic(
                {.name = kAccounts.topic, .settings = ParseSettings(words, 2), .replicas = {ParseIds(words.at(1))}});
          if (words[0] == "reassign") return cluster->Reassign(kAccounts, ParseIds(words.at(1)));
          Cluster::Partition partition;
          Status status = cluster->DescribePartition(kAccounts, partition);
          result = Describe(partition);
          return status;
        });
}

class Broker {
 public:
  explicit Broker(const Words& arguments) : directory_(arguments.at(0)), table_kind_(arguments.at(3)) {
    const int32_t id = std::stoi(arguments.at(1));
    Member::Options options;
    options.replicas.broker_id = id;
    options.replicas.cluster_id = kClusterId;
    options.replicas.log_dirs = {directory_ / "log"};
    options.replicas.listen = "127.0.0.1:" + arguments.at(2);
    options.replicas.properties = ParseSettings(arguments, 4);
    options.replicas.on_notice = [](const std::string& line) { Print(line, stderr); };
    options.send = [id](const Member::Bytes& report) { PrintMessage(id, report); };
    Check(Member::Open(options, member_));
#ifdef WITH_TABLE
    if (table_kind_ != "none") Check(OpenTable());
#endif
  }

  Member& member() { return *member_; }

  Status Execute(const Words& words, std::string& result) {
    const std::string& command = words.at(0);
    if (command == "put") return Append({{.key = words.at(1), .value = words.at(2)}});
    if (command == "delete") return Append({{.key = words.at(1), .value = std::nullopt}});
    if (command == "fill") return Fill(words.at(1), std::stoi(words.at(2)), std::stoi(words.at(3)));
#ifndef OF_AN_EARLIER_RELEASE
    if (command == "keys") return ListKeysOfLog(result);
#endif
    if (command == "leave") {
      const Status left = member_->Leave(30s);
      return left.ok() ? member_->Close() : left;
    }
#ifdef WITH_TABLE
    return ExecuteOnTable(words, result);
#else
    return {Replicas::Code::kInvalidArgument, "this release has no table"};
#endif
  }

 private:
  Status Append(const std::vector<Replicas::Record>& records, int32_t leader_epoch = -1,
                std::chrono::milliseconds timeout = kTimeout) {
    std::vector<std::byte> batch = Replicas::MakeBatch(records);
    const auto result = std::make_shared<std::promise<Status>>();
    std::future<Status> ended = result->get_future();
    member_->replicas().Append(
        {.partition = kAccounts, .batch = batch, .timeout = timeout, .leader_epoch = leader_epoch},
        [result](const Status& status, const Replicas::Appended&) { result->set_value(status); });
    return ended.get();
  }

  Status Fill(const std::string& prefix, int first, int count) {
    std::vector<Replicas::Record> records;
    for (int key = first; key < first + count; ++key)
      records.push_back({.key = prefix + std::to_string(key), .value = std::string(50, 'v')});
    return Append(records, -1, 30s);
  }

#ifndef OF_AN_EARLIER_RELEASE
  Status ListKeysOfLog(std::string& result) {
    for (int64_t offset = 0;;) {
      Replicas::Fetched fetched;
      if (Status read = member_->replicas().Read(kAccounts, offset, 1 << 20, fetched); !read.ok()) return read;
      const Replicas::Records& records = fetched.records;
      if (records.next_offset <= offset) return {};

      slipstream::RecordReader reader(fetched);
      for (slipstream::RecordReader::Record record; reader.Next(record);) result.append(*record.key).append(" ");
      offset = records.next_offset;
    }
  }
#endif

#ifdef WITH_TABLE
  Status OpenTable() {
    slipstream::Table::Options options{.partition = kAccounts};
    if (table_kind_ != "memory") options.directory = directory_ / "table";
    if (table_kind_ == "rocksdb") {
#ifdef WITH_ROCKSDB
      options.backend = slipstream::Table::OnRocksDb();
#else
      return {Replicas::Code::kInvalidArgument, "this program was built without RocksDB"};
#endif
    }
    return slipstream::Table::Open(member_->replicas(), options, table_);
  }

  Status ExecuteOnTable(const Words& words, std::string& result) {
    const std::string& command = words.at(0);
    if (command == "close-table") return table_->Close();
    if (command == "open-table") return OpenTable();  // while no other command runs
    if (command == "progress") {
      const slipstream::Table::Progress progress = table_->progress();
      result = "serves=" + std::to_string(progress.status.ok()) + " records=" + std::to_string(progress.records) +
               " rebuilds=" + std::to_string(progress.rebuilds);
      return {};
    }
    return ExecuteReads(words, result);
  }

  static slipstream::Table::Visitor ListInto(std::string& result) {
    return [&result](std::string_view key, std::string_view value) {
      result.append(key).append("=").append(value).append(" ");
      return true;
    };
  }

#ifdef OF_AN_EARLIER_RELEASE
  Status ExecuteReads(const Words& words, std::string& result) {
    if (words.at(0) != "peek") return {Replicas::Code::kInvalidArgument, "unknown command"};
    return table_->Scan(words.size() > 1 ? words[1] : "", ListInto(result));
  }
#else
  Status ExecuteReads(const Words& words, std::string& result) {
    const std::string& command = words.at(0);
    if (command == "transfer") return Transfer(words, result);
    if (command == "scan") return table_->Scan(words.at(1), kTimeout, ListInto(result));
    if (command == "peek") return table_->PeekScan(words.size() > 1 ? words[1] : "", ListInto(result));
    if (command != "get") return {Replicas::Code::kInvalidArgument, "unknown command"};

    std::optional<std::string> value;
    Status status = table_->Get(words.at(1), kTimeout, value);
    result = value.value_or("");
    return status;
  }

  // The recipe of the manual. The words are: transfer NAME FROM TO AMOUNT. The result has the balances before it.
  Status Transfer(const Words& words, std::string& result) {
    const std::lock_guard one_at_a_time(transfer_mutex_);
    int32_t leader_epoch = -1;
    std::optional<std::string> from, to;
    Status status = table_->Barrier(kTimeout, leader_epoch);
    if (status.ok()) status = table_->Peek(words.at(2), from);
    if (status.ok()) status = table_->Peek(words.at(3), to);
    if (!status.ok()) return status;

    result = words[2] + "=" + from.value_or("0") + " " + words[3] + "=" + to.value_or("0");
    const int amount = std::stoi(words.at(4));
    return Append({{.key = words[2], .value = std::to_string(std::stoi(from.value_or("0")) - amount)},
                   {.key = words[3], .value = std::to_string(std::stoi(to.value_or("0")) + amount)},
                   {.key = words[1], .value = "done"}},
                  leader_epoch);
  }
#endif
#endif

  const std::filesystem::path directory_;
  const std::string table_kind_;
  std::unique_ptr<Member> member_;
#ifdef WITH_TABLE
  std::unique_ptr<slipstream::Table> table_;
  std::mutex transfer_mutex_;
#endif
};

}  // namespace

int main(int argc, char** argv) {
  const Words arguments(argv + 1, argv + argc);
  if (arguments.at(0) == "controller") RunController(arguments.at(1), std::chrono::seconds(std::stoi(arguments.at(2))));

  Broker broker(arguments);
  Serve([&](int32_t, const Cluster::Bytes& reply) { return broker.member().Apply(reply); },
        [&](const Words& words, std::string& result) { return broker.Execute(words, result); });
}
