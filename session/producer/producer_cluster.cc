#include "session/producer/producer_cluster.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/kernel_random.h"
#include "session/client/backoff.h"
#include "session/wire/messages/init_producer_id.h"

namespace slipstream {
namespace {

constexpr int kRoundsWithOneBroker = 5;  // then another broker may know more

}  // namespace

ProducerCluster::ProducerCluster(asio::io_context& io, const ProducerConfig& config, ProducerTopics& topics,
                                 Events& events)
    : config_(config),
      topics_(topics),
      events_(events),
      cluster_(io, config.bootstrap, config.client),
      sleep_(io.get_executor()) {}

asio::awaitable<void> ProducerCluster::Run() {
  for (int rounds = 0; !closed_;) {
    absl::Status done = co_await Refresh();
    if (!closed_ && done.ok() && producer_id_needed_) done = co_await FetchProducerId();
    if (closed_) co_return;
    if (new_topic_) continue;
    Report(done.ok() && rounds >= kRoundsWithOneBroker ? missing_ : done);
    idle_ = done.ok() && !metadata_needed_ && !producer_id_needed_;
    rounds = idle_ ? 0 : rounds + 1;
    if (rounds > 0 && rounds % kRoundsWithOneBroker == 0) cluster_.TurnToAnother();
    co_await sleep_.For(idle_
                            ? config_.client.metadata_max_age
                            : BackoffAfter(rounds, config_.retry_backoff, config_.retry_backoff_max, KernelRandom()()));
    idle_ = false;
  }
}

asio::awaitable<absl::Status> ProducerCluster::Refresh() {
  metadata_needed_ = new_topic_ = false;
  cluster_.LimitTo(topics_.Names());
  const absl::Status refreshed = co_await cluster_.Refresh();
  if (closed_) co_return refreshed;
  if (refreshed.ok()) {
    missing_ = topics_.Update(cluster_.metadata());
    if (!missing_.ok()) metadata_needed_ = true;
    events_.OnMetadata(cluster_.metadata());
  } else {
    metadata_needed_ = true;
    topics_.NoteFailure(refreshed);
  }
  co_return refreshed;
}

asio::awaitable<absl::Status> ProducerCluster::FetchProducerId() {
  const absl::StatusOr<std::shared_ptr<Connection>> connection = co_await cluster_.AnyBroker();
  if (!connection.ok()) co_return connection.status();
  const std::shared_ptr<Connection>& broker = *connection;
  InitProducerIdRequest request;
  request.transaction_timeout_ms = static_cast<int32_t>(config_.transaction_timeout.count());
  InitProducerIdResponse response;
  const absl::Status called = co_await broker->Call(request, response);
  if (!called.ok() || closed_) co_return called;
  if (response.error_code == KafkaError::kNone) {
    producer_id_needed_ = false;
    events_.OnProducerId(response.producer_id, response.producer_epoch);
    co_return absl::OkStatus();
  }
  const std::string text =
      absl::StrCat("broker ", broker->endpoint().ToString(), ": InitProducerId: ", KafkaErrorName(response.error_code));
  if (IsRetriable(response.error_code)) co_return absl::UnavailableError(text);
  producer_id_needed_ = false;
  events_.OnNoProducerId(absl::PermissionDeniedError(text));
  co_return absl::OkStatus();
}

void ProducerCluster::Report(const absl::Status& outcome) {
  std::string text(outcome.message());
  if (!outcome.ok() && text != reported_ && config_.on_trouble) config_.on_trouble(outcome);
  reported_ = std::move(text);
}

void ProducerCluster::NeedMetadata() {
  metadata_needed_ = true;
  if (idle_) sleep_.Interrupt();
}

void ProducerCluster::OnNewTopic() {
  metadata_needed_ = new_topic_ = true;
  sleep_.Interrupt();
}

void ProducerCluster::NeedProducerId() {
  producer_id_needed_ = true;
  if (idle_) sleep_.Interrupt();
}

void ProducerCluster::Close() {
  closed_ = true;
  cluster_.Close();
  sleep_.Interrupt();
}

}  // namespace slipstream
