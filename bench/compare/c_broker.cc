// The least that a broker puts around the library's C interface: one thread, fixed roles, and one fetch session. It
// shows what the library costs without Go. For scripts/compare, whose clients send one request at a time. Like the
// brokers that it is compared with, it does not sync.
//
// Broker N serves clients on FIRST-PORT + N, and followers on FIRST-PORT + 3 + N. It leads each partition of the only
// topic whose number modulo 3 is N.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <slipstream/slipstream.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "session/wire/codec.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/list_offsets.h"
#include "session/wire/messages/produce.h"

namespace slipstream {
namespace {

constexpr int kBrokers = 3;
constexpr size_t kSizeBytes = 4, kReceiveBytes = 256 << 10;
constexpr size_t kSmallSessionPartitions = 64;  // as in examples/go-broker
constexpr int8_t kReadCommittedLevel = 1, kAcksOfAll = -1;
constexpr char kTopic[] = "bare";

slipstream_error error;  // of the last call

void Require(bool done, const char* what) {
  if (done) return;
  std::perror(what);
  std::_Exit(1);
}

void Must(slipstream_code code) { Require(code == SLIPSTREAM_OK, error.message); }

slipstream_partition NameOf(int32_t index) {
  slipstream_partition partition{.index = index};
  std::ranges::copy(kTopic, partition.topic);
  return partition;
}

template <class Request>
uint32_t IsolationFlagOf(const Request& request) {
  return request.isolation_level == kReadCommittedLevel ? 0 : SLIPSTREAM_READ_UNCOMMITTED;
}

// Its socket is the tag of its requests. It stays until their events have come.
struct Connection {
  int socket = -1;
  std::vector<std::byte> input = std::vector<std::byte>(kReceiveBytes);  // the library borrows batches from it
  size_t received = 0;
  RequestHeader header;                   // of the request that it waits for
  std::vector<int32_t> partitions;        // of the call that serves it
  std::vector<slipstream_event*> events;  // of that call, so far
};

struct SessionPartition {
  int64_t offset = -1;        // that the consumer has named
  int64_t end = -1;           // that the last read has shown to the consumer
  int32_t leader_epoch = -1;  // that the consumer has named
  bool is_pending = false;
};

class CBroker {
 public:
  CBroker(int number, int first_port, int partitions, const std::string& directory)
      : number_(number), first_port_(first_port), session_(static_cast<size_t>(partitions)) {
    Open(directory);
    TakeRoles(partitions);

    produced_.responses.emplace_back().name = kTopic;
    fetched_.session_id = 1;
    fetched_.responses.emplace_back().topic = kTopic;
  }

  [[noreturn]] void Run() {
    int results = -1;
    Must(slipstream_replicas_descriptor(replicas_, &results, &error));
    Watch(results);
    Listen();
    std::puts("ready");
    std::fflush(stdout);

    for (std::array<epoll_event, 64> ready{};;) {
      const int count = ::epoll_wait(epoll_, ready.data(), static_cast<int>(ready.size()), -1);
      for (const epoll_event& event : std::span(ready).first(static_cast<size_t>(std::max(count, 0)))) {
        if (event.data.fd == listener_) {
          Accept();
        } else if (event.data.fd == results) {
          TakeEvents();
        } else {
          Receive(connections_.at(event.data.fd));
        }
      }
      if (waiting_ != nullptr && !pending_.empty()) ReadPending();
    }
  }

 private:
  // The replicas.

  std::string ReplicationAddressOf(int broker) const {
    return "127.0.0.1:" + std::to_string(first_port_ + kBrokers + broker);
  }

  void Open(const std::string& directory) {
    const std::string listen = ReplicationAddressOf(number_);
    const slipstream_replicas_options options{.size = sizeof options,
                                              .flags = SLIPSTREAM_WITH_READABLE,
                                              .broker_id = number_,
                                              .cluster_id = "c-broker",
                                              .log_dirs = directory.c_str(),
                                              .listen = listen.c_str(),
                                              .properties = "flush.messages=none"};
    Must(slipstream_replicas_open(&options, &replicas_, &error));
    Must(slipstream_replicas_choose_readable(replicas_, nullptr, 0, nullptr, 0, &error));
    for (int broker = 0; broker < kBrokers; ++broker)
      Must(slipstream_replicas_set_broker(replicas_, broker, ReplicationAddressOf(broker).c_str(), &error));
  }

