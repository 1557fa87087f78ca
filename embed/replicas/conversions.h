// Between the engine's types and those of <slipstream/replicas.h>.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "broker/isr_decider.h"
#include "broker/metadata_delta.h"
#include "fetcher/follow_notice.h"
#include "log/partition_log.h"
#include "log/topic_partition.h"
#include "session/wire/kafka_error.h"
#include "slipstream/replicas.h"

namespace slipstream {

Replicas::Status ToStatus(const absl::Status& status);
// `detail` may be empty: the name of the error then says what is wrong.
Replicas::Status ToStatus(KafkaError error, const TopicPartition& partition, absl::string_view detail = "");

Replicas::Event ToEvent(const FollowNotice& notice);
Replicas::Stored ToStored(const PartitionLog& log);

TopicPartition ToTopicPartition(const Replicas::Partition& partition);
absl::StatusOr<AssignedPartition> ToAssigned(const Replicas::State& state);
Replicas::State ToState(const AssignedPartition& state);
Replicas::IsrChange ToIsrChange(const IsrProposal& proposal);

}  // namespace slipstream
