// Asks both clusters for the facts of a move, with a few requests for each broker. It reads no records.
#pragma once

#include <vector>

#include "audit/facts.h"
#include "log/base/task_group.h"
#include "session/client/cluster_metadata.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/move/move_facts.h"

namespace slipstream {

// Returns what an audit knows already, about the topics that both sides have. Pure.
MoveFacts MoveFactsOf(const AuditFacts& audit, const MirrorConfig& config);

// Completes `facts`, and returns their steps. Settings that `facts` has are not asked for. It never fails: a question
// without a response within 30 seconds becomes a step. `source` and `target` name the brokers. `config` outlives the
// call, and cancelling `owner` ends it.
asio::awaitable<std::vector<MoveStep>> SurveyMove(TaskGroup& owner, const MirrorConfig& config, ClusterMetadata source,
                                                  ClusterMetadata target, MoveFacts facts);

}  // namespace slipstream
