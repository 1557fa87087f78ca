// A log on a thread that serves clients.
#include <gmock/gmock.h>

#include <future>

#include "log/io/disk_call.h"
#include "log/io/threaded_queue.h"
#include "log/segment/transaction_index.h"
#include "tests/log/partition_log_fixture.h"

namespace slipstream {
namespace {

using PartitionLogServingTest = PartitionLogTest;

TEST_F(PartitionLogServingTest, PausedWorkKeepsOthersFromTheFiles) {
  ASSERT_TRUE(Append(MakeBatch({})).ok());
  asio::io_context io;
  ThreadedIoQueue serving;
  serving.ServeClients();
  int ended = 0;
  const auto on_end = [&](std::exception_ptr thrown, absl::Status status) {
    EXPECT_TRUE(!thrown && status.ok()) << status;
    ++ended;
  };

  std::promise<void> disk;
  const std::future<void> disk_responds = disk.get_future();
  const auto work = [&] {
    absl::Status waited = WaitForDisk([&] { disk_responds.wait_for(kPatience); });
    EXPECT_THAT(Read(0, 2), testing::ElementsAre(0)) << "the work itself may read";
    return waited;
  };
  asio::co_spawn(io, log_->WithFiles(serving, work), on_end);
  RunUntil(io, [&] { return log_->has_paused_work(); });

  const std::vector<std::byte> next = MakeBatch({.base_offset = 1});
  EXPECT_FALSE(log_->TryToRead([] {}));
  EXPECT_FALSE(log_->AppendNow(serving, next).has_value());
  EXPECT_TRUE(absl::IsResourceExhausted(log_->Read(Offset{0}, Offset{1}, 1000).status()));
  asio::co_spawn(io, log_->AppendAsFollower(serving, next, WriteHint::kCached), on_end);
  io.poll();
  EXPECT_EQ(ended, 0);
  EXPECT_EQ(log_->log_end_offset(), Offset{1});

  disk.set_value();
  RunUntil(io, [&] { return ended == 2; });
  EXPECT_TRUE(log_->TryToRead([] {}));
  EXPECT_THAT(Read(0, 2), testing::ElementsAre(0, 1));
}

TEST_F(PartitionLogServingTest, AnAbortCountsAtOnceAndIsWrittenLater) {
  queue_.ServeClients();
  const std::filesystem::path index = directory() / SegmentFileName(Offset{0}, kTransactionIndexSuffix);
  const auto in_file = [&]() -> size_t {
    return std::filesystem::exists(index) ? std::filesystem::file_size(index) / kTransactionIndexEntryBytes : 0;
  };
  const auto seen = [&] {
    const LogSlice all = log_->Read(Offset{0}, log_->log_end_offset(), 1 << 20).value();
    return log_->AbortedTransactions(Offset{0}, all).value().size();
  };
  const auto maintain = [&] { return log_->Maintain(Timestamp{1000}); };

  size_t aborts = 0;
  for (const bool flushes : {false, true, false}) {
    const int64_t end = log_->log_end_offset().value;
    const std::vector<std::byte> transaction = MakeBatches(
        {{.base_offset = end, .producer_id = end, .producer_epoch = 0, .base_sequence = 0, .transactional = true},
         {.base_offset = end + 1, .producer_id = end, .producer_epoch = 0, .control_type = 0}});
    ASSERT_TRUE(Append(transaction).ok());
    ++aborts;
    EXPECT_EQ(in_file(), aborts - 1);
    EXPECT_EQ(seen(), aborts);

    ASSERT_TRUE((flushes ? Flush() : RunToEnd(log_->WithFiles(queue_, maintain))).ok());
    EXPECT_EQ(in_file(), aborts);
    EXPECT_EQ(seen(), aborts);
  }
}

}  // namespace
}  // namespace slipstream
