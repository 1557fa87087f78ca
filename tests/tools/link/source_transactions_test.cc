#include "session/admin/admin.h"

#include "tests/session/client/connection_testing.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

Reply VersionsWithTransactions(const RequestHeader& header) {
  ApiVersionsResponse response;
  response.api_keys = {{ApiKey::kApiVersions, 0, 4}, {ApiKey::kListTransactions, 0, 2}};
  return {EncodeResponse(response, header.version, header.correlation_id).bytes};
}

Replier Lists(ListTransactionsResponse response) {
  return [response = std::move(response)](const RequestHeader& header) {
    return Reply{EncodeResponse(response, header.version, header.correlation_id).bytes};
  };
}

class SourceTransactionsTest : public ConnectionTest {
 protected:
  absl::StatusOr<TransactionsByProducer> List(std::vector<int64_t> producers) {
    ClusterMetadata source;
    source.brokers[BrokerId{1}] = endpoint_;
    Admin admin(io_, config_, source, "source");
    std::optional<absl::StatusOr<TransactionsByProducer>> listed;
    asio::co_spawn(
        io_, admin.ListTransactions(std::move(producers)),
        [&](std::exception_ptr, absl::StatusOr<TransactionsByProducer> result) { listed = std::move(result); });
    RunUntil([&] { return listed.has_value(); });
    return listed.value_or(absl::InternalError("it hangs"));
  }
};

TEST_F(SourceTransactionsTest, AreEndingOnceTheCoordinatorHasDecided) {
  script_ = {VersionsWithTransactions, Lists({.transactions = {{"committed", 1, "PrepareCommit"},
                                                               {"aborted", 2, "PrepareAbort"},
                                                               {"open", 3, "Ongoing"},
                                                               {"ended", 4, "CompleteCommit"}}})};
  absl::StatusOr<TransactionsByProducer> listed = List({1, 2, 3, 4, 5});
  ASSERT_TRUE(listed.ok()) << listed.status();
  EXPECT_TRUE(IsEnding((*listed)[1]));
  EXPECT_TRUE(IsEnding((*listed)[2]));
  EXPECT_FALSE(IsEnding((*listed)[3]));
  EXPECT_FALSE(IsEnding((*listed)[4]));
  EXPECT_THAT((*listed)[5].state, IsEmpty()) << "this client may not see it";
}

TEST_F(SourceTransactionsTest, AreUnknownToABrokerWithoutTheRequest) {
  absl::StatusOr<TransactionsByProducer> listed = List({1});
  ASSERT_TRUE(listed.ok()) << listed.status();
  EXPECT_THAT((*listed)[1].state, IsEmpty());
}

TEST_F(SourceTransactionsTest, AreLookedForAgainWhileACoordinatorStarts) {
  script_ = {VersionsWithTransactions, Lists({.error_code = KafkaError::kCoordinatorLoadInProgress})};
  const absl::Status refused = List({1}).status();
  EXPECT_TRUE(IsRetriable(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("broker 1 of the source"));
}

}  // namespace
}  // namespace slipstream
