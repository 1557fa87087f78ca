#include "session/producer/record_fate.h"

#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

namespace slipstream {
namespace {

constexpr absl::string_view kUnknownFate = "slipstream/may-be-written";

// Not among them: NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID and KAFKA_STORAGE_ERROR. A
// leader gives them before it appends, but also afterwards, if it loses the partition or its disk while it waits for
// followers.
constexpr KafkaError kBeforeAppend[] = {
    // The request, or the right to make it.
    KafkaError::kInvalidTopicException,
    KafkaError::kInvalidRequiredAcks,
    KafkaError::kTopicAuthorizationFailed,
    KafkaError::kClusterAuthorizationFailed,
    KafkaError::kTransactionalIdAuthorizationFailed,
    KafkaError::kUnsupportedVersion,
    KafkaError::kInvalidRequest,
    KafkaError::kPolicyViolation,
    // The records.
    KafkaError::kCorruptMessage,
    KafkaError::kMessageTooLarge,
    KafkaError::kRecordListTooLarge,
    KafkaError::kInvalidTimestamp,
    KafkaError::kUnsupportedForMessageFormat,
    KafkaError::kUnsupportedCompressionType,
    KafkaError::kInvalidRecord,
    // The state of the partition and of the producer.
    KafkaError::kNotEnoughReplicas,
    KafkaError::kOutOfOrderSequenceNumber,
    KafkaError::kInvalidProducerEpoch,
    KafkaError::kInvalidTxnState,
    KafkaError::kInvalidProducerIdMapping,
    KafkaError::kConcurrentTransactions,
    KafkaError::kUnknownProducerId,
    KafkaError::kProducerFenced,
    KafkaError::kTransactionAbortable,
};

}  // namespace

bool ProvesNothingAppended(KafkaError error) {
  return std::ranges::find(kBeforeAppend, error) != std::end(kBeforeAppend);
}

absl::Status WithUnknownFate(const absl::Status& failure) {
  absl::Status marked(failure.code(), absl::StrCat(failure.message(), "; it may have been written all the same"));
  marked.SetPayload(kUnknownFate, absl::Cord());
  return marked;
}

bool MayBeWritten(const absl::Status& failure) { return failure.GetPayload(kUnknownFate).has_value(); }

}  // namespace slipstream
