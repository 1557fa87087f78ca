#include "tools/kraft/survey/kafka_survey.h"

#include <memory>
#include <utility>

#include "log/base/status.h"
#include "session/client/connection.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/survey/topic_defaults.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kSurveyResponseMax{5};  // this broker leads nothing before the first round has ended
constexpr std::chrono::seconds kSurveyAfterFailure{2};
constexpr std::chrono::seconds kSurveyAllAgain{60};  // finds new ACLs, dynamic settings, and upgraded controllers

asio::awaitable<absl::Status> AskVersions(Connection& connection, ApiVersionsResponse& response) {
  ApiVersionsRequest request;
  request.client_software_name = "slipstream";
  request.client_software_version = SLIPSTREAM_VERSION;
  SLIP_CO_RETURN_IF_ERROR(co_await connection.Call(request, response));
  if (response.error_code != KafkaError::kNone) co_return absl::UnavailableError(KafkaErrorName(response.error_code));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Survey(Connection& connection, BrokerId id, bool needs_defaults, SurveyedBroker& broker) {
  SLIP_CO_RETURN_IF_ERROR(co_await connection.Open());
  ApiVersionsResponse versions;
  SLIP_CO_RETURN_IF_ERROR(co_await AskVersions(connection, versions));
  broker.apis = std::move(versions.api_keys);
  if (!needs_defaults) co_return absl::OkStatus();

  const DescribeConfigsRequest request = RequestForTopicDefaults(id);
  DescribeConfigsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await connection.Call(request, response));
  const KafkaError error = response.results.empty() ? KafkaError::kUnknownServerError : response.results[0].error_code;
  if (error == KafkaError::kNone) ReadTopicDefaults(response.results[0], broker);
  if (error == KafkaError::kNone || error == KafkaError::kClusterAuthorizationFailed) co_return absl::OkStatus();
  co_return absl::UnavailableError(KafkaErrorName(error));
}

}  // namespace

KafkaSurvey::KafkaSurvey(TaskGroup& owner, const KraftMemberConfig& config, const ClusterImage& image)
    : tasks_(owner), config_(config), image_(image), pause_(tasks_) {}

void KafkaSurvey::OnBrokersChanged() {
  std::erase_if(facts_.brokers, [this](const auto& surveyed) {
    const auto registered = image_.brokers().find(surveyed.first);
    return registered == image_.brokers().end() || registered->second.is_marked;
  });
  have_brokers_changed_ = true;
  pause_.Interrupt();
}

bool KafkaSurvey::HasResponded(BrokerId id) const {
  const auto surveyed = facts_.brokers.find(id);
  return surveyed != facts_.brokers.end() && surveyed->second.epoch == image_.brokers().at(id).epoch;
}

asio::awaitable<void> KafkaSurvey::Run(std::function<asio::awaitable<void>()> after_round) {
  auto next_full_round = std::chrono::steady_clock::now();
  while (!tasks_.cancelled()) {
    const auto now = std::chrono::steady_clock::now();
    const bool is_full = now >= next_full_round;
    if (is_full) next_full_round = now + kSurveyAllAgain;
    have_brokers_changed_ = has_request_failed_ = false;
    facts_.errors.clear();

    TaskGroup round(tasks_);
    if (is_full || !facts_.controller) round.Spawn(AskController());
    for (const auto& [id, endpoint] : LiveUnmarkedBrokers(image_, config_.inter_broker_listener))
      if (is_full || !HasResponded(id)) round.Spawn(AskBroker(id, image_.brokers().at(id).epoch, endpoint));
    co_await round.WaitForAll();
    if (tasks_.cancelled()) break;

    has_asked_ = true;
    co_await after_round();
    if (!have_brokers_changed_) co_await pause_.For(has_request_failed_ ? kSurveyAfterFailure : kSurveyAllAgain);
  }
}

asio::awaitable<void> KafkaSurvey::AskController() {
  ControllerConnection controller(tasks_.io(), config_.controllers, config_.controller_client);
  TaskGroup call(tasks_);
  call.CloseOnCancel(controller);

  const absl::StatusOr<std::shared_ptr<Connection>> connection = co_await controller.Open();
  ApiVersionsResponse response;
  absl::Status asked = connection.status();
  if (asked.ok()) asked = co_await AskVersions(**connection, response);
  controller.Close();

  if (asked.ok())
    facts_.controller = std::move(response);
  else
    has_request_failed_ = true;
}

asio::awaitable<void> KafkaSurvey::AskBroker(BrokerId id, int64_t epoch, Endpoint endpoint) {
  const std::shared_ptr<Connection> connection =
      Connection::Create(tasks_.io().get_executor(), std::move(endpoint), config_.replicas.client);
  connection->NotAfter(std::chrono::steady_clock::now() + kSurveyResponseMax);
  TaskGroup call(tasks_);
  call.CloseOnCancel(*connection);

  SurveyedBroker broker{.epoch = epoch};
  // A link gives each copy its own settings.
  const absl::Status asked = co_await Survey(*connection, id, /*needs_defaults=*/!config_.is_link, broker);
  connection->Close();

  // After a new registration it is unclear which process has responded.
  const bool is_current = image_.brokers().contains(id) && image_.brokers().at(id).epoch == epoch;
  if (asked.ok() && is_current) facts_.brokers[id] = std::move(broker);
  if (asked.ok()) co_return;

  facts_.errors[id] = std::string(asked.message());
  has_request_failed_ = true;
}

}  // namespace slipstream
