#include "tests/sim/cluster/direct_appends.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <utility>

#include "embed/replicas/this_process.h"
#include "tests/sim/cluster/options.h"

namespace slipstream::cluster {
namespace {

AppendTerms TermsOf(const AppendCall& call) {
  return {.timeout = call.timeout,
          .leader_epoch = call.leader_epoch,
          .version = ProduceRequest::kVersionMax,
          .acks = static_cast<int16_t>(call.awaits_replicas ? -1 : 1),
          .flush = call.demands_flush,
          .has_transactional_id = call.batch->header().is_transactional()};
}

AppendResult ResultOf(const PartitionProduceResponse& response) {
  return {response.error_code, response.base_offset, response.error_message.value_or("")};
}

}  // namespace

struct DirectAppends::Buffers {
  std::vector<std::byte> bytes;
  PartitionProduceResponse response = {};
};

class DirectAppends::Append final : private Buffers, public BatchAppend, private TimingWheel::Timer {
 public:
  Append(DirectAppends& owner, const AppendCall& call, Done done)
      : Buffers{call.batch->bytes},
        BatchAppend(ByteSpan(bytes), TermsOf(call), response),
        owner_(owner),
        done_(std::move(done)) {}

 private:
  void OnDeadline() override { GiveUp(); }

  void OnStage(Stage /*before*/) override {
    if (stage() == Stage::kReplicating) {
      DelayedOperations& delayed = owner_.broker_.service().delayed();
      const Clock::TimePoint now = delayed.clock().Now();
      if (!delayed.Add(*this, now, now + terms.timeout, owner_.io_.get_executor())) GiveUp();
    } else if (stage() == Stage::kEnded) {
      TimingWheel::Timer::unlink();
      asio::post(owner_.io_, [this, &running = owner_.running_] {
        done_(ResultOf(response));
        running.remove_if([ended = this](const Append& append) { return &append == ended; });
      });
    }
  }

  DirectAppends& owner_;
  const Done done_;
};

DirectAppends::DirectAppends(asio::io_context& io, Broker& broker) : io_(io), broker_(broker) {}

DirectAppends::~DirectAppends() = default;

void DirectAppends::Queue(const AppendCall& call, Done done) {
  // On its own thread a task begins at once, so the request keeps its place.
  if (call.is_request) return asio::co_spawn(io_, SendRequest(call, std::move(done)), RethrowException{});

  Append& append = running_.emplace_back(*this, call, std::move(done));
  const HostedTopic* const topic = broker_.catalog().Find(kTopic);
  HostedPartition* const partition = topic == nullptr ? nullptr : topic->Find(call.partition);
  if (partition == nullptr || partition->leaving) return append.Refuse(KafkaError::kNotLeaderOrFollower);

  ProduceHandler& handler = broker_.service().producer();
  if (ProduceHandler::BeginsTransaction(*partition, append.batch()))  // its coordinator agrees at once
    append.beginning = handler.EnterTransaction(*partition, append.batch(), append.terms.version);
  const bool must_be_unpacked = handler.CheckAndQueue(append, *topic, *partition, io_.get_executor()).has_value();
  SLIP_CHECK(!must_be_unpacked);
}

asio::awaitable<void> DirectAppends::SendRequest(AppendCall call, Done done) {
  const AppendTerms terms = TermsOf(call);
  std::vector<std::byte> batch = call.batch->bytes;
  ProduceRequest request;
  request.acks = terms.acks;
  request.timeout_ms = static_cast<int32_t>(terms.timeout.count());
  if (terms.has_transactional_id) request.transactional_id = "burst";
  request.topic_data.push_back(
      {.name = kTopic, .partition_data = {{.index = call.partition, .records = {.bytes = batch}}}});

  const ProduceDemands demands{.leader_epoch = terms.leader_epoch, .flush = terms.flush};
  ThisProcess client;
  ProduceResponse response;
  co_await broker_.service().producer().Handle(request, terms.version, batch, client, response, demands);

  const AppendResult result = ResultOf(response.responses.front().partition_responses.front());
  asio::post(io_, [done = std::move(done), result] { done(result); });
}

}  // namespace slipstream::cluster
