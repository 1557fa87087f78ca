#include "tools/verify/records/ordered_comparison.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "audit/read_record.h"
#include "fetcher/client/partition_error.h"
#include "fetcher/reading/record_fingerprint.h"
#include "log/base/async_event.h"
#include "log/base/status.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {
namespace {

constexpr size_t kRowLength = 16;

// The committed records of a partition, in order, up to the end that it had when Begin or ReadNewer was called:
// producers may write faster than a distant cluster is read.
class RecordStream {
 public:
  RecordStream(ComparedCluster& cluster, TopicPartition partition)
      : cluster_(cluster), partition_(std::move(partition)) {}

  // Finds the partition's bounds at `not_before` or later.
  asio::awaitable<absl::Status> Begin(ComparedCluster::TimePoint not_before) {
    SLIP_CO_RETURN_IF_ERROR(co_await cluster_.Begin(partition_, not_before, bounds_));
    at_ = bounds_.start;
    end_ = bounds_.end;
    co_return absl::OkStatus();
  }
  // Makes the records available that were committed until `not_before`.
  asio::awaitable<absl::Status> ReadNewer(ComparedCluster::TimePoint not_before) {
    const Offset never_enough{std::numeric_limits<int64_t>::max()};
    SLIP_CO_RETURN_IF_ERROR(co_await cluster_.LookUpLaterEnd(not_before, never_enough, end_));
    held_back_ = 0;
    co_return co_await Fill(1);
  }
  // Makes at least `count` records available, or as many as there are.
  asio::awaitable<absl::Status> Fill(size_t count) {
    while (records_.size() < count && at_ < end_) {
      SLIP_CO_RETURN_IF_ERROR(co_await cluster_.Read(at_, fetched_));
      const absl::Status visited = ForEachCopiedRecord(*fetched_.data, fetched_.from, [&](const Record& record) {
        if (record.offset >= at_ && record.offset < end_) records_.push_back(ReadRecord::Of(record));
      });
      if (!visited.ok()) co_return NamePartition(visited, partition_);
      const Offset before = at_;
      at_ = std::min(fetched_.next, end_);
      if (at_ > before) continue;
      held_back_ = end_ - at_;
      end_ = at_;
    }
    co_return absl::OkStatus();
  }
  std::deque<ReadRecord>& records() { return records_; }
  const PartitionBounds& bounds() const { return bounds_; }
  Offset start() const { return bounds_.start; }
  ComparedCluster::TimePoint end_known_at() const { return bounds_.received_at; }
  Offset end() const { return at_; }
  int64_t held_back() const { return held_back_; }  // offsets after an open transaction

