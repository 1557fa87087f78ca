// What other threads know of a table, and when a wait for it ends. Pure.
#pragma once

#include <absl/strings/string_view.h>

#include <optional>
#include <variant>

#include "embed/table/table_position.h"
#include "session/wire/kafka_error.h"
#include "slipstream/replicas.h"

namespace slipstream {

// A table after one of its steps.
struct TableState {
  Replicas::Status status = {};  // that Peek returns
  TablePosition position = {};
  // In which the log was found to continue the table; -1: without a role. nullopt: that is yet to be checked.
  std::optional<LeaderEpoch> checked_in = {};
};

// The offset that a call waits for. nullopt: a barrier, which gets it from a proof that this broker leads.
using TableGoal = std::optional<Offset>;

Replicas::Status TableError(const TopicPartition& partition, Replicas::Code code, KafkaError error,
                            absl::string_view why);
Replicas::Status TableIsClosed(const TopicPartition& partition);
Replicas::Status TableIsLoading(const TopicPartition& partition, absl::string_view why = "it is loading");
Replicas::Status TableIsRefused(const TopicPartition& partition);  // its topic deletes records by age or size
// Returns the status of a table whose last step has succeeded.
Replicas::Status StatusOfPosition(const TablePosition& position);

// Returns the offset up to which waits succeed, or the error that ends them all. nullopt: all continue. REQUIRES: the
// log was seen after the table, and after the calls.
std::optional<std::variant<Offset, Replicas::Status>> JudgeWaits(const TableState& table, const TableLogFacts& log);
Replicas::Status ExplainTimeout(const TableGoal& goal, const TableState& table);

}  // namespace slipstream