  void TakeRoles(int partitions) {
    const slipstream_ids all{kBrokers, {0, 1, 2}};
    std::vector<slipstream_state> states;
    for (int32_t index = 0; index < partitions; ++index)
      states.push_back({.size = sizeof(slipstream_state),
                        .partition = NameOf(index),
                        .topic_id = {1},
                        .leader = index % kBrokers,
                        .replicas = all,
                        .isr = all});
    Must(slipstream_replicas_become(replicas_, states.data(), states.size(), nullptr, &error));
  }

  void TakeEvents() {
    std::array<slipstream_event*, 256> events;
    size_t count = 0;
    Must(slipstream_replicas_poll(replicas_, events.data(), events.size(), 0, &count, &error));
    for (slipstream_event* const event : std::span(events).first(count)) {
      if (event->kind == SLIPSTREAM_EVENT_APPENDED || event->kind == SLIPSTREAM_EVENT_FETCHED) {
        OnResult(connections_.at(static_cast<int>(event->tag)), event);
        continue;
      }
      if (event->kind == SLIPSTREAM_EVENT_READABLE)
        for (const slipstream_partition& partition : std::span(event->partitions, event->partition_count))
          AddPending(partition.index);
      slipstream_free(event);
    }
  }

  void OnResult(Connection& connection, slipstream_event* event) {
    connection.events.push_back(event);
    if (connection.events.size() < connection.partitions.size()) return;

    if (event->kind == SLIPSTREAM_EVENT_APPENDED) {
      RespondToProduce(connection);
    } else {
      RespondToFetch(connection);
    }
    slipstream_events_free(connection.events.data(), connection.events.size());
    connection.events.clear();
    connection.partitions.clear();
  }

  // Sockets.

  void Watch(int descriptor) const {
    epoll_event event{.events = EPOLLIN, .data = {.fd = descriptor}};
    Require(::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event) == 0, "epoll_ctl");
  }

  void Listen() const {
    const int yes = 1;
    ::setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(first_port_ + number_));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    Require(::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0, "bind");
    Require(::listen(listener_, SOMAXCONN) == 0, "listen");
    Watch(listener_);
  }

