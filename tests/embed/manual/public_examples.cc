// The examples that use the public headers. This file declares the names that they leave to the reader.

#include <slipstream/cluster.h>
#include <slipstream/controller.h>
#include <slipstream/follower.h>
#include <slipstream/member.h>
#include <slipstream/node.h>
#include <slipstream/records.h>

using namespace std::chrono_literals;
using slipstream::Node, slipstream::Replicas, slipstream::controller::Cluster, slipstream::controller::Member;

void Fail(const std::string& message);
void Log(const std::string& text);

void CopyTopics(){
#include "copy_topics.inc"
}

std::vector<std::string> LoadPositions();
void DropFrom(const std::string& topic, int32_t index, int64_t offset);
void StoreTogether(const std::string& topic, int32_t index, std::span<const std::byte> batches,
                   const std::string& position);

void Import(slipstream::Follower::Options& options) {
#include "import_into_your_own_storage.inc"
}

void Handle(int64_t offset, std::optional<std::string_view> key, std::optional<std::string_view> value);

void ReadOn(int64_t offset);

void AppendRecords(Replicas& replicas, std::string_view key, std::string_view value) {
#include "append_records.inc"
}

void ReadRecords(Replicas& replicas, int64_t offset) {
#include "read_records.inc"
}

void Check(const Replicas::Status& status);

void UseTables(std::unique_ptr<Node>& node) {
#include "tables.inc"
}

void UseLogs(std::unique_ptr<Node>& node) {
#include "logs.inc"
}

struct PieceStore {
  void WaitForLock();
  bool HasLock();
  std::vector<Cluster::Bytes> ReadAll();
  bool Append(const Cluster::Piece& piece);
};
struct Transport {
  std::multimap<uint64_t, Cluster::Bytes> Receive(std::chrono::milliseconds at_most);
  void Send(uint64_t peer, const Cluster::Bytes& reply);
  void Disconnect(uint64_t peer);
};

void RunController(PieceStore& store, Transport& transport) {
#include "the_controller.inc"
}

struct Connection {
  void Send(const Member::Bytes& report);
  void OnReceive(std::function<void(const Member::Bytes&)> take);
  void TryNextController();
  void Close();
};
void StartServing(const Replicas::State& state);
void StopServing(const Replicas::State& state);
void WaitForSigterm();

void RunMember(Connection& connection) {
#include "a_member.inc"
}

void AskController(const std::vector<Replicas::IsrChange>& changes);

void GiveRoles() {
#include "give_a_broker_its_roles.inc"
}

void Respond(int16_t kafka_error, int64_t offset);
void Respond(int16_t kafka_error, const Replicas::Fetched& fetched);

void ServeClients(Replicas* replicas, std::span<const std::byte> batch, const std::string& id, int16_t version,
                  int8_t isolation_level) {
#include "kafkas_clients.inc"
}

void RespondToProduce(const std::vector<Replicas::AppendResult>& results);
void RespondToFetch(const std::vector<Replicas::ReadResult>& results);

void ServeManyPartitions(Replicas* replicas, std::span<const std::byte> first, std::span<const std::byte> second) {
#include "many_partitions_in_one_call.inc"
}

void Store(const Replicas::State& state);
void SendToReplicas(const Replicas::State& state);

void ChangeIsr(const Replicas::State& state, const Replicas::IsrChange& change,
               const slipstream::controller::Brokers& alive_brokers) {
#include "decisions.inc"
}
