#include "fetcher/client/read_connection.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "fetcher/client/old_formats.h"
#include "fetcher/lane/fetch_error.h"
#include "log/old_message.h"
#include "session/admin/broker_connections.h"
#include "session/remote_leader_endpoint.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

// Takes the place of a response's frame.
struct ConvertedResponse {
  std::shared_ptr<void> frame;
  std::vector<std::vector<std::byte>> records;
};

// Looks only at a partition's first entry. An old message after newer batches is the first one of the next response.
void ConvertOldFormats(FetchExchange& exchange) {
  std::shared_ptr<ConvertedResponse> converted;
  for (FetchableTopicResponse& topic : exchange.response.responses) {
    for (PartitionData& data : topic.partitions) {
      if (!IsOldMessage(data.records.bytes)) continue;
      std::vector<std::byte> batches = ConvertOldMessages(data.records.bytes);
      if (batches.empty()) continue;  // CheckFetched reports the message
      if (converted == nullptr) converted = std::make_shared<ConvertedResponse>();
      data.records.bytes = converted->records.emplace_back(std::move(batches));
    }
  }
  if (converted != nullptr) converted->frame = std::exchange(exchange.frame, converted);
}

}  // namespace

std::unique_ptr<LeaderEndpoint> ConnectForReading(asio::io_context& io, ClientConfig client,
                                                  const ClusterMetadata& metadata, BrokerId broker, size_t frames,
                                                  const std::atomic<bool>* names_rack) {
  if (names_rack == nullptr) client.client_rack.clear();
  auto remote =
      std::make_unique<RemoteLeaderEndpoint>(io, broker, metadata.brokers.at(broker), BrokerId{-1}, std::move(client),
                                             FetchRequest::kVersionMax, metadata.cluster_id, frames);
  remote->NameRackWhile(names_rack);
  return remote;
}

absl::Status StatusOfRefusal(KafkaError error, const std::string& topic, const std::string& cluster) {
  const std::string text = absl::StrCat("the ", cluster, "'s leader responds ", KafkaErrorName(error));
  if (error == KafkaError::kTopicAuthorizationFailed)
    return WithKafkaError(absl::PermissionDeniedError(
                              absl::StrCat(text, "; allow this client to READ topic ", topic, " at the ", cluster)),
                          error);
  // Hosted clusters throttle with POLICY_VIOLATION. An offset is out of range if records were just deleted.
  const bool may_pass = IsRetriable(error) || RuleForFetchError(error).leader_in_doubt ||
                        error == KafkaError::kPolicyViolation || error == KafkaError::kOffsetOutOfRange;
  return WithKafkaError(may_pass ? absl::UnavailableError(text) : absl::FailedPreconditionError(text), error);
}

asio::awaitable<absl::Status> ReadConnection::Fetch(FetchExchange& exchange, bool by_id) {
  exchange.frame.reset();  // so that this response can use its memory
  exchange.request.isolation_level = mode_ == ReadMode::kCommittedRecords ? int8_t{1} : int8_t{0};
  const int16_t version = by_id ? FetchRequest::kVersionMax : FetchRequest::kVersionWithNames;
  const absl::Status fetched = co_await broker_->Fetch(exchange, version);
  if (fetched.ok() && mode_ != ReadMode::kExactBatches) ConvertOldFormats(exchange);
  co_return AsOutage(fetched);
}

}  // namespace slipstream
