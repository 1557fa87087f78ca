#include "session/admin/admin.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "log/base/status.h"
#include "session/wire/entry_of.h"
#include "session/wire/error_status.h"
#include "session/wire/messages/describe_log_dirs.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/unregister_broker.h"
#include "session/wire/messages/write_txn_markers.h"

namespace slipstream {

Admin::Admin(asio::io_context& io, ClientConfig config, const ClusterMetadata& metadata, std::string cluster,
             Connect any_broker)
    : io_(io),
      metadata_(metadata),
      cluster_(std::move(cluster)),
      timeout_ms_(static_cast<int32_t>(config.request_timeout.count())),
      any_broker_(std::move(any_broker)),
      brokers_(io, std::move(config), metadata),
      coordinator_calls_(io, [this](std::set<std::string> groups) { return FindCoordinators(std::move(groups)); }) {}

Admin::Admin(TaskGroup& owner, ClientConfig config, const ClusterMetadata& metadata, std::string cluster)
    : Admin(owner.io(), std::move(config), metadata, std::move(cluster)) {
  group_.emplace(owner).CloseOnCancel(*this);
}

Admin::Admin(asio::io_context& io, ClientConfig config, ClusterClient& client, std::string cluster)
    : Admin(io, std::move(config), client.metadata(), std::move(cluster), [&client] { return client.AnyBroker(); }) {}

std::vector<BrokerId> Admin::LiveBrokers() const {
  std::vector<BrokerId> brokers;
  for (const auto& [id, endpoint] : metadata_.brokers) brokers.push_back(id);
  return brokers;
}

Admin::Result<std::shared_ptr<Connection>> Admin::AnyBroker() {
  if (any_broker_) co_return co_await any_broker_();
  absl::StatusOr<std::shared_ptr<Connection>> any =
      absl::UnavailableError(absl::StrCat("the ", cluster_, " has no brokers"));
  std::vector<BrokerId> brokers = LiveBrokers();
  std::ranges::rotate(brokers, std::ranges::find(brokers, first_choice_));
  for (size_t i = 0; i < brokers.size() && !any.ok(); ++i) {
    any = co_await brokers_.To(brokers[i]);
    if (any.ok()) first_choice_ = brokers[i];
  }
  co_return any;
}

Admin::Result<bool> Admin::Offers(ApiKey request) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> any, co_await AnyBroker());
  co_return any->VersionFor(request, 0, std::numeric_limits<int16_t>::max()).ok();
}

absl::Status Admin::Refusal(absl::string_view what, KafkaError error, const std::optional<std::string>& why) const {
  if (error == KafkaError::kNone) return absl::OkStatus();
  if (error == KafkaError::kSecurityDisabled)
    return absl::UnimplementedError(absl::StrCat("the ", cluster_, " has no authorizer"));
  std::string text = absl::StrCat("the ", cluster_, " responds ", KafkaErrorName(error), " (", what, ")");
  // Kafka explains a missing permission by printing its whole request object, which tells the user nothing.
  if (why && !why->empty() && !why->starts_with("Request Request(")) absl::StrAppend(&text, ": ", *why);
  if (error == KafkaError::kGroupAuthorizationFailed) return WithKafkaError(absl::PermissionDeniedError(text), error);
  return WithKafkaError(IsRetriable(error) ? absl::UnavailableError(text) : absl::FailedPreconditionError(text), error);
}

Admin::Result<ProducerStamp> Admin::NewProducerId(BrokerId broker) {
  const InitProducerIdRequest request;
  InitProducerIdResponse response;
  Result<std::shared_ptr<Connection>> connect = broker < BrokerId{0} ? AnyBroker() : brokers_.To(broker);
  const absl::Status called = co_await CallVia(std::move(connect), request, response);
  if (!called.ok()) co_return Annotate(called, cluster_);
  if (response.error_code == KafkaError::kNone)
    co_return ProducerStamp{response.producer_id, response.producer_epoch, 0};
  const bool is_forbidden = response.error_code == KafkaError::kClusterAuthorizationFailed;
  const std::string why = absl::StrCat("the ", cluster_, " gives no producer id: ", KafkaErrorName(response.error_code),
                                       is_forbidden ? "; allow this client to WRITE to the topics there" : "");
  if (IsRetriable(response.error_code)) co_return absl::AbortedError(why);
  co_return WithKafkaError(absl::FailedPreconditionError(why), response.error_code);
}

