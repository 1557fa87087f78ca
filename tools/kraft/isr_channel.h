// Proposes ISR changes to the active controller of a KRaft cluster, with AlterPartition requests.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "broker/isr_decider.h"
#include "tools/kraft/controller_connection.h"

namespace slipstream {

class IsrChannel final : public IsrDecider {
 public:
  // `registration_epoch`: of this broker. All outlive this.
  IsrChannel(ControllerConnection& controller, BrokerId self, const std::atomic<int64_t>& registration_epoch)
      : controller_(controller), self_(self), registration_epoch_(registration_epoch) {}

  asio::awaitable<absl::StatusOr<std::vector<IsrDecision>>> AlterIsrs(std::vector<IsrProposal> proposals) override;

 private:
  ControllerConnection& controller_;
  const BrokerId self_;
  const std::atomic<int64_t>& registration_epoch_;
};

}  // namespace slipstream
