// The embedded leader behind a real port, for tests of clients that write. Produce requests can be made to fail.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "log/base/async_event.h"
#include "log/record/compression.h"
#include "log/record/record.h"
#include "session/server/server.h"
#include "tests/broker/leader_fixture.h"

namespace slipstream {

// What happens to one Produce request.
struct ProduceFault {
  KafkaError error = KafkaError::kNone;  // not kNone: the response has this error for each batch, and none is appended,
  bool append = false;                   // unless this is true
  bool lose_response = false;            // the connection is closed instead of a response
  bool pass = false;                     // nothing happens
  bool hold = false;                     // the leader gets it only once `held` is notified
};

class FaultyService final : public RequestHandler {
 public:
  explicit FaultyService(asio::io_context& io) : held(io.get_executor()) {}

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient& client,
                                       ServerResponse& answer) override {
    if (header.api_key != ApiKey::kProduce) co_return co_await service->Handle(std::move(header), body, client, answer);
    ++produce_requests;
    ProduceFault fault{.pass = true};
    if (!faults.empty()) {
      fault = faults.front();
      faults.pop_front();
    }
    if (fault.hold) co_await held.Wait();
    if (fault.error != KafkaError::kNone && !fault.append) co_return Refuse(header, body, fault.error, answer);
    absl::Status handled = co_await service->Handle(header, body, client, answer);
    if (fault.append) {
      answer = {};
      co_return Refuse(header, body, fault.error, answer);
    }
    if (fault.lose_response) co_return absl::UnavailableError("the test closes the connection");
    co_return handled;
  }

  LeaderService* service = nullptr;
  std::deque<ProduceFault> faults;  // of the next requests
  AsyncEvent held;
  int produce_requests = 0;

 private:
  static absl::Status Refuse(const RequestHeader& header, ByteSpan body, KafkaError error, ServerResponse& answer) {
    ProduceRequest request;
    SLIP_CHECK(DecodeRequestBody(body, header.version, request).ok());
    ProduceResponse response;
    for (const TopicProduceData& topic : request.topic_data) {
      response.responses.push_back({.name = topic.name, .topic_id = topic.topic_id});
      for (const PartitionProduceData& partition : topic.partition_data)
        response.responses.back().partition_responses.push_back({.index = partition.index, .error_code = error});
    }
    return EncodeResponseInto(response, header.version, header.correlation_id, answer.frame);
  }
};

class ServedLeaderTest : public LeaderTest {
 protected:
  ServedLeaderTest() {
    faulty_.service = service_.get();
    auto server = Server::Bind(io_, {"127.0.0.1", 0}, {}, faulty_);
    SLIP_CHECK(server.ok());
    server_ = *std::move(server);
    service_->SetAdvertised(server_->endpoint());
    SLIP_CHECK(server_->Start().ok());
  }

  // What a consumer would read, as "key=value" or "value"; null is "-".
  std::vector<std::string> Records(HostedPartition& partition) {
    std::vector<std::string> records;
    const absl::StatusOr<LogSlice> slice = partition.log.Read({0}, partition.log.log_end_offset(), 1 << 30);
    SLIP_CHECK(slice.ok());
    std::vector<std::byte> bytes(slice->bytes);
    if (bytes.empty()) return records;
    SLIP_CHECK_EQ(slice->file->ReadAt(bytes, slice->position).value_or(0), bytes.size());
    for (BatchWalker walker(bytes); walker.Next();) {
      std::vector<std::byte> storage;
      const absl::StatusOr<ByteSpan> plain = PlainRecords(walker.batch(), 1 << 30, storage);
      SLIP_CHECK(plain.ok());
      for (RecordCursor cursor(walker.batch(), *plain); cursor.Next();) records.push_back(Describe(cursor.record()));
    }
    return records;
  }

  static std::string Describe(const Record& record) {
    const auto text = [](const std::optional<ByteSpan>& bytes) { return bytes ? std::string(AsText(*bytes)) : "-"; };
    std::string described = record.key ? text(record.key) + "=" + text(record.value) : text(record.value);
    for (RecordHeaders headers = record.headers; const std::optional<RecordHeader> header = headers.Next();)
      described += " " + std::string(header->key) + ":" + text(header->value);
    return described;
  }

  FaultyService faulty_{io_};
  std::unique_ptr<Server> server_;
};

}  // namespace slipstream
