#include "tools/backup/read/transaction_ledger.h"

#include <gtest/gtest.h>

#include <random>

namespace slipstream {
namespace {

// One producer that commits transaction after transaction in one partition,
// and a restore point somewhere in its last ones.
class LedgerHistory {
 public:
  static constexpr int64_t kProducer = 7;

  LedgerHistory(uint32_t seed, bool has_own_epochs, int64_t skew) : random_(seed) {
    int64_t now = 1'000'000;
    for (int16_t i = 0; i < 100; ++i) {
      const int64_t started = now += Pause(0), prepared = now += Pause(1), marked = now += Pause(0);
      transactions_.push_back({has_own_epochs ? i : int16_t{0}, started, prepared, marked, now += Pause(0)});
    }
    const int64_t earlier_end = transactions_[90].started + Pause(0) + Pause(0);
    line_ = earlier_end + Pause(0);
    const int64_t end = line_ + Pause(0) + Pause(0) + Pause(0), coordinator_end = end + Pause(0);
    for (const Transaction& each : transactions_) {
      TransactionLogRecord record{"id",          kProducer,
                                  each.epoch,    TransactionStatus::kPrepareCommit,
                                  {partition_},  Timestamp{each.started},
                                  has_own_epochs};
      if (each.prepared < coordinator_end) ledger_.Apply(record, {each.prepared}, each.prepared < line_);
      record.status = TransactionStatus::kCompleteCommit;
      if (each.completed < coordinator_end) ledger_.Apply(record, {each.completed}, each.completed < line_);
      if (each.marked < end) markers_.push_back({each.epoch, true, {each.marked + skew}, each.marked >= earlier_end});
    }
    has_open_records_ = transactions_[markers_.size()].started < end;
  }

  // Returns how many transactions a restore commits.
  size_t CountCommitted() const {
    size_t committed = 0;
    for (size_t seen = 1; seen <= markers_.size(); ++seen)
      committed += ledger_.CommitsTooLate(kProducer, partition_, LastMarkers(seen)) ? 0 : 1;
    const bool commits_open = ledger_.FindCommit(kProducer, partition_, LastMarkers(markers_.size())) != nullptr;
    return committed + (has_open_records_ && commits_open ? 1 : 0);
  }
  size_t CountDecided() const {
    return static_cast<size_t>(
        std::ranges::count_if(transactions_, [this](const Transaction& each) { return each.prepared < line_; }));
  }

 private:
  struct Transaction {
    int16_t epoch;
    int64_t started, prepared, marked, completed;
  };
  int64_t Pause(int64_t at_least) { return at_least + static_cast<int64_t>(random_() % 6); }
  std::span<const SeenMarker> LastMarkers(size_t seen) const {
    return std::span(markers_).first(seen).last(std::min<size_t>(seen, 32));
  }

  std::mt19937 random_;
  const TopicPartition partition_{"orders", 0};
  std::vector<Transaction> transactions_;
  std::vector<SeenMarker> markers_;
  TransactionLedger ledger_;
  int64_t line_ = 0;
  bool has_open_records_ = false;
};

void ExpectDecidedAreCommitted(bool has_own_epochs, int64_t skew) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    const LedgerHistory history(seed, has_own_epochs, skew);
    ASSERT_EQ(history.CountCommitted(), history.CountDecided()) << "seed " << seed << ", skew " << skew;
  }
}

TEST(TransactionLedger, EpochsTellTransactionsApartWhateverTheClocksSay) {
  for (const int64_t skew : {0, 7, -3'600'000}) ExpectDecidedAreCommitted(/*has_own_epochs=*/true, skew);
}

TEST(TransactionLedger, TimesTellTransactionsOfOlderProducersApart) {
  ExpectDecidedAreCommitted(/*has_own_epochs=*/false, 0);
}

TEST(TransactionLedger, ADifferenceBetweenClocksIsTakenOut) {
  for (const int64_t skew : {1, -2, 5, -11, 40, 60'000}) ExpectDecidedAreCommitted(/*has_own_epochs=*/false, skew);
}

TEST(TransactionLedger, AnUnknownProducerKeepsItsMarkersAndCommitsNothing) {
  const std::vector<SeenMarker> markers = {{0, true, {1000}, true}};
  EXPECT_FALSE(TransactionLedger().CommitsTooLate(1, {"orders", 0}, markers));
  EXPECT_EQ(TransactionLedger().FindCommit(1, {"orders", 0}, markers), nullptr);
}

TEST(TransactionLedger, ATransactionIsCompleteAlthoughItsProducerIdChanges) {
  TransactionLedger ledger;
  TransactionLogRecord record{"id", 1, 32767, TransactionStatus::kPrepareCommit, {{"orders", 0}}, {1000}, true};
  ledger.Apply(record, {1010}, true);
  EXPECT_NE(ledger.FindCommit(1, {"orders", 0}, {}), nullptr);
  EXPECT_EQ(ledger.FindCommit(1, {"orders", 1}, {}), nullptr);
  record = {"id", 2, 0, TransactionStatus::kCompleteCommit, {}, {1000}, true};
  ledger.Apply(record, {1020}, true);
  EXPECT_EQ(ledger.FindCommit(1, {"orders", 0}, {}), nullptr);
}

}  // namespace
}  // namespace slipstream
