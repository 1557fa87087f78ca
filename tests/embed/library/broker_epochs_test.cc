// Broker epochs and the clean stop of <slipstream/replicas.h>.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <mutex>

#include "slipstream/replicas.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

class BrokerEpochsTest : public ::testing::Test {
 protected:
  std::unique_ptr<Replicas> Open(int32_t broker) {
    Replicas::Options options;
    options.broker_id = broker;
    options.cluster_id = "epochs";
    options.log_dirs = {dir_.path() / std::to_string(broker)};
    if (has_second_log_dir_) options.log_dirs.push_back(dir_.path() / "second");
    options.listen = "127.0.0.1:0";
    options.properties = {{"min.insync.replicas", "1"}};
    options.on_isr_changes = [this](const std::vector<Replicas::IsrChange>& changes) {
      std::call_once(once_, [&] { asked_.set_value(changes.front()); });
    };
    std::unique_ptr<Replicas> replicas;
    EXPECT_EQ(Replicas::Open(options, replicas).message, "");
    return replicas;
  }
  // Broker 1 leads with epoch 7, and writes a record.
  std::unique_ptr<Replicas> Lead() {
    std::unique_ptr<Replicas> leader = Open(1);
    EXPECT_TRUE(leader->SetBrokerEpoch(7).ok());
    EXPECT_TRUE(leader->Become(state_).ok());
    std::vector<std::byte> batch = Replicas::MakeBatch({{.value = "a"}});
    int64_t offset = 0;
    EXPECT_TRUE(leader->Append(state_.partition, batch, Replicas::Acks::kAll, std::chrono::minutes(1), offset).ok());
    return leader;
  }

  const TempDir dir_;
  const Replicas::State state_{{"orders", 0}, {1}, {1, 2}, {1}, 1, 3, 0};
  bool has_second_log_dir_ = false;
  std::once_flag once_;
  std::promise<Replicas::IsrChange> asked_;
};

TEST_F(BrokerEpochsTest, ACleanStopLeavesTheEpoch) {
  EXPECT_EQ(Lead()->clean_stop_epoch(), -1);
  EXPECT_EQ(Open(1)->clean_stop_epoch(), 7);
  const std::unique_ptr<Replicas> broker = Open(1);
  EXPECT_EQ(broker->clean_stop_epoch(), 7) << "the process between had none of its own";
  EXPECT_THAT(broker->stored().at(0).epoch_starts, ::testing::ElementsAre(::testing::Pair(3, 0)));
  EXPECT_EQ(broker->SetBrokerEpoch(-1).code, Replicas::Code::kInvalidArgument);
  EXPECT_TRUE(broker->SetBrokerEpoch(9).ok());
  EXPECT_EQ(broker->SetBrokerEpoch(8).code, Replicas::Code::kStale);
}

TEST_F(BrokerEpochsTest, ALogThatWasRemovedMakesTheStopUnclean) {
  Lead();
  std::filesystem::remove_all(dir_.path() / "1" / "orders-0");
  EXPECT_EQ(Open(1)->clean_stop_epoch(), -1);
}

TEST_F(BrokerEpochsTest, ALogThatWasShortenedMakesTheStopUnclean) {
  Lead();
  std::filesystem::resize_file(dir_.path() / "1" / "orders-0" / "00000000000000000000.log", 0);
  EXPECT_EQ(Open(1)->clean_stop_epoch(), -1);
}

TEST_F(BrokerEpochsTest, ALogDirThatIsLeftOutMakesOneStopUnclean) {
  has_second_log_dir_ = true;
  Lead();
  EXPECT_EQ(Open(1)->clean_stop_epoch(), 7);
  has_second_log_dir_ = false;
  EXPECT_EQ(Open(1)->clean_stop_epoch(), -1);
  EXPECT_EQ(Lead()->clean_stop_epoch(), -1) << "the process between told no controller";
  EXPECT_EQ(Open(1)->clean_stop_epoch(), 7);
}

TEST_F(BrokerEpochsTest, DeleteOfAReplicaThatMayBeElectedMakesTheStopUnclean) {
  Replicas::State state = state_;
  for (const bool has_left : {false, true}) {
    state = {state.partition, state.topic_id, {1, 2}, {1, 2}, 2, state.leader_epoch + 2, 0};
    std::unique_ptr<Replicas> broker = Open(1);
    EXPECT_TRUE(broker->SetBrokerEpoch(7).ok());
    EXPECT_TRUE(broker->Become(state).ok());
    if (has_left) {
      EXPECT_TRUE(broker->Become({state.partition, state.topic_id, {2}, {2}, 2, state.leader_epoch + 1, 1}).ok());
    }
    EXPECT_TRUE(broker->Delete(state.partition).ok());
    EXPECT_TRUE(broker->SetBrokerEpoch(8).ok());
    broker.reset();
    EXPECT_EQ(Open(1)->clean_stop_epoch(), has_left ? 8 : -1);
  }
}

TEST_F(BrokerEpochsTest, FetchesOfAReplacedProcessDoNotCount) {
  const std::unique_ptr<Replicas> leader = Lead(), follower = Open(2);
  ASSERT_TRUE(leader->SetBrokerEpochs({{2, 21}}).ok());
  ASSERT_TRUE(follower->SetBrokerEpoch(20).ok());
  ASSERT_TRUE(follower->SetBrokers({{1, leader->address()}}).ok());
  ASSERT_TRUE(follower->Become(state_).ok());
  std::future<Replicas::IsrChange> asked = asked_.get_future();
  EXPECT_EQ(asked.wait_for(std::chrono::milliseconds(300)), std::future_status::timeout);
  EXPECT_EQ(leader->replicas().at(0).followers.at(2), -1);
  ASSERT_TRUE(follower->SetBrokerEpoch(21).ok());
  ASSERT_EQ(asked.wait_for(std::chrono::minutes(1)), std::future_status::ready);
  EXPECT_THAT(asked.get().broker_epochs, ::testing::ElementsAre(7, 21));
}

}  // namespace
}  // namespace slipstream
