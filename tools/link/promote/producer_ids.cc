#include "tools/link/promote/producer_ids.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <iterator>
#include <memory>
#include <utility>

#include "log/base/async_event.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "session/client/connection.h"
#include "session/client/retries.h"
#include "session/wire/error_status.h"
#include "session/wire/messages/allocate_producer_ids.h"
#include "session/wire/messages/init_producer_id.h"

namespace slipstream {
namespace {

constexpr int64_t kIdsOfBlock = 1'000;  // in Kafka up to 4.4
// A controller collects requests for 25 ms (controller.quorum.append.linger.ms) before it responds, and a connection
// has one request under way. With 100 connections it gives out about 4 million ids a second.
constexpr int64_t kConnectionsMax = 100;
constexpr int64_t kBlocksOfConnection = 4;  // at least, else the connection is not worth its cost
constexpr std::chrono::seconds kSkipAtBrokerMax{60};
constexpr std::chrono::milliseconds kAskAgain{10};

// A passive `join` has no listeners, and stays fenced.
bool MayServeClients(const RegisteredBroker& broker) { return !broker.is_link && !broker.listeners.empty(); }

asio::awaitable<absl::Status> TakeIdsOfBroker(TaskGroup& tasks, Connection& connection, BrokerId id, int64_t highest,
                                              UsedUpIds& used_up) {
  SLIP_CO_RETURN_IF_ERROR(co_await connection.Open());
  Retries retries(tasks, {kSkipAtBrokerMax});
  InitProducerIdResponse response;
  while (response.producer_id <= highest) {
    SLIP_CO_RETURN_IF_ERROR(co_await connection.Call(InitProducerIdRequest{}, response));
    if (response.error_code == KafkaError::kNone) {
      used_up.Add(response.producer_id, 1);
      continue;
    }

    bool goes_on = IsRetriable(response.error_code);
    if (goes_on) goes_on = co_await retries.AwaitNextTry();
    // After a cancellation, the next call reports the closed connection.
    if (!goes_on && !tasks.cancelled())
      co_return WithKafkaError(
          absl::FailedPreconditionError(absl::StrCat(
              "broker ", id.value, " did not allocate producer ids: ", KafkaErrorName(response.error_code))),
          response.error_code);
  }
  co_return absl::OkStatus();
}

asio::awaitable<void> CancelGroupWhen(TaskGroup& tasks, std::function<bool()> is_over) {
  InterruptibleSleep pause(tasks);
  while (!tasks.cancelled() && !is_over()) co_await pause.For(kAskAgain);
  tasks.Cancel();
}

}  // namespace

std::optional<int64_t> PlanSkippedIds(const ProducerIdFacts& facts) {
  const int64_t safe = std::max(facts.promised, facts.skipped);
  // The source may give out ids later, even if the copies know none yet.
  const bool needs_first_distance = facts.link_goes_on && safe < 0;
  if (facts.highest <= safe && !needs_first_distance) return std::nullopt;
  return std::max<int64_t>(facts.highest, 0) + (facts.link_goes_on ? kProducerIdDistance : 0);
}

std::vector<BrokerId> AbsentBrokers(const ClusterImage& image, BrokerId self) {
  std::vector<BrokerId> absent;
  for (const auto& [id, broker] : image.brokers())
    if (id != self && MayServeClients(broker) && !image.IsAlive(id)) absent.push_back(id);
  return absent;
}

std::string DescribeAbsentBroker(BrokerId broker) {
  return absl::StrCat("broker ", broker.value, " of the target is absent: it gets its replicas back when it returns");
}

bool UsedUpIds::Contains(int64_t id) const {
  const auto after = ends_.upper_bound(id);
  return after != ends_.begin() && id < std::prev(after)->second;
}

asio::awaitable<absl::Status> TargetProducerIds::TakeBlock(ControllerConnection& controller, int64_t broker_epoch) {
  const AllocateProducerIdsRequest request{.broker_id = config_.broker, .broker_epoch = broker_epoch};
  AllocateProducerIdsResponse block;
  SLIP_CO_RETURN_IF_ERROR(co_await controller.Call(request, block));
  if (block.error_code != KafkaError::kNone)
    co_return WithKafkaError(absl::UnavailableError(absl::StrCat("the controller did not allocate producer ids: ",
                                                                 KafkaErrorName(block.error_code))),
                             block.error_code);
  used_up_.Add(block.producer_id_start, block.producer_id_len);
  next_ = std::max(next_, block.producer_id_start + block.producer_id_len);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TargetProducerIds::FindNext(int64_t broker_epoch) {
  ControllerConnection controller(io_, config_.controllers, config_.controller_client);
  const absl::Status taken = co_await TakeBlock(controller, broker_epoch);
  if (taken.ok() && first_ < 0) first_ = next_;
  co_return taken;
}

asio::awaitable<void> TargetProducerIds::TakeBlocks(int64_t broker_epoch, int64_t highest) {
  ControllerConnection controller(io_, config_.controllers, config_.controller_client);
  while (next_ <= highest && !is_stopping_()) {
    const absl::Status taken = co_await TakeBlock(controller, broker_epoch);
    if (taken.ok()) continue;
    failure_ = taken;  // the others go on
    co_return;
  }
}

asio::awaitable<absl::Status> TargetProducerIds::SkipAtController(int64_t broker_epoch, int64_t highest) {
  failure_ = absl::OkStatus();
  TaskGroup connections(io_);
  const int64_t blocks = (highest - next_) / kIdsOfBlock + 1;
  const int64_t wanted = std::clamp<int64_t>(blocks / kBlocksOfConnection, 1, kConnectionsMax);
  for (int64_t i = 0; i < wanted; ++i) connections.Spawn(TakeBlocks(broker_epoch, highest));
  co_await connections.WaitForAll();
  if (next_ > highest) co_return absl::OkStatus();
  co_return is_stopping_() ? absl::CancelledError("stopped") : failure_;
}

asio::awaitable<absl::Status> TargetProducerIds::SkipAtBroker(BrokerId id, Endpoint broker, int64_t highest,
                                                              std::function<bool()> is_gone) {
  const std::shared_ptr<Connection> connection =
      Connection::Create(io_.get_executor(), std::move(broker), config_.replicas.client);
  TaskGroup tasks(io_);
  tasks.CloseOnCancel(*connection);
  tasks.Spawn(CancelGroupWhen(tasks, [&] { return is_stopping_() || (is_gone && is_gone()); }));
  const absl::Status taken = co_await TakeIdsOfBroker(tasks, *connection, id, highest, used_up_);
  tasks.Cancel();
  co_await tasks.WaitForAll();
  co_return taken;
}

}  // namespace slipstream
