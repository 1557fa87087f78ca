#include "tools/verify/records/key_comparison.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/reading/fetched_batches.h"
#include "log/base/async_event.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "settings/printable.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {
namespace {

constexpr size_t kKeyBytesShown = 60;
// All threads share one limit of keys in memory. With one thread, `verify` stays below 300 MB.
constexpr size_t kKeysOfThreadMin = 200'000;
constexpr int kLaterEndsMax = 5;  // for a source that grows all the time
constexpr Offset kBeyondAnyEnd{std::numeric_limits<int64_t>::max()};

// Returns a text such as "5 keys ('a', 'b', 'c', ...)". Leaves out keys whose records were cleaned meanwhile.
asio::awaitable<std::string> NameKeys(ComparedCluster& cluster, const DifferentKeys& keys) {
  std::vector<std::string> names;
  for (const Offset offset : keys.named) {
    FetchedStretch fetched;
    const absl::Status read = co_await cluster.ReadAlone(offset, fetched);
    if (!read.ok()) break;
    ForEachCopiedRecord(*fetched.data, fetched.from, [&](const Record& record) {
      if (record.offset != offset || !record.key) return;
      const absl::string_view key = AsText(*record.key);
      names.push_back(
          absl::StrCat("'", Printable(key.substr(0, kKeyBytesShown)), key.size() > kKeyBytesShown ? "...'" : "'"));
    }).IgnoreError();
  }
  if (std::cmp_less(names.size(), keys.count)) names.emplace_back("...");
  co_return absl::StrCat(Counted(keys.count, "key", "keys"), " (", absl::StrJoin(names, ", "), ")");
}

}  // namespace

// Reads the committed records of a cluster's present partition.
class KeyComparison::LogScan {
 public:
  LogScan(ComparedCluster& cluster, const PartitionBounds& bounds, bool was_read)
      : cluster_(cluster),
        start_(bounds.start),
        at_(bounds.start),
        end_(bounds.end),
        asked_at_(bounds.received_at),
        was_begun_(was_read) {
    if (start_ > Offset{0}) first_hole_ = Offset{0};
  }

  // Reads on to the end, or to an open transaction.
  asio::awaitable<absl::Status> Read(const std::function<void(const Record&)>& visit) {
    FetchedStretch fetched;
    while (at_ < end_) {
      if (is_first_time_)
        SLIP_CO_RETURN_IF_ERROR(co_await cluster_.Read(at_, fetched));
      else
        SLIP_CO_RETURN_IF_ERROR(co_await cluster_.ReadAlone(at_, fetched));
      if (fetched.next <= at_) break;
      FindHole(fetched);
      SLIP_CO_RETURN_IF_ERROR(ForEachCopiedRecord(*fetched.data, fetched.from, [&](const Record& record) {
        if (record.offset >= at_ && record.offset < end_) visit(record);
      }));
      at_ = std::min(fetched.next, end_);
    }
    co_return absl::OkStatus();
  }
  // Moves the end to where the log ended at `not_before` or later.
  asio::awaitable<absl::Status> Extend(ComparedCluster::TimePoint not_before) {
    return cluster_.LookUpLaterEnd(not_before, kBeyondAnyEnd, end_);
  }
  // Makes the next Read begin at the start.
  asio::awaitable<absl::Status> Rewind() {
    if (!std::exchange(was_begun_, true)) co_return absl::OkStatus();
    is_first_time_ = false;
    SLIP_CO_RETURN_IF_ERROR(co_await cluster_.LookUpStart(start_));
    if (start_ > Offset{0}) first_hole_ = Offset{0};
    at_ = start_;
    co_return absl::OkStatus();
  }

  bool FollowsHole(const Record& record) const { return record.offset >= first_hole_; }
  Offset start() const { return start_; }
  Offset at() const { return at_; }
  Offset end() const { return end_; }
  ComparedCluster::TimePoint first_end_known_at() const { return asked_at_; }

