#include "session/producer/record_fate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "log/base/status.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;

TEST(RecordFate, OnlyErrorsFromBeforeTheAppendProveAnything) {
  std::vector<std::string> proofs;
  for (int code = -1; code <= 200; ++code)
    if (ProvesNothingAppended(static_cast<KafkaError>(code)))
      proofs.push_back(KafkaErrorName(static_cast<KafkaError>(code)));
  EXPECT_THAT(
      proofs,
      ElementsAre("CORRUPT_MESSAGE", "MESSAGE_TOO_LARGE", "INVALID_TOPIC_EXCEPTION", "RECORD_LIST_TOO_LARGE",
                  "NOT_ENOUGH_REPLICAS", "INVALID_REQUIRED_ACKS", "TOPIC_AUTHORIZATION_FAILED",
                  "CLUSTER_AUTHORIZATION_FAILED", "INVALID_TIMESTAMP", "UNSUPPORTED_VERSION", "INVALID_REQUEST",
                  "UNSUPPORTED_FOR_MESSAGE_FORMAT", "POLICY_VIOLATION", "OUT_OF_ORDER_SEQUENCE_NUMBER",
                  "INVALID_PRODUCER_EPOCH", "INVALID_TXN_STATE", "INVALID_PRODUCER_ID_MAPPING",
                  "CONCURRENT_TRANSACTIONS", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "UNKNOWN_PRODUCER_ID",
                  "UNSUPPORTED_COMPRESSION_TYPE", "INVALID_RECORD", "PRODUCER_FENCED", "TRANSACTION_ABORTABLE"));
}

TEST(RecordFate, TheMarkSurvivesAnnotations) {
  const absl::Status failure = absl::UnavailableError("t-0: REQUEST_TIMED_OUT");
  EXPECT_FALSE(MayBeWritten(failure));
  EXPECT_TRUE(MayBeWritten(Annotate(WithUnknownFate(failure), "line 1")));
}

}  // namespace
}  // namespace slipstream
