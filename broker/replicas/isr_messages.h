// Translates between proposals of ISR changes and AlterPartition. Pure.
#pragma once

#include <vector>

#include "broker/isr_decider.h"
#include "session/wire/messages/alter_partition.h"

namespace slipstream {

// Returns the topics of an AlterPartition request.
std::vector<AlterPartitionTopic> ToAlterPartition(const std::vector<IsrProposal>& proposals);
// Returns the decisions in the order of the proposals. Those that the response lacks are open: kUnknownServerError.
std::vector<IsrDecision> DecisionsIn(const AlterPartitionResponse& response, const std::vector<IsrProposal>& proposals);

}  // namespace slipstream
