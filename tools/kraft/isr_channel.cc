#include "tools/kraft/isr_channel.h"

#include <absl/strings/str_cat.h>

#include "broker/replicas/isr_messages.h"
#include "log/base/status.h"

namespace slipstream {

asio::awaitable<absl::StatusOr<std::vector<IsrDecision>>> IsrChannel::AlterIsrs(std::vector<IsrProposal> proposals) {
  AlterPartitionRequest request;
  request.broker_id = self_;
  request.broker_epoch = registration_epoch_;
  request.topics = ToAlterPartition(proposals);
  AlterPartitionResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
  if (response.error_code == KafkaError::kNone) co_return DecisionsIn(response, proposals);
  controller_.Drop();  // another one may be active
  co_return absl::UnavailableError(
      absl::StrCat("the controller refuses ISR changes: ", KafkaErrorName(response.error_code)));
}

}  // namespace slipstream
