#include "embed/table/table_state.h"

#include <absl/strings/str_cat.h>

#include "embed/replicas/conversions.h"

namespace slipstream {

Replicas::Status TableError(const TopicPartition& partition, Replicas::Code code, KafkaError error,
                            absl::string_view why) {
  return MakeStatus(code, error, absl::StrCat("table of ", partition.ToString(), ": ", why));
}

Replicas::Status TableIsClosed(const TopicPartition& partition) {
  return TableError(partition, Replicas::Code::kClosed, KafkaError::kNotLeaderOrFollower, "it is closed");
}

Replicas::Status TableIsLoading(const TopicPartition& partition, absl::string_view why) {
  return TableError(partition, Replicas::Code::kUnavailable, KafkaError::kCoordinatorLoadInProgress, why);
}

Replicas::Status TableIsRefused(const TopicPartition& partition) {
  return TableError(partition, Replicas::Code::kRefused, KafkaError::kPolicyViolation,
                    "its topic deletes records by age or size, and the table cannot be built again without them; set "
                    "cleanup.policy=compact");
}

Replicas::Status StatusOfPosition(const TablePosition& position) {
  if (position.serves()) return {};
  const std::string rest = position.serves_from == TablePosition::kUnknown
                               ? ", and has yet to learn from a leader where the log ends"
                               : absl::StrCat(" of ", position.serves_from.value);
  return TableIsLoading(position.partition, absl::StrCat("it is loading, at offset ", position.next.value, rest));
}

// The table may not have noticed a truncation or a new topic yet. So only a look at the log proves success.
std::optional<std::variant<Offset, Replicas::Status>> JudgeWaits(const TableState& table, const TableLogFacts& log) {
  using Code = Replicas::Code;
  const TablePosition& position = table.position;
  if (log.RefusesTable()) return TableIsRefused(position.partition);

  const Replicas::Status& status = table.status;
  const bool is_current =
      table.checked_in == log.leader_epoch && log.topic_id == position.topic_id && FindBreak(position, log) == nullptr;
  if (status.ok() && is_current) return position.next;

  const bool lacks_records = status.code == Code::kOutOfRange && log.start > Offset{0};
  const bool was_removed = status.code == Code::kNotFound && log.leader_epoch < LeaderEpoch{0};
  if (lacks_records || was_removed || status.code == Code::kFailed) return status;
  return std::nullopt;
}

Replicas::Status ExplainTimeout(const TableGoal& goal, const TableState& table) {
  if (!table.status.ok())
    return MakeStatus(Replicas::Code::kTimeout, KafkaError::kRequestTimedOut, table.status.message);

  std::string why = "its log does not respond, or has no role";
  if (!goal) {
    why =
        "this broker cannot prove that it still leads: an in-sync follower does not fetch from it, or the ISR is "
        "below min.insync.replicas";
  } else if (table.position.next < *goal) {
    why = absl::StrCat("it is at offset ", table.position.next.value, " of ", goal->value);
  }
  return TableError(table.position.partition, Replicas::Code::kTimeout, KafkaError::kRequestTimedOut, why);
}

}  // namespace slipstream
