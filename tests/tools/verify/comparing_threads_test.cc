#include "tools/verify/records/comparing_threads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "log/base/thread_load.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ComparedShare = ComparingThreads::Share;

class ComparingThreadsTest : public testing::Test {
 protected:
  static constexpr size_t kPartitions = 8;

  ComparingThreadsTest() {
    for (size_t i = 0; i < kPartitions; ++i) partitions_.push_back({"t", static_cast<int32_t>(i)});
  }
  // No partition can be compared, so that the report names all of them.
  void Compare(ComparingThreads& threads, const ComparedShare& share) {
    for (const size_t number : share) {
      PartitionFindings findings(report_, partitions_[number]);
      findings.not_compared = absl::NotFoundError(partitions_[number].ToString());
      threads.Add(number, std::move(findings));
    }
  }
  void CompareAll(ComparingThreads& threads, ComparedShare share) {
    for (std::optional<ComparedShare> next = std::move(share); next; next = threads.Next()) Compare(threads, *next);
  }
  void ExpectAllInOrder() const {
    EXPECT_EQ(report_.not_compared().message(),
              "8 partitions could not be compared: t-0; and t-1, t-2, t-3, t-4, t-5, t-6, t-7");
  }

  const ComparingThreads::Help help_ = [this](ComparingThreads& threads, ComparedShare share) {
    CompareAll(threads, std::move(share));
  };
  std::vector<TopicPartition> partitions_;
  VerifyListener silent_;
  VerifyReport report_{silent_};
};

TEST_F(ComparingThreadsTest, AnyNumberOfThreadsReportsInOrder) {
  ComparingThreads threads(kPartitions, 20, help_);
  const ComparedShare own = threads.Start();
  EXPECT_THAT(own, ElementsAre(0));
  EXPECT_EQ(threads.count(), kPartitions);
  CompareAll(threads, own);
  EXPECT_THAT(threads.Join(), IsEmpty());
  ExpectAllInOrder();
}

TEST_F(ComparingThreadsTest, OnlyAnOverloadedThreadGetsANewOne) {
  ComparingThreads threads(kPartitions, kThreadsAsNeeded, help_);
  ComparedShare own = threads.Start();
  threads.Offer(own, 2, /*is_overloaded=*/false);
  EXPECT_EQ(threads.count(), 1u);
  EXPECT_FALSE(threads.Stop());
  threads.Offer(own, 2, /*is_overloaded=*/true);
  EXPECT_EQ(own.size(), ThreadsAtMost(kThreadsAsNeeded) > 1 ? 5 : kPartitions);
  CompareAll(threads, own);
  EXPECT_THAT(threads.Join(), IsEmpty());
  ExpectAllInOrder();
}

TEST_F(ComparingThreadsTest, AnIdleThreadTakesHalfOfWhatIsLeft) {
  ComparingThreads threads(kPartitions, 2, help_);
  ComparedShare own = threads.Start();
  while (own.size() == kPartitions / 2) {
    std::this_thread::yield();
    threads.Offer(own, 1, /*is_overloaded=*/false);
  }
  EXPECT_THAT(own, ElementsAre(0, 1));
  CompareAll(threads, own);
  EXPECT_THAT(threads.Join(), IsEmpty());
  ExpectAllInOrder();
}

TEST_F(ComparingThreadsTest, AfterAStopTheFirstThreadGetsTheRest) {
  ComparingThreads threads(kPartitions, 2, [this](ComparingThreads& all, const ComparedShare& share) {
    Compare(all, {share[1]});
    EXPECT_TRUE(all.Stop());
  });
  CompareAll(threads, threads.Start());
  const ComparedShare left = threads.Join();
  EXPECT_THAT(left, ElementsAre(4, 6, 7));
  EXPECT_FALSE(threads.Stop());
  CompareAll(threads, left);
  ExpectAllInOrder();
}

}  // namespace
}  // namespace slipstream