Admin::Result<TransactionsByProducer> Admin::ListTransactions(std::vector<int64_t> producers) {
  TransactionsByProducer transactions;
  for (const int64_t producer : producers) transactions[producer].producer_id = producer;
  if (producers.empty()) co_return transactions;
  const ListTransactionsRequest request{.state_filters = {}, .producer_id_filters = std::move(producers)};
  const std::vector<BrokerId> coordinators = LiveBrokers();  // each broker lists its own only
  for (const BrokerId coordinator : coordinators) {
    ListTransactionsResponse response;
    const absl::Status called = co_await CallVia(brokers_.To(coordinator), request, response);
    if (absl::IsUnimplemented(called)) continue;
    if (!called.ok()) co_return Annotate(called, cluster_);
    if (response.error_code != KafkaError::kNone)
      co_return absl::UnavailableError(
          absl::StrCat("broker ", coordinator.value, " of the ", cluster_,
                       " failed to list transactions: ", KafkaErrorName(response.error_code)));
    for (const ListedTransaction& transaction : response.transactions)
      transactions[transaction.producer_id] = transaction;
  }
  co_return transactions;
}

Admin::Result<std::vector<DescribeProducersTopicResponse>> Admin::DescribeProducers(
    BrokerId replica, std::vector<TopicPartition> partitions) {
  DescribeProducersRequest request;
  for (const TopicPartition& partition : partitions)
    EntryOf(partition.topic, request.topics).partition_indexes.push_back(partition.partition);
  DescribeProducersResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(replica), request, response));
  co_return std::move(response.topics);
}

Admin::Result<KafkaError> Admin::AbortTransaction(BrokerId leader, TopicPartition partition, ProducerStamp producer,
                                                  int32_t coordinator_epoch) {
  WriteTxnMarkersRequest request;
  WritableTxnMarker& marker = request.markers.emplace_back();
  marker.producer_id = producer.producer_id;
  marker.producer_epoch = producer.producer_epoch;
  marker.coordinator_epoch = coordinator_epoch;
  marker.topics.push_back({partition.topic, {partition.partition}});
  WriteTxnMarkersResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(leader), request, response));
  KafkaError error = KafkaError::kNone;
  for (const WrittenTxnMarker& written : response.markers)
    for (const WrittenTxnMarkerTopic& topic : written.topics)
      for (const WrittenTxnMarkerPartition& result : topic.partitions) error = result.error_code;
  co_return error;
}

asio::awaitable<absl::Status> Admin::UnregisterBroker(BrokerId broker) {
  const UnregisterBrokerRequest request{.broker_id = broker};
  UnregisterBrokerResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(AnyBroker(), request, response));
  co_return Refusal("unregistering a broker", response.error_code);
}

Admin::Result<DescribeConfigsResponse> Admin::DescribeBrokerConfigs(BrokerId broker, std::vector<std::string> names) {
  DescribeConfigsRequest request;
  request.resources.push_back({ConfigResourceType::kBroker, absl::StrCat(broker.value), std::move(names)});
  DescribeConfigsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(broker), request, response));
  co_return response;
}

Admin::Result<std::map<std::string, std::string>> Admin::DescribeBroker(BrokerId broker,
                                                                        std::vector<std::string> names) {
  SLIP_CO_ASSIGN_OR_RETURN(const DescribeConfigsResponse response,
                           co_await DescribeBrokerConfigs(broker, std::move(names)));
  std::map<std::string, std::string> values;
  for (const DescribeConfigsResult& result : response.results)
    for (const DescribeConfigsResourceResult& setting : result.configs)
      if (setting.value) values[setting.name] = *setting.value;
  co_return values;
}

Admin::Result<std::map<TopicPartition, int64_t>> Admin::ReadLogSizes(BrokerId broker,
                                                                     std::vector<TopicPartition> partitions) {
  DescribeLogDirsRequest request;
  request.topics.emplace();
  for (const TopicPartition& partition : partitions)
    EntryOf(partition.topic, *request.topics, &DescribableLogDirTopic::topic).partitions.push_back(partition.partition);
  DescribeLogDirsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(brokers_.To(broker), request, response));
  std::map<TopicPartition, int64_t> sizes;
  for (const DescribedLogDir& log_dir : response.results)
    for (const DescribedLogDirTopic& topic : log_dir.topics)
      for (const DescribedLogDirPartition& log : topic.partitions)
        if (!log.is_future_key) sizes[{topic.name, log.partition_index}] = log.partition_size;
  co_return sizes;
}

}  // namespace slipstream
