// A response arrives while the records of the one before it are still being written.
#include "tests/fetcher/lane/lane_fixture.h"

namespace slipstream {
namespace {

class FetchLaneOverlapTest : public LaneFixture {
 protected:
  void SetUp() override {
    TryOnlyOnce();
    Start();
    const Uuid topic_id = Uuid::Random();
    for (const TopicPartition& partition : {kP0, kP1, kP2}) Add(partition, 5, topic_id);
    Settle();
    Serve({});
    queue_.write_gate = &gate_;
    Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  }
  void Receive(const TopicPartition& partition, int64_t offset) {
    leader_.Say({{{.partition = partition, .records = Batch(offset, 3)}}});
    RunUntil([] { return true; });
  }
  std::vector<int64_t> Ends() { return {End(kP0), End(kP1), End(kP2)}; }

  AsyncEvent gate_{io_.get_executor()};
};

TEST_F(FetchLaneOverlapTest, OneResponseAboutOtherPartitionsIsWrittenMeanwhile) {
  Receive(kP1, 0);
  Receive(kP2, 0);
  EXPECT_THAT(Ends(), testing::ElementsAre(0, 3, 0));
  gate_.NotifyAll();
  Settle();
  EXPECT_THAT(Ends(), testing::ElementsAre(3, 3, 3));
}

TEST_F(FetchLaneOverlapTest, AResponseAboutTheSamePartitionWaits) {
  Receive(kP0, 3);
  EXPECT_EQ(queue_.writes, 0);
  gate_.NotifyAll();
  Settle();
  EXPECT_THAT(Ends(), testing::ElementsAre(6, 0, 0));
}

TEST_F(FetchLaneOverlapTest, AFailedWriteLeavesNoHoleBeforeLaterRecords) {
  Receive(kP1, 0);
  Receive(kP0, 3);
  queue_.before_write = [this] { queue_.write_bytes_left = queue_.writes == 2 ? 0 : 1 << 20; };
  gate_.NotifyAll();
  Settle();
  EXPECT_THAT(Ends(), testing::ElementsAre(0, 3, 0));
  EXPECT_EQ(events_.failed.size(), 1u);
}

}  // namespace
}  // namespace slipstream
