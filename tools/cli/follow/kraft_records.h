// The metadata with which a new KRaft cluster begins: `kafka-storage format` writes it to a file, and the first
// controller copies it into the metadata log.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "broker/topic_settings.h"
#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/uuid.h"

namespace slipstream {

// A topic whose partitions lie in the log dir of the first broker.
struct TopicToHandOver {
  std::string name;
  Uuid id;
  std::vector<LeaderEpoch> latest_epochs;             // of each partition's records, from partition 0 on
  TopicSettings settings = {{"retention.ms", "-1"}};  // with a broker's default Kafka would delete records after a week
};

struct BrokerToBegin {
  BrokerId id;
  Uuid log_dir;
};

// Adds topics to the content of such a file; those of an earlier call are replaced. kDataLoss: the content is damaged.
absl::StatusOr<std::vector<std::byte>> AddTopicsToBootstrap(ByteSpan bootstrap, const BrokerToBegin& broker,
                                                            const std::vector<TopicToHandOver>& topics, Timestamp now);

}  // namespace slipstream
