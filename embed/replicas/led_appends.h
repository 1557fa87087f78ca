// The embedder's appends on a shard's thread. They pass the same checks and the same queue as the batches of Produce
// requests. Those that end in one turn of the thread are reported together.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "broker/broker.h"
#include "embed/replicas/append_call.h"
#include "embed/replicas/led_requests.h"
#include "embed/replicas/transaction_checks.h"
#include "log/base/async_event.h"

namespace slipstream {

class LedAppends {
 public:
  using Status = Replicas::Status;
  using Explain = std::function<Status(Status)>;  // may replace an error

  // All outlive this.
  LedAppends(asio::io_context& io, Broker& broker, const LedRequests& led, TransactionChecks& checks,
             EmbedderCalls& embedder, Replicas::Counters& counters, Explain explain);

  // Takes the calls, and begins them in their order.
  void Start(AppendCalls& calls);
  // Returns once all have ended. REQUIRES: their partitions are leaving, and Start is not called again.
  asio::awaitable<void> Stop();
  // Reports the calls that are left, with `why` unless they have ended. The thread must run no coroutine afterwards.
  void Close(const Status& why);

  void OnStage(AppendCall& call);

 private:
  using Producer = std::pair<TopicPartition, int64_t>;  // batches without a producer id share -1
  // Where the batches of a request go. Valid until the thread suspends.
  struct Target {
    const Replicas::AppendRequest* request = nullptr;
    const HostedTopic* topic = nullptr;
    HostedPartition* partition = nullptr;
  };

  static Producer ProducerOf(const AppendCall& call);

  // Stops early once `until_held` has batches to hold back.
  void Queue(AppendCalls& calls, const Producer* until_held = nullptr);
  void QueueOne(AppendCall& call, Target& target, AppendCalls& later);
  bool Accepts(const Target& target, const ProduceVerdict& for_any_topic, ByteSpan batch) const;
  void Halve(AppendCall& call, AppendCalls& later);
  Status CheckArguments(const Replicas::AppendRequest& request) const;
  bool FindTarget(AppendCall& call, Target& target);  // false: the call is refused
  asio::awaitable<void> QueueAfterWaiting(AppendCall& call, Producer producer, std::optional<ProduceVerdict> verdict);
  void Release(const Producer& producer);
  asio::awaitable<void> ReportForever();
  void Report();

  const asio::any_io_executor executor_;
  Broker& broker_;
  ProduceHandler& handler_;
  DelayedOperations& delayed_;
  const LedRequests& led_;
  TransactionChecks& checks_;
  EmbedderCalls& embedder_;
  Replicas::Counters& counters_;
  const Explain explain_;

  AppendCalls running_, ended_;
  // A producer's later calls, while a batch waits for its TransactionCheck or is unpacked on another thread. They must
  // not overtake it.
  std::map<Producer, AppendCalls> held_;
  AsyncEvent one_ended_;
};

}  // namespace slipstream
