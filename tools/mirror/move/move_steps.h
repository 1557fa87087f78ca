// Decides what the user has to do before applications move, for `verify --complete`, `doctor` and `promote`. Pure.
#pragma once

#include <vector>

#include "audit/move_step.h"
#include "tools/mirror/move/move_facts.h"

namespace slipstream {

// Returns the steps in the order in which to take them.
std::vector<MoveStep> ListMoveSteps(const MoveFacts& facts);

// Its parts.
void AddTopicSteps(const MoveFacts& facts, std::vector<MoveStep>& steps);  // replicas, then settings
void AddAclSteps(const MoveFacts& facts, std::vector<MoveStep>& steps);

inline constexpr size_t kNamesInCommandMax = 50;  // so that each fits on a command line

}  // namespace slipstream
