// What a caller does after a response was lost. The other side is a script.
#include <boost/asio/co_spawn.hpp>

#include <deque>

#include "embed/node/calls/caller.h"
#include "tests/embed/node/open_nodes.h"

namespace slipstream::node {
namespace {

class LostResponses : public ::testing::Test {
 protected:
  LostResponses() {
    auto routes = std::make_shared<Routes>();
    routes->version = 1;
    routes->partitions[kKnown] = {.term = {kKnown, kKnownId, 0}, .leader = self_};
    whereabouts_.SetRoutes(routes);
    whereabouts_.SetController(self_);
  }

  // The first request gets no response, and the second this one.
  Status Run(asio::awaitable<Response> call, Status second = {}) {
    script_ = {{Outcome::kUnknown, Failure(Code::kUnavailable, "lost")}, Final(std::move(second))};
    Status status;
    asio::co_spawn(io_, std::move(call),
                   [&](const std::exception_ptr&, Response response) { status = std::move(response.status); });
    io_.restart();
    io_.run();
    return status;
  }
  Status Append(std::chrono::hours age) {
    const auto at = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now() - age);
    const Bytes batch = Replicas::MakeBatch({{.value = "once", .timestamp = at.time_since_epoch().count()}});
    return Run(caller_.Commit({.term = {kKnown}}, batch, Now(), DeadlineAfter(1h)));
  }
  Status Administer(Order order, KafkaError second) {
    Status status = second == KafkaError::kNone ? Status() : Failure(Code::kRefused, "refused");
    status.kafka_error = std::to_underlying(second);
    return Run(caller_.Administer(std::move(order), DeadlineAfter(1h)), status);
  }

  inline static const Node::Partition kKnown{"known"};
  static constexpr Uuid kKnownId{1, 7};
  const Peer self_{BrokerId{1}, {}};
  asio::io_context io_;
  Whereabouts whereabouts_;
  std::deque<Response> script_;
  std::vector<Request> requests_;
  Caller caller_{io_,
                 {.self = self_.id,
                  .cluster_id = "",
                  .client = {},
                  .serve_here =
                      [this](Request request, const Respond& respond) {
                        requests_.push_back(std::move(request));
                        respond(script_.at(0));
                        script_.pop_front();
                      }},
                 whereabouts_};
};

TEST_F(LostResponses, AFreshRecordIsSentAgain) {
  EXPECT_THAT(Append(0h), Works());
  EXPECT_EQ(requests_.size(), 2U);
}

TEST_F(LostResponses, ARecordWhoseProducerTheLogMayHaveForgottenIsNot) {
  EXPECT_THAT(Append(48h), FailsWith(Code::kTimeout, "unknown whether"));
  EXPECT_EQ(requests_.size(), 1U);
}

TEST_F(LostResponses, ARepeatedDeletionNamesTheTopicsId) {
  EXPECT_THAT(Administer(DeleteTopic{"known"}, KafkaError::kUnknownTopicOrPartition), Works());
  EXPECT_EQ(std::get<DeleteTopic>(std::get<Order>(requests_.at(1))).only_id, kKnownId);
  EXPECT_THAT(Administer(DeleteTopic{"other"}, KafkaError::kNone), FailsWith(Code::kTimeout, "unknown whether"));
}

TEST_F(LostResponses, OnlyATopicThatWasNotThereCountsAsCreated) {
  EXPECT_THAT(Administer(Cluster::NewTopic{.name = "other"}, KafkaError::kTopicAlreadyExists), Works());
  EXPECT_THAT(Administer(Cluster::NewTopic{.name = "known"}, KafkaError::kTopicAlreadyExists),
              FailsWith(Code::kRefused, ""));
}

TEST_F(LostResponses, ALaterRefusalDoesNotRuleOutTheFirstTry) {
  EXPECT_THAT(Administer(WidenTopic{"known", 2}, KafkaError::kInvalidPartitions),
              FailsWith(Code::kTimeout, "unknown whether"));
}

}  // namespace
}  // namespace slipstream::node
