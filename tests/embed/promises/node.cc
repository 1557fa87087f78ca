// A controller or a member in C++, which sets nothing. clusters.py describes its arguments and its lines.
#include <slipstream/cluster.h>
#include <slipstream/member.h>
#include <slipstream/records.h>

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <sstream>

namespace {

using slipstream::Replicas;
using slipstream::controller::Cluster;
using slipstream::controller::Member;
using Status = Replicas::Status;

const Replicas::Partition kOrders{"orders", 0};
constexpr char kClusterId[] = "promises";
constexpr int32_t kStore = -1;
constexpr int64_t kProducerId = 7;

struct Line {
  std::string tag, command, argument;  // or "message", a broker id and the bytes
};

bool ReadLine(Line& line) {
  std::string text;
  if (!std::getline(std::cin, text)) return false;

  line = {};
  std::istringstream(text) >> line.tag >> line.command >> line.argument;
  return true;
}

void Print(const std::string& line, FILE* to = stdout) {
  std::fputs((line + "\n").c_str(), to);
  std::fflush(to);
}

void Warn(const Status& status) {
  if (!status.ok()) Print(status.message, stderr);
}

void Check(const Status& status) {
  Warn(status);
  if (!status.ok()) std::_Exit(EXIT_FAILURE);
}

void Respond(const std::string& tag, const Status& status, const std::string& fields = "") {
  Warn(status);
  Print(tag + " ok error=" + std::to_string(status.kafka_error) + " " + fields);
}

void Send(int32_t broker, const Cluster::Bytes& bytes) {
  std::string line = "message " + std::to_string(broker) + " ";
  for (const std::byte byte : bytes)
    for (const int shift : {4, 0}) line += "0123456789abcdef"[std::to_integer<int>(byte) >> shift & 15];
  Print(line);
}

Cluster::Bytes FromHex(const std::string& hex) {
  Cluster::Bytes bytes;
  for (size_t at = 0; at < hex.size(); at += 2) bytes.push_back(std::byte(std::stoi(hex.substr(at, 2), nullptr, 16)));
  return bytes;
}

std::string JoinIds(const std::vector<int32_t>& ids) {
  std::string text;
  for (const int32_t id : ids) text += std::to_string(id) + ",";
  return text;
}

void Describe(const Cluster& cluster, const std::string& tag) {
  Cluster::Partition found;
  const Status status = cluster.DescribePartition(kOrders, found);
  Respond(tag, status,
          "leader=" + std::to_string(found.state.leader) + " replicas=" + JoinIds(found.state.replicas) +
              " isr=" + JoinIds(found.state.isr) + " offline=" + JoinIds(found.offline));
}

void RunController(const std::vector<Cluster::Bytes>& stored) {
  std::unique_ptr<Cluster> cluster;
  Check(Cluster::Load({.cluster_id = kClusterId}, stored, cluster));

  for (Line line; ReadLine(line);) {
    if (line.tag == "message") Warn(cluster->OnReport(0, FromHex(line.argument)));
    if (line.command == "create") Respond(line.tag, cluster->CreateTopic({.name = kOrders.topic}));
    if (line.command == "elect") Respond(line.tag, cluster->Elect(kOrders, Cluster::Election::kUnclean));
    if (line.command == "describe") Describe(*cluster, line.tag);

    std::vector<Cluster::Piece> pieces;
    Check(cluster->TakeChange(std::chrono::steady_clock::now(), pieces));
    for (const Cluster::Piece& piece : pieces) Send(kStore, piece.bytes);

    std::vector<Cluster::Reply> replies;
    Check(cluster->OnStored(std::chrono::steady_clock::now(), replies));
    for (const Cluster::Reply& reply : replies) Send(reply.broker, reply.bytes);
    for (const std::string& notice : cluster->TakeNotices()) Print(notice, stderr);
  }
}

void Append(Replicas& replicas, const Line& line) {
  const std::vector<Replicas::Record> records{{.key = line.argument}};
  const auto batch = std::make_shared<std::vector<std::byte>>();
  const bool is_transactional = line.command == "begin";
  if (is_transactional)
    Check(Replicas::MakeProducerBatch({.id = kProducerId, .is_transactional = true}, records, *batch));
  else
    *batch = Replicas::MakeBatch(records);

  Replicas::AppendRequest request{.partition = kOrders, .batch = *batch};
  if (is_transactional) request.transactional_id = "transaction";
  replicas.Append(request, [batch, tag = line.tag](const Status& status, const Replicas::Appended& appended) {
    Respond(tag, status, "offset=" + std::to_string(appended.offset));
  });
}

template <class Reader = slipstream::RecordReader>
std::string KeysOf(const auto& fetched) {
  auto reader = [&] {
    if constexpr (requires { Reader(fetched); })
      return Reader(fetched);
    else  // an earlier release
      return Reader(fetched.records.batches, 0, fetched.aborted);
  }();

  std::string keys;
  for (typename Reader::Record record; reader.Next(record);) keys.append(*record.key).append(",");
  if (!reader.error().empty()) Check({Replicas::Code::kFailed, reader.error()});
  return keys;
}

void Execute(Replicas& replicas, const Line& line) {
  if (line.command == "append" || line.command == "begin") Append(replicas, line);
  if (line.command == "abort")
    replicas.WriteMarker({.partition = kOrders, .producer_id = kProducerId, .producer_epoch = 0},
                         [tag = line.tag](const Status& status) { Respond(tag, status); });
  if (line.command == "read")
    replicas.Read({.partition = kOrders}, [tag = line.tag](const Status& status, Replicas::Fetched& fetched) {
      Respond(tag, status, "keys=" + KeysOf(fetched));
    });
  if (line.command == "latest") {
    Replicas::ListedOffset listed;
    const Status status = replicas.ListOffset({.partition = kOrders}, listed);
    Respond(line.tag, status, "offset=" + std::to_string(listed.offset));
  }
}

void RunMember(int32_t id, const std::string& log_dir, const std::string& address) {
  std::unique_ptr<Member> member;
  Member::Options options;
  options.replicas.broker_id = id;
  options.replicas.cluster_id = kClusterId;
  options.replicas.log_dirs = {log_dir};
  options.replicas.listen = address;
  options.replicas.on_transaction_check = [&](const auto& check) { member->replicas().AnswerCheck(check.id, 0); };
  options.send = [id](const Member::Bytes& report) { Send(id, report); };
  Check(Member::Open(options, member));

  for (Line line; ReadLine(line);) {
    if (line.tag == "message")
      Warn(member->Apply(FromHex(line.argument)));
    else
      Execute(member->replicas(), line);
  }
  std::_Exit(EXIT_SUCCESS);
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.at(0) != "controller") RunMember(std::stoi(arguments[0]), arguments.at(1), arguments.at(2));

  std::vector<Cluster::Bytes> stored;
  for (size_t i = 1; i < arguments.size(); ++i) stored.push_back(FromHex(arguments[i]));
  RunController(stored);
}
