// Goal: in a directory in which a Kafka broker was killed, the holes that it left between segments stay what they are,
// whenever a start of ours dies (INV-18), and so does its aborted transaction. What tells of them, the indexes of its
// last segment, goes on the way.
#include <gmock/gmock.h>

#include <string>

#include "log/dir/checkpoint_file.h"
#include "log/dir/log_directory.h"
#include "log/io/blocking_queue.h"
#include "log/segment/segment_name.h"
#include "log/segment/transaction_index.h"
#include "tests/support/batches.h"
#include "tests/support/log_checks.h"
#include "tests/support/run.h"
#include "tests/support/simulated_disk.h"

namespace slipstream {
namespace {

using testing::ElementsAre;

class KilledKafkaCrash : public testing::Test {
 protected:
  static constexpr const char* kPartition = "/disk/logs/orders-0";

  KilledKafkaCrash() {
    config_.log_dir = "/disk/logs";
    config_.log.segment_bytes = static_cast<int32_t>(2 * kBatchBytes);
    config_.num_recovery_threads = config_.num_sync_threads = 1;
    config_.cluster_id = "c";
  }

  // Segments of two batches, but for the one at 2, of which compaction took the second.
  void LeaveLogOfKilledBroker(SimulatedDisk& disk) {
    {
      const auto directory = LogDirectory::Open(disk, config_);
      ASSERT_TRUE(directory.ok()) << directory.status();
      PartitionLog* const log = *(*directory)->GetOrCreate({"orders", 0}, Uuid{1, 2});
      BlockingIoQueue queue;
      for (int i = 0; i < 7; ++i) {
        BatchSpec batch{.base_offset = i, .base_timestamp = 1000 + i};
        if (i < 2) batch.producer_id = 7, batch.producer_epoch = 0, batch.transactional = true;
        if (i == 0) batch.base_sequence = 0;
        if (i == 1) batch.control_type = 0;  // aborts the transaction
        ASSERT_TRUE(RunToEnd(log->AppendAsFollower(queue, MakeBatch(batch), WriteHint::kCached)).ok());
      }
      ASSERT_TRUE((*directory)->Close().ok());
    }
    Resize(disk, 2, kLogSuffix, kBatchBytes);
    Resize(disk, 0, kTimeIndexSuffix, 0);  // recovery makes it again
    Resize(disk, 6, kOffsetIndexSuffix, 9000);
    Resize(disk, 6, kTimeIndexSuffix, 9000);
    ASSERT_TRUE(disk.Remove(config_.log_dir / ".kafka_cleanshutdown").ok());
    ASSERT_TRUE(disk.Remove(config_.log_dir / kRecoveryPointCheckpoint).ok());
  }
  static void Resize(SimulatedDisk& disk, int64_t base, absl::string_view suffix, uint64_t bytes) {
    const auto file =
        disk.Open(std::filesystem::path(kPartition) / SegmentFileName(Offset{base}, suffix), OpenMode::kReadWrite);
    ASSERT_TRUE(file.ok()) << file.status();
    ASSERT_TRUE((*file)->Truncate(bytes).ok());
  }
  std::vector<int64_t> Found(SimulatedDisk& disk) {
    std::vector<int64_t> offsets;
    const auto directory = LogDirectory::Open(disk, config_);
    EXPECT_TRUE(directory.ok()) << directory.status();
    if (!directory.ok()) return offsets;
    PartitionLog& log = *(*directory)->Find({"orders", 0});
    const auto first = log.Read(Offset{0}, log.log_end_offset(), 1);
    EXPECT_TRUE(first.ok()) << first.status();
    const auto aborted = log.AbortedTransactions(Offset{0}, *first);
    EXPECT_TRUE(aborted.ok() && aborted->size() == 1) << "readers would get records of an aborted transaction";
    const auto by_time = log.OffsetForTimestamp(Timestamp{1000});
    EXPECT_TRUE(by_time.ok() && *by_time == std::pair(Timestamp{1000}, Offset{0})) << "a time index lacks entries";
    const auto batches = ReadBatches(log);
    EXPECT_TRUE(batches.ok()) << batches.status();
    for (const std::vector<std::byte>& batch : *batches) offsets.push_back(RecordBatchView(batch).base_offset().value);
    return offsets;
  }
  // Each start dies after one more call that changes something; the next one must find the same.
  void DieInEachCall(const SimulatedDisk& left, const testing::Matcher<std::vector<int64_t>>& expected) {
    const std::unique_ptr<SimulatedDisk> whole = left.AfterPowerCut(Survives::kEverything, 0);
    whole->RecordCalls();
    ASSERT_THAT(Found(*whole), expected);
    const std::vector<SimulatedDisk::Call> calls = whole->recorded_calls();
    for (size_t k = 1; k <= calls.size(); ++k) {
      if (!calls[k - 1].changes) continue;
      const std::unique_ptr<SimulatedDisk> dying = left.AfterPowerCut(Survives::kEverything, 0);
      dying->CrashAfter(k);
      (void)LogDirectory::Open(*dying, config_);
      dying->CrashAfter(0);
      for (const Survives survives : {Survives::kNothing, Survives::kEverything, Survives::kRandomPart})
        ASSERT_THAT(Found(*dying->AfterPowerCut(survives, k)), expected)
            << "dead after call " << k << ", " << calls[k - 1].what << " " << calls[k - 1].path << ", losses "
            << static_cast<int>(survives);
      dying->Restart();
      ASSERT_THAT(Found(*dying), expected) << "killed after call " << k << ", " << calls[k - 1].path;
    }
  }

  LogDirectoryConfig config_;
  const size_t kBatchBytes = MakeBatch({}).size();
};

// Even if a start is killed before its first flush, the next one must keep the segments after the first hole.
TEST_F(KilledKafkaCrash, Inv18_HolesStayWheneverAStartDies) {
  SimulatedDisk disk;
  ASSERT_NO_FATAL_FAILURE(LeaveLogOfKilledBroker(disk));
  DieInEachCall(disk, ElementsAre(0, 1, 2, 4, 5, 6));
}

TEST_F(KilledKafkaCrash, Inv18_WhereALaterSegmentIsTornOnlyWhatLiesBehindGoes) {
  SimulatedDisk disk;
  ASSERT_NO_FATAL_FAILURE(LeaveLogOfKilledBroker(disk));
  Resize(disk, 4, kLogSuffix, kBatchBytes + 10);
  DieInEachCall(disk, ElementsAre(0, 1, 2, 4));
}

}  // namespace
}  // namespace slipstream