 private:
  ComparedCluster& cluster_;
  FetchedStretch fetched_;
  const TopicPartition partition_;
  PartitionBounds bounds_;
  Offset at_, end_;
  int64_t held_back_ = 0;
  std::deque<ReadRecord> records_;
};

// Drops the records before the row that `other` begins with, and returns how many these were. nullopt: there is no such
// row, and none is dropped.
asio::awaitable<absl::StatusOr<std::optional<int64_t>>> SkipToStartOf(RecordStream& other, RecordStream& stream) {
  std::vector<RecordFingerprint> row;
  for (size_t i = 0; i < std::min(kRowLength, other.records().size()); ++i) row.push_back(other.records()[i].print);
  if (row.empty()) co_return 0;
  RecordRowFinder finder(row);
  for (size_t i = 0;; ++i) {
    SLIP_CO_RETURN_IF_ERROR(co_await stream.Fill(i + 1));
    if (i >= stream.records().size()) co_return std::nullopt;
    if (!finder.Add(stream.records()[i].print)) continue;
    const auto skipped = static_cast<std::ptrdiff_t>(i + 1 - row.size());
    stream.records().erase(stream.records().begin(), stream.records().begin() + skipped);
    co_return skipped;
  }
}

// Waits until the copy has another record, or `wait` is over.
asio::awaitable<absl::Status> AwaitRecord(RecordStream& copy, CatchUpWait& wait) {
  InterruptibleSleep sleep(co_await asio::this_coro::executor);
  for (ComparedCluster::TimePoint not_before = copy.end_known_at();; not_before = std::chrono::steady_clock::now()) {
    SLIP_CO_RETURN_IF_ERROR(co_await copy.ReadNewer(not_before));
    if (!copy.records().empty()) co_return absl::OkStatus();
    const auto pause = wait.NextPause(copy.end(), std::chrono::steady_clock::now());
    if (!pause) co_return absl::OkStatus();
    co_await sleep.For(*pause);
  }
}

// Drops the records below `end`, which the other side has deleted together with all its others.
asio::awaitable<absl::Status> DropBelow(Offset end, RecordStream& stream, OlderRecords& older) {
  for (std::deque<ReadRecord>& records = stream.records();; records.pop_front()) {
    if (records.empty()) SLIP_CO_RETURN_IF_ERROR(co_await stream.Fill(1));
    if (records.empty() || records.front().offset >= end) co_return absl::OkStatus();
    ++older.count;
    older.are_all = true;
    older.newest = std::max(older.newest, records.front().print.timestamp);
  }
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<Difference>>> OrderedComparison::Run(TopicPartition in_a,
                                                                                  TopicPartition in_b) {
  RecordStream a(a_, in_a), b(b_, in_b);
  SLIP_CO_RETURN_IF_ERROR(co_await a.Begin(ComparedCluster::TimePoint()));
  SLIP_CO_RETURN_IF_ERROR(co_await b.Begin(a.end_known_at()));  // an earlier end of B would look like a lag
  if (auto gap = topics_.FindGap(in_a, a.bounds(), b.bounds())) co_return gap;
  for (RecordStream* stream : {&a, &b}) SLIP_CO_RETURN_IF_ERROR(co_await stream->Fill(kRowLength));
  OlderRecords older{.partition = in_a, .from = a.records().empty() ? a.start() : a.records().front().offset};
  if (b.records().empty() && b.start() > Offset{0}) {
    const Offset deleted_to = topics_.CopiedTo(in_a, b.bounds());
    SLIP_CO_RETURN_IF_ERROR(co_await DropBelow(deleted_to, a, older));
  }
  if (!a.records().empty() && !b.records().empty() && a.records().front().print != b.records().front().print) {
    const Offset first_of_b = b.records().front().offset;
    absl::StatusOr<std::optional<int64_t>> skipped = co_await SkipToStartOf(a, b);
    older.in_a = !skipped.ok() || !*skipped;
    if (!older.in_a) older.from = first_of_b;
    if (skipped.ok() && !*skipped) {
      skipped = co_await SkipToStartOf(b, a);
      // Nothing has expired in B, so it never had them.
      if (skipped.ok() && *skipped && b.start() == Offset{0})
        co_return Difference{in_a, a.start(), "beginning", absl::StrCat("has ", **skipped, " more records"),
                             "begins later"};
    }
    if (!skipped.ok()) co_return skipped.status();
    if (!*skipped) co_return Explain(in_a, a.records().front(), b.records().front());
    older.count = **skipped;
  }
  if (older.count > 0) {
    (older.in_a ? findings_.b_begins_later : findings_.a_begins_later) = true;
    findings_.older.push_back(older);
  }
  // Without any record in A there is nothing that says where B's records belong.
  const bool a_has_expired = a.records().empty() && a.start() > Offset{0};
  // The side that was behind gets a later end, and the comparison ends where the other side does.
  bool a_was_behind = false, b_was_behind = false;
  CatchUpWait wait(lag_, in_a);
  for (;;) {
    for (RecordStream* stream : {&a, &b}) SLIP_CO_RETURN_IF_ERROR(co_await stream->Fill(1));
    // B's end was read later than A's, so B may have copies of newer records. A has these records now.
    if (a.records().empty() && !b.records().empty() && !a_has_expired && !b_was_behind) {
      a_was_behind = true;
      SLIP_CO_RETURN_IF_ERROR(co_await a.ReadNewer(b.end_known_at()));
    } else if (b.records().empty() && !a.records().empty() && !a_was_behind && lag_.waits()) {
      b_was_behind = true;
      SLIP_CO_RETURN_IF_ERROR(co_await AwaitRecord(b, wait));
    }
    const size_t both = std::min(a.records().size(), b.records().size());
    if (both == 0) break;
    int64_t bytes = 0;
    for (size_t i = 0; i < both; ++i) {
      if (a.records()[i].print != b.records()[i].print) co_return Explain(in_a, a.records()[i], b.records()[i]);
      bytes += a.records()[i].bytes;
    }
    const auto done = static_cast<std::ptrdiff_t>(both);
    a.records().erase(a.records().begin(), a.records().begin() + done);
    b.records().erase(b.records().begin(), b.records().begin() + done);
    findings_.CountRecords(static_cast<int64_t>(both), bytes);
  }
  const bool a_is_behind = a.records().empty();
  RecordStream& ahead = a_is_behind ? b : a;
  if (!ahead.records().empty() && (a_is_behind ? !b_was_behind : !a_was_behind)) {
    SLIP_CO_RETURN_IF_ERROR(co_await ahead.Fill(std::numeric_limits<size_t>::max()));
    const auto lag = static_cast<int64_t>(ahead.records().size());
    const Offset end = (a_is_behind ? a : b).end();
    if ((a_is_behind && !a_has_expired) || !lag_.Allows(lag) || wait.has_stalled()) {
      const std::string ends = absl::StrCat("ends at ", end.value),
                        has_more = absl::StrCat("has ", lag, " more records");
      co_return Difference{in_a, end, "end", a_is_behind ? ends : has_more, a_is_behind ? has_more : ends};
    }
    findings_.behind.push_back({.in_a = a_is_behind, .end = end, .lag = lag});
  }
  if (const int64_t waiting = a.held_back(); waiting > 0) {
    if (!lag_.Allows(waiting))
      co_return Difference{in_a, a.end(), "open transaction", absl::StrCat("has ", waiting, " offsets after it"),
                           absl::StrCat("ends at ", b.end().value)};
    findings_.behind.push_back({.in_a = false, .end = b.end(), .lag = waiting});
  }
  co_return std::nullopt;
}

}  // namespace slipstream