 private:
  void FindHole(const FetchedStretch& fetched) {
    Offset expected = at_;
    for (BatchWalker walker(fetched.data->records.bytes); walker.Next();) {
      const RecordBatchView& batch = walker.batch();
      if (LacksOffsets(batch, expected)) first_hole_ = std::min({first_hole_, expected, batch.base_offset()});
      expected = std::max(expected, batch.next_offset());
    }
  }

  ComparedCluster& cluster_;
  Offset start_, at_, end_;
  const ComparedCluster::TimePoint asked_at_;
  Offset first_hole_ = kBeyondAnyEnd;
  bool was_begun_, is_first_time_ = true;
};

asio::awaitable<absl::StatusOr<std::optional<Difference>>> KeyComparison::Run(TopicPartition in_a, TopicPartition in_b,
                                                                              size_t threads) {
  PartitionBounds of_a, of_b;
  SLIP_CO_RETURN_IF_ERROR(co_await a_.Begin(in_a, ComparedCluster::TimePoint(), of_a));
  SLIP_CO_RETURN_IF_ERROR(co_await b_.Begin(in_b, of_a.received_at, of_b));  // an earlier end would look like a lag
  if (auto gap = topics_.FindGap(in_a, of_a, of_b)) co_return gap;
  const size_t keys_max = std::max(KeyTable::DefaultKeys() / threads, kKeysOfThreadMin);
  CatchUpWait wait(lag_, in_a);
  InterruptibleSleep sleep(co_await asio::this_coro::executor);
  // The offsets of the two logs differ, so only another comparison shows whether B has caught up.
  for (;; is_repeated_ = true) {
    SLIP_CO_ASSIGN_OR_RETURN(Round round, co_await CompareOnce(in_a, of_a, of_b, keys_max, wait));
    if (round.is_final) co_return std::move(round.difference);
    findings_.Retract();

    for (const Offset compared = of_b.end; of_b.end == compared;) {
      const auto pause = wait.NextPause(of_b.end, std::chrono::steady_clock::now());
      if (!pause) break;
      co_await sleep.For(*pause);
      SLIP_CO_RETURN_IF_ERROR(co_await b_.LookUpLaterEnd(std::chrono::steady_clock::now(), kBeyondAnyEnd, of_b.end));
      of_b.received_at = std::chrono::steady_clock::now();
    }
  }
}

asio::awaitable<absl::StatusOr<KeyComparison::Round>> KeyComparison::CompareOnce(const TopicPartition& in_a,
                                                                                 const PartitionBounds& of_a,
                                                                                 const PartitionBounds& of_b,
                                                                                 size_t keys_max,
                                                                                 const CatchUpWait& wait) {
  LogScan a(a_, of_a, is_repeated_), b(b_, of_b, is_repeated_);
  LastValues values(topics_.CopiedTo(in_a, of_b), of_a.end, keys_max);
  KeyVerdict verdict;
  do {
    SLIP_CO_RETURN_IF_ERROR(co_await CompareSlice(in_a, a, b, values, verdict));
  } while (values.NextSlice());
  values.Conclude(FindMayLack(in_a, a, b), verdict);
  findings_.has_further_keys = verdict.only_in_copy.count > 0;
  if (verdict.differences() > 0) co_return Round{co_await Describe(in_a, verdict)};

  const int64_t uncopied = verdict.pending > 0 ? values.lag() : 0;
  if (uncopied > 0 && lag_.waits()) co_return Round{.difference = std::nullopt, .is_final = false};
  const int64_t held_back = std::max<int64_t>(0, of_a.end - a.at());  // by an open transaction
  const int64_t lag = uncopied + held_back;
  if (!lag_.Allows(lag) || (uncopied > 0 && wait.has_stalled()))
    co_return Round{Difference{in_a, b.at(), lag == held_back ? "open transaction" : "end",
                               absl::StrCat("has ", lag, " more records"), absl::StrCat("ends at ", b.at().value)}};
  CountOlder(in_a, verdict);
  if (lag > 0) findings_.behind.push_back({.in_a = false, .end = b.at(), .lag = lag});
  co_return Round{};
}