  void Accept() {
    const int socket = ::accept(listener_, nullptr, nullptr), yes = 1;
    Require(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) == 0, "a new connection");
    connections_[socket].socket = socket;
    Watch(socket);
  }

  void Remove(Connection& connection) {
    const int socket = connection.socket;
    if (waiting_ == &connection) waiting_ = nullptr;
    if (!connection.partitions.empty()) return;  // the socket stays readable, so this is called again
    ::close(socket);
    connections_.erase(socket);
  }

  void Receive(Connection& connection) {
    std::vector<std::byte>& input = connection.input;
    if (connection.received == input.size()) input.resize(2 * input.size());
    const ssize_t got =
        ::recv(connection.socket, input.data() + connection.received, input.size() - connection.received, 0);
    if (got <= 0) return Remove(connection);
    connection.received += static_cast<size_t>(got);
    if (connection.received < kSizeBytes) return;

    const size_t frame_bytes = ReadBigEndian<uint32_t>(ByteSpan(input), 0);
    if (connection.received < kSizeBytes + frame_bytes) return;
    Require(connection.received == kSizeBytes + frame_bytes && connection.partitions.empty(), "two requests in flight");
    connection.received = 0;
    OnFrame(connection, ByteSpan(input).subspan(kSizeBytes, frame_bytes));
  }

  void OnFrame(Connection& connection, ByteSpan frame) {
    ByteCursor cursor(frame);
    connection.header = DecodeRequestHeader(cursor).value();
    const ByteSpan body = frame.subspan(cursor.position());
    if (connection.header.api_key == ApiKey::kProduce) return OnProduce(connection, body);
    if (connection.header.api_key == ApiKey::kFetch) return OnFetch(connection, body);
    Require(connection.header.api_key == ApiKey::kListOffsets, "an unknown request");
    OnListOffsets(connection, body);
  }

  // The socket blocks until it has taken all.
  template <class Response>
  void Send(const Connection& connection, const Response& response) {
    const RequestHeader& header = connection.header;
    Require(EncodeResponseInto(response, header.version, header.correlation_id, encoded_).ok(), "encode");
    const std::vector<std::byte> frame = Join(encoded_);
    ::send(connection.socket, frame.data(), frame.size(), MSG_NOSIGNAL);
  }

  // Requests.

  void OnProduce(Connection& connection, ByteSpan body) {
    Require(DecodeRequestBody(body, connection.header.version, produce_).ok(), "Produce");
    appends_.clear();
    batches_.clear();
    const uint32_t flags = SLIPSTREAM_BORROW | (produce_.acks == kAcksOfAll ? 0 : SLIPSTREAM_ACKS_LEADER);
    for (const PartitionProduceData& batch : produce_.topic_data.at(0).partition_data) {
      connection.partitions.push_back(batch.index);
      appends_.push_back({.size = sizeof(slipstream_append_request),
                          .flags = flags,
                          .tag = static_cast<uint64_t>(connection.socket),
                          .partition = NameOf(batch.index)});
      batches_.push_back({batch.records.bytes.data(), batch.records.bytes.size(), nullptr});
    }
    Must(slipstream_replicas_append_all(replicas_, appends_.data(), batches_.data(), appends_.size(), &error));
  }

  void RespondToProduce(const Connection& connection) {
    std::vector<PartitionProduceResponse>& results = produced_.responses.front().partition_responses;
    results.resize(connection.events.size());
    for (size_t i = 0; i < results.size(); ++i) {
      results[i].index = connection.partitions[i];
      results[i].error_code = static_cast<KafkaError>(connection.events[i]->kafka_error);
      results[i].base_offset = Offset{connection.events[i]->appended->offset};
    }
    Send(connection, produced_);
  }

  SessionPartition& InSession(int32_t partition) { return session_.at(static_cast<size_t>(partition)); }

  void AddPending(int32_t partition) {
    if (!std::exchange(InSession(partition).is_pending, true)) pending_.push_back(partition);
  }

  // A small session waits in the library, for all its partitions. A larger one waits here for readable ones, and
  // without a time limit unless its limit is 0.
  void OnFetch(Connection& connection, ByteSpan body) {
    Require(DecodeRequestBody(body, connection.header.version, fetch_).ok(), "Fetch");
    std::vector<slipstream_partition> added;
    for (const FetchTopic& topic : fetch_.topics) {
      for (const FetchPartition& wanted : topic.partitions) {
        SessionPartition& partition = InSession(wanted.partition);
        if (partition.offset < 0) {
          added.push_back(NameOf(wanted.partition));
          members_.push_back(wanted.partition);
        }
        partition.offset = wanted.fetch_offset.value;
        partition.leader_epoch = wanted.current_leader_epoch.value;
        if (partition.offset != partition.end) AddPending(wanted.partition);
      }
    }
    if (members_.size() <= kSmallSessionPartitions) return Read(connection, members_, fetch_.max_wait_ms);
    if (!added.empty())
      Must(slipstream_replicas_choose_readable(replicas_, added.data(), added.size(), nullptr, 0, &error));

    if (fetch_.max_wait_ms == 0 && pending_.empty()) return RespondToFetch(connection);
    waiting_ = &connection;
  }

  void ReadPending() {
    Read(*std::exchange(waiting_, nullptr), pending_, 0);
    for (const int32_t partition : pending_) InSession(partition).is_pending = false;
    pending_.clear();
  }

  void Read(Connection& connection, const std::vector<int32_t>& partitions, int32_t wait_ms) {
    connection.partitions = partitions;
    reads_.clear();
    for (const int32_t partition : partitions) {
      reads_.push_back({.size = sizeof(slipstream_read_request),
                        .flags = SLIPSTREAM_LEADER_ONLY | SLIPSTREAM_CHECK_LEADER_EPOCH | IsolationFlagOf(fetch_),
                        .tag = static_cast<uint64_t>(connection.socket),
                        .partition = NameOf(partition),
                        .offset = InSession(partition).offset,
                        .leader_epoch = InSession(partition).leader_epoch});
    }
    const slipstream_read_limits limits{.size = sizeof limits, .wait_ms = wait_ms};
    Must(slipstream_replicas_read_all(replicas_, reads_.data(), reads_.size(), &limits, &error));
  }

  void RespondToFetch(const Connection& connection) {
    std::vector<PartitionData>& results = fetched_.responses.front().partitions;
    results.clear();
    for (size_t i = 0; i < connection.events.size(); ++i) {
      const slipstream_event& event = *connection.events[i];
      const slipstream_fetched& fetched = *event.fetched;
      InSession(connection.partitions[i]).end =
          IsolationFlagOf(fetch_) == 0 ? fetched.last_stable_offset : fetched.high_watermark;
      if (event.code == SLIPSTREAM_OK && fetched.length == 0) continue;

      PartitionData& data = results.emplace_back();
      data.partition_index = connection.partitions[i];
      data.error_code = static_cast<KafkaError>(event.kafka_error);
      data.high_watermark = Offset{fetched.high_watermark};
      data.last_stable_offset = Offset{fetched.last_stable_offset};
      data.log_start_offset = Offset{fetched.log_start};
      data.records.bytes = std::as_bytes(std::span(fetched.batches, fetched.length));
    }
    Send(connection, fetched_);
  }

  void OnListOffsets(const Connection& connection, ByteSpan body) {
    ListOffsetsRequest request;
    Require(DecodeRequestBody(body, connection.header.version, request).ok(), "ListOffsets");
    ListOffsetsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = kTopic;
    for (const ListOffsetsPartition& wanted : request.topics.at(0).partitions) {
      const slipstream_offset_request latest{.size = sizeof latest,
                                             .flags = SLIPSTREAM_CHECK_LEADER_EPOCH | IsolationFlagOf(request),
                                             .partition = NameOf(wanted.partition_index),
                                             .timestamp = SLIPSTREAM_LATEST,
                                             .leader_epoch = wanted.current_leader_epoch.value};
      slipstream_listed_offset listed{.size = sizeof listed};
      Must(slipstream_replicas_list_offset(replicas_, &latest, &listed, &error));
      topic.partitions.emplace_back().partition_index = wanted.partition_index;
      topic.partitions.back().offset = Offset{listed.offset};
    }
    Send(connection, response);
  }

  const int number_, first_port_;
  const int epoll_ = ::epoll_create1(0), listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  slipstream_replicas* replicas_ = nullptr;
  std::map<int, Connection> connections_;  // by socket

  // The consumer's session.
  std::vector<SessionPartition> session_;  // by partition
  std::vector<int32_t> members_;           // its partitions, which the first fetch names
  std::vector<int32_t> pending_;           // partitions that may have records for it
  Connection* waiting_ = nullptr;          // nullptr: no fetch waits

  // Each keeps its memory for the next request.
  ProduceRequest produce_;
  ProduceResponse produced_;
  FetchRequest fetch_;
  FetchResponse fetched_;
  EncodedFrame encoded_;
  std::vector<slipstream_append_request> appends_;
  std::vector<slipstream_append_batch> batches_;
  std::vector<slipstream_read_request> reads_;
};

}  // namespace
}  // namespace slipstream

int main(int argc, char** argv) {
  if (argc != 5) {
    std::fputs("usage: c_broker 0|1|2 FIRST-PORT PARTITIONS DIRECTORY\n", stderr);
    return 2;
  }
  slipstream::CBroker(std::stoi(argv[1]), std::stoi(argv[2]), std::stoi(argv[3]), argv[4]).Run();
}
