#include "session/producer/producer_config.h"

#include <absl/strings/str_cat.h>

#include "log/base/in_range.h"
#include "log/base/status.h"
#include "session/producer/producer_bounds.h"

namespace slipstream {
namespace {

constexpr int32_t kIdempotentInFlightMax = 5;  // the leader remembers this many batches of a producer

absl::Status CheckIdempotence(const ProducerConfig& config) {
  const char* const who = config.transactional_id ? "transactional.id" : "enable.idempotence = true";
  if (config.transactional_id && config.enable_idempotence == false)
    return absl::InvalidArgumentError("enable.idempotence = false cannot be used with a transactional.id");
  if (config.acks != -1) return absl::InvalidArgumentError(absl::StrCat("acks must be all with ", who));
  if (config.retries == 0) return absl::InvalidArgumentError(absl::StrCat("retries must be above 0 with ", who));
  if (config.max_in_flight_requests > kIdempotentInFlightMax)
    return absl::InvalidArgumentError(
        absl::StrCat("max.in.flight.requests.per.connection = ", config.max_in_flight_requests, " must be at most ",
                     kIdempotentInFlightMax, " with ", who));
  return absl::OkStatus();
}

}  // namespace

bool ProducerConfig::idempotent() const {
  if (transactional_id) return true;
  return enable_idempotence.value_or(acks == -1 && retries > 0 && max_in_flight_requests <= kIdempotentInFlightMax);
}

absl::Status ProducerConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(client.Validate());
  if (bootstrap.empty()) return absl::InvalidArgumentError("bootstrap.servers names no broker");
  SLIP_RETURN_IF_ERROR(CheckInRange("acks", acks, -1, 1));
  SLIP_RETURN_IF_ERROR(bounded::kMaxInFlightRequestsPerConnection.Check(max_in_flight_requests));
  SLIP_RETURN_IF_ERROR(bounded::kRetries.Check(retries));
  SLIP_RETURN_IF_ERROR(bounded::kRetryBackoffMs.Check(retry_backoff.count()));
  SLIP_RETURN_IF_ERROR(bounded::kRetryBackoffMaxMs.Check(retry_backoff_max.count()));
  SLIP_RETURN_IF_ERROR(bounded::kLingerMs.Check(linger.count()));
  SLIP_RETURN_IF_ERROR(bounded::kDeliveryTimeoutMs.Check(delivery_timeout.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMaxBlockMs.Check(max_block.count()));
  SLIP_RETURN_IF_ERROR(bounded::kBatchSize.Check(batch_size));
  SLIP_RETURN_IF_ERROR(bounded::kMaxRequestSize.Check(max_request_size));
  SLIP_RETURN_IF_ERROR(bounded::kBufferMemory.Check(buffer_memory));
  SLIP_RETURN_IF_ERROR(bounded::kTransactionTimeoutMs.Check(transaction_timeout.count()));
  if (batch_size > buffer_memory)
    return absl::InvalidArgumentError(
        absl::StrCat("batch.size = ", batch_size, " must be at most buffer.memory = ", buffer_memory));
  if (delivery_timeout < linger + client.request_timeout)
    return absl::InvalidArgumentError(
        absl::StrCat("delivery.timeout.ms = ", delivery_timeout.count(),
                     " must be at least linger.ms + request.timeout.ms = ", (linger + client.request_timeout).count()));
  if (transactional_id && transactional_id->empty()) return absl::InvalidArgumentError("transactional.id is empty");
  return idempotent() ? CheckIdempotence(*this) : absl::OkStatus();
}

}  // namespace slipstream