asio::awaitable<absl::Status> KeyComparison::CompareSlice(const TopicPartition& in_a, LogScan& a, LogScan& b,
                                                          LastValues& values, KeyVerdict& verdict) {
  const std::function<void(const Record&)> add_of_b = [&](const Record& record) { values.AddOfCopy(record); };
  const std::function<void(const Record&)> add_of_a = [&](const Record& record) {
    if (!values.AddOfSource(record, a.FollowsHole(record))) return;
    CountCommon(std::ssize(record.key.value_or(ByteSpan())) + std::ssize(record.value.value_or(ByteSpan())));
  };
  if (!values.Replay([this](int64_t bytes) { CountCommon(bytes); })) {
    SLIP_CO_RETURN_IF_ERROR(co_await a.Rewind());
    SLIP_CO_RETURN_IF_ERROR(co_await b.Rewind());
    SLIP_CO_RETURN_IF_ERROR(co_await b.Read(add_of_b));
    SLIP_CO_RETURN_IF_ERROR(co_await a.Extend(b.first_end_known_at()));  // B may have copies of newer records
    SLIP_CO_RETURN_IF_ERROR(co_await a.Read(add_of_a));
  }
  const KeyVerdict before = verdict;
  for (int round = 0;; ++round) {
    verdict = before;
    values.Judge(FindMayLack(in_a, a, b), verdict);
    if (verdict.differences() == before.differences() || round == kLaterEndsMax) co_return absl::OkStatus();
    // While A was read, its cleaner may have removed a record because of a newer one beyond the end.
    const Offset end = a.end();
    SLIP_CO_RETURN_IF_ERROR(co_await a.Extend(std::chrono::steady_clock::now()));
    if (a.end() <= end) co_return absl::OkStatus();
    SLIP_CO_RETURN_IF_ERROR(co_await a.Read(add_of_a));
  }
}

LastValues::MayLack KeyComparison::FindMayLack(const TopicPartition& in_a, const LogScan& a, const LogScan& b) const {
  return {.source = a.start() > Offset{0}, .copy = b.start() > Offset{0} && !topics_.KeepsAllKeys(in_a.topic)};
}

void KeyComparison::CountCommon(int64_t bytes) {
  has_common_record_ = true;
  findings_.CountRecords(1, bytes);
}

asio::awaitable<Difference> KeyComparison::Describe(TopicPartition in_a, const KeyVerdict& verdict) {
  Difference difference{.partition = std::move(in_a), .offset = std::nullopt, .field = "keys", .a = "", .b = ""};
  if (verdict.only_in_source.count > 0) {
    const std::string keys = co_await NameKeys(a_, verdict.only_in_source);
    difference.a = absl::StrCat("has ", keys, " that B lacks");
  }
  if (verdict.other_value.count > 0) {
    const std::string keys = co_await NameKeys(a_, verdict.other_value);
    absl::StrAppend(&difference.a, difference.a.empty() ? "has" : " and", " another last value for ", keys);
  }
  if (verdict.only_in_copy.count > 0) {
    const std::string keys = co_await NameKeys(b_, verdict.only_in_copy);
    difference.b = absl::StrCat("has ", keys, " that A lacks");
  }
  co_return difference;
}

void KeyComparison::CountOlder(const TopicPartition& in_a, const KeyVerdict& verdict) {
  findings_.a_begins_later = verdict.older_in_copy.count > 0;
  findings_.b_begins_later = verdict.older_in_source.count > 0;
  for (const DifferentKeys* const keys : {&verdict.older_in_source, &verdict.older_in_copy})
    if (keys->count > 0)
      findings_.older.push_back({.partition = in_a,
                                 .in_a = keys == &verdict.older_in_source,
                                 .from = keys->named.front(),
                                 .count = keys->count,
                                 .unit = OlderRecords::Unit::kKeys,
                                 .are_all = !has_common_record_,
                                 .newest = verdict.newest_of_older});
}

}  // namespace slipstream
