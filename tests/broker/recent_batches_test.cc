#include "broker/partition/recent_batches.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "log/io/blocking_queue.h"
#include "tests/support/batches.h"
#include "tests/support/log_configs.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

class RecentBatchesTest : public testing::TestWithParam<size_t> {  // the budget
 protected:
  struct Led {
    std::unique_ptr<PartitionLog> log;
    RecentBatches::Chain chain;
    int64_t open_producer = -1;
  };

  RecentBatchesTest() {
    LogConfig config = KeepsAll();
    config.segment_bytes = 80'000;
    int32_t number = 0;
    for (Led& led : led_) {
      const TopicPartition name{"orders", number++};
      led.log = PartitionLog::Open(SystemFileIo(), dir_.path() / name.ToString(), name, config, {}).value();
    }
  }

  uint32_t Draw(uint32_t below) { return static_cast<uint32_t>(random_() % below); }

  std::vector<std::byte> Append(Led& led, BatchSpec spec, int count = 1, bool is_added = true) {
    spec.fill = static_cast<uint8_t>(Draw(256));
    std::vector<std::byte> batches = MakeRun(spec, count);
    EXPECT_EQ(RunToEnd(led.log->AppendAsLeader(queue_, batches, LeaderEpoch{0})).status(), absl::OkStatus());
    if (is_added) recent_.Add(led.chain, *led.log, batches);
    return batches;
  }

  void BeginOrEndTransaction(Led& led) {
    if (led.open_producer < 0) {
      led.open_producer = next_producer_++;
      Append(led, {.producer_id = led.open_producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
      return;
    }
    Append(led, {.producer_id = led.open_producer, .producer_epoch = 0, .control_type = static_cast<int16_t>(Draw(2))});
    led.open_producer = -1;
  }

  void Change(Led& led) {
    const uint32_t kind = Draw(24);
    if (kind == 0) {
      // The log ends where it did before, with another record.
      Append(led, {});
      EXPECT_TRUE(led.log->TruncateTo(Offset{led.log->log_end_offset().value - 1}).ok());
      Append(led, {.value_bytes = 20}, 1, /*is_added=*/Draw(2) == 0);
    } else if (kind == 1) {
      EXPECT_TRUE(led.log->MaybeIncrementLogStartOffset(led.log->high_watermark()).ok());
    } else if (kind < 4) {
      Append(led, {.value_bytes = kind == 2 ? RecentBatches::kAppendBytesMax : 25'000});
    } else if (kind < 10) {
      BeginOrEndTransaction(led);
    } else {
      const BatchSpec spec{.record_count = static_cast<int32_t>(1 + Draw(3)), .value_bytes = Draw(300)};
      Append(led, spec, static_cast<int>(1 + Draw(2)));
    }
    led.log->UpdateHighWatermark(std::max(led.log->high_watermark(), Offset{led.log->log_end_offset().value - 2}));
  }

  void CompareWithFile(Led& led, const RecordsToRead& wanted, bool read_committed) {
    const std::optional<RecentBatches::Copy> copy = recent_.Read(led.chain, *led.log, wanted, read_committed);
    if (!copy) return;
    if (!copy->bytes.empty()) ++(read_committed ? committed_hits_ : uncommitted_hits_);

    PartitionData data;
    if (read_committed) data.aborted_transactions.emplace();
    const LogSlice slice = ReadRecords(*led.log, wanted, data);
    std::vector<std::byte> bytes(slice.bytes);
    if (!bytes.empty()) {
      ASSERT_EQ(slice.file->ReadAt(bytes, slice.position).value_or(0), bytes.size());
    }
    EXPECT_EQ(data.error_code, KafkaError::kNone);
    EXPECT_TRUE(!read_committed || data.aborted_transactions->empty());
    EXPECT_TRUE(std::ranges::equal(copy->bytes, bytes))
        << "from " << wanted.offset.value << " below " << wanted.bound.value << ", limit " << wanted.bytes_max;
  }

  void CompareAllReads(Led& led) {
    const Offset end = led.log->log_end_offset();
    for (const int64_t back : {0, 1, 4, 9, 25})
      for (const Offset bound : {end, led.log->high_watermark(), led.log->last_stable_offset()})
        for (const uint64_t limit : {1u, 700u, 1u << 20})
          for (const bool may_exceed : {false, true})
            for (const bool read_committed : {false, true})
              CompareWithFile(led, {Offset{end.value - back}, bound, limit, may_exceed}, read_committed);
  }

  TempDir dir_;
  BlockingIoQueue queue_;
  std::array<Led, 3> led_;
  RecentBatches recent_{GetParam()};
  std::mt19937_64 random_{GetParam()};
  int64_t next_producer_ = 0;
  int committed_hits_ = 0, uncommitted_hits_ = 0;
};

TEST_P(RecentBatchesTest, EachHitEqualsWhatTheFileHas) {
  for (int step = 0; step < 250 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    Change(led_[Draw(3)]);
    CompareAllReads(led_[Draw(3)]);
  }

  EXPECT_GT(committed_hits_, 500);
  EXPECT_GT(uncommitted_hits_, 500);
  EXPECT_TRUE(std::ranges::any_of(led_, [](const Led& led) { return led.log->active_base_offset() > Offset{0}; }));
  EXPECT_TRUE(std::ranges::any_of(led_, [](const Led& led) { return led.log->truncations() > 0; }));
}

TEST_P(RecentBatchesTest, ManyChainsAndHeldCopiesStayWithinTheBudget) {
  Led& led = led_[0];
  const std::vector<std::byte> batch = Append(led, {.value_bytes = 500});
  const RecordsToRead all{Offset{0}, Offset{1}, 1 << 20};
  std::vector<RecentBatches::Chain> chains(10'000);
  std::vector<RecentBatches::Copy> held;
  for (RecentBatches::Chain& chain : chains) {
    recent_.Add(chain, *led.log, batch);
    if (const auto copy = recent_.Read(chain, *led.log, all, false)) held.push_back(*copy);
  }
  EXPECT_LE(recent_.allocated_bytes(), GetParam());
  EXPECT_FALSE(held.empty());
  EXPECT_LE(held.size() * batch.size(), GetParam() / 4);

  held.clear();
  EXPECT_TRUE(recent_.Read(chains.back(), *led.log, all, false).has_value());
  EXPECT_FALSE(recent_.Read(chains.front(), *led.log, all, false).has_value()) << "it was overwritten";
}

TEST_P(RecentBatchesTest, AHeldCopyNeverChanges) {
  Led& led = led_[0];
  std::vector<std::pair<RecentBatches::Copy, std::vector<std::byte>>> held;
  for (int64_t offset = 0; offset < 60; ++offset) {
    const std::vector<std::byte> batch = Append(led, {.value_bytes = GetParam() / 50});
    const auto copy = recent_.Read(led.chain, *led.log, {Offset{offset}, Offset{offset + 1}, 1 << 20}, false);
    if (copy && offset % 7 == 0) held.emplace_back(*copy, batch);
  }

  EXPECT_GT(held.size(), 1u);
  for (const auto& [copy, batch] : held) EXPECT_TRUE(std::ranges::equal(copy.bytes, batch));
}

INSTANTIATE_TEST_SUITE_P(Budgets, RecentBatchesTest, testing::Values(size_t{12'000}, size_t{150'000}, size_t{1} << 20));

}  // namespace
}  // namespace slipstream
