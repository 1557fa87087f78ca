#include "tool/verify/record_comparison.h"

#include <absl/status/statusor.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>
#include <iterator>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "audit/batch_difference.h"
#include "audit/read_record.h"
#include "fetcher/client/record_fingerprint.h"
#include "log/status.h"
#include "log/task_group.h"
#include "mirror/records/outgoing_records.h"
#include "mirror/topic_renaming.h"
#include "tool/exit_code.h"
#include "tool/run_main.h"
#include "tool/verify/compared_cluster.h"
#include "tool/verify/compared_topics.h"
#include "tool/verify/key_comparison.h"
#include "tool/verify/partition_choice.h"
#include "tool/verify/verify_report.h"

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
      if (!visited.ok()) co_return Annotate(visited, partition_.ToString());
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

// Compares keys, values, headers, timestamps and order of committed records. A is the source, B its copy. One side may
// begin earlier than the other. B may lack up to `lag_max` of the newest records, but must not have more than A.
class RecordComparison {
 public:
  // All outlive this.
  RecordComparison(ComparedCluster& a, ComparedCluster& b, const ComparedTopics& topics, std::optional<int64_t> lag_max,
                   VerifyReport& report)
      : a_(a), b_(b), topics_(topics), lag_max_(lag_max), report_(report) {}

  // Returns the first difference; nullopt: there is none.
  asio::awaitable<absl::StatusOr<std::optional<Difference>>> Run(TopicPartition in_a, TopicPartition in_b);

 private:
  ComparedCluster& a_;
  ComparedCluster& b_;
  const ComparedTopics& topics_;
  std::optional<int64_t> lag_max_;
  VerifyReport& report_;
};

asio::awaitable<absl::StatusOr<std::optional<Difference>>> RecordComparison::Run(TopicPartition in_a,
                                                                                 TopicPartition in_b) {
  RecordStream a(a_, in_a), b(b_, in_b);
  SLIP_CO_RETURN_IF_ERROR(co_await a.Begin(ComparedCluster::TimePoint()));
  SLIP_CO_RETURN_IF_ERROR(co_await b.Begin(a.end_known_at()));  // an earlier end of B would look like a lag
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
  report_.CountStart(older.count > 0 && !older.in_a, older.count > 0 && older.in_a);
  report_.AddOlder(older);
  // Without any record in A there is nothing that says where B's records belong.
  const bool a_has_expired = a.records().empty() && a.start() > Offset{0};
  bool a_was_behind = false;
  for (;;) {
    for (RecordStream* stream : {&a, &b}) SLIP_CO_RETURN_IF_ERROR(co_await stream->Fill(1));
    // B's end was read later than A's, so B may have copies of newer records. A has these records now.
    if (a.records().empty() && !b.records().empty() && !a_has_expired) {
      a_was_behind = true;
      SLIP_CO_RETURN_IF_ERROR(co_await a.ReadNewer(b.end_known_at()));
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
    report_.CountRecords(in_a, static_cast<int64_t>(both), bytes);
  }
  const bool a_is_behind = a.records().empty();
  RecordStream& ahead = a_is_behind ? b : a;
  if (!ahead.records().empty() && (a_is_behind || !a_was_behind)) {
    SLIP_CO_RETURN_IF_ERROR(co_await ahead.Fill(std::numeric_limits<size_t>::max()));
    const auto lag = static_cast<int64_t>(ahead.records().size());
    const Offset end = (a_is_behind ? a : b).end();
    if ((a_is_behind && !a_has_expired) || lag > lag_max_.value_or(lag)) {
      const std::string ends = absl::StrCat("ends at ", end.value),
                        has_more = absl::StrCat("has ", lag, " more records");
      co_return Difference{in_a, end, "end", a_is_behind ? ends : has_more, a_is_behind ? has_more : ends};
    }
    report_.AddBehind(in_a, a_is_behind, end, lag);
  }
  if (const int64_t waiting = a.held_back(); waiting > 0) {
    if (waiting > lag_max_.value_or(waiting))
      co_return Difference{in_a, a.end(), "open transaction", absl::StrCat("has ", waiting, " offsets behind it"),
                           absl::StrCat("ends at ", b.end().value)};
    report_.AddBehind(in_a, /*in_a=*/false, b.end(), waiting);
  }
  report_.CountPartition(in_a);
  co_return std::nullopt;
}

// The partitions of A that are wanted, and those of them that B has, both with A's topic names.
struct WantedPartitions {
  std::vector<TopicPartition> in_a, in_b;
};

absl::StatusOr<WantedPartitions> FindWanted(const VerifyOrder& order, const ClusterMetadata& a,
                                            const ClusterMetadata& b) {
  WantedPartitions found;
  std::set<std::string> topics;
  for (const auto& [name, topic] : a.topics) {
    topics.insert(name);
    SLIP_ASSIGN_OR_RETURN(const bool wanted, order.filter.Wants(name));
    if (!wanted) continue;
    for (const auto& [index, leader] : topic.partitions) found.in_a.push_back({name, index});
    const auto copy = b.topics.find(order.names.Of(name));
    if (copy == b.topics.end()) continue;
    for (const auto& [index, leader] : copy->second.partitions) found.in_b.push_back({name, index});
  }
  if (found.in_a.empty())
    return WithExitCode(absl::NotFoundError("nothing to compare: no topic of A matches the patterns of both sides" +
                                            order.filter.ExplainMisses(topics)),
                        ExitCode::kCannotStart);
  order.filter.WarnOfMisses(topics);
  SLIP_RETURN_IF_ERROR(RenameCompared(found.in_a, order.filter, order.names).status());
  return found;
}

// Returns the error with the partition's name in front, unless it begins with it.
absl::Status NamePartition(const absl::Status& error, const TopicPartition& partition) {
  const std::string name = partition.ToString();
  return absl::StartsWith(error.message(), name) ? error : Annotate(error, name);
}

// Opens both clusters at the same time. If both fail, the error is A's.
asio::awaitable<absl::Status> OpenBoth(asio::io_context& io, ComparedCluster& a, ComparedCluster& b) {
  absl::Status b_opened;
  const auto open_b = [&]() -> asio::awaitable<void> { b_opened = co_await b.Open(); };
  TaskGroup beside(io);
  beside.Spawn(open_b());
  const absl::Status a_opened = co_await a.Open();
  if (!a_opened.ok()) b.Close();
  co_await beside.WaitForAll();
  co_return a_opened.ok() ? b_opened : a_opened;
}

// Compares all partitions that both have. Fails if a cluster cannot be reached any more.
asio::awaitable<absl::Status> Compare(asio::io_context& io, const VerifyOrder& order, ComparedCluster& a,
                                      ComparedCluster& b, VerifyReport& report) {
  SLIP_CO_RETURN_IF_ERROR(co_await OpenBoth(io, a, b));
  SLIP_CO_ASSIGN_OR_RETURN(const WantedPartitions wanted, FindWanted(order, a.metadata(), b.metadata()));
  std::vector<TopicPartition> common;
  std::ranges::set_intersection(wanted.in_a, wanted.in_b, std::back_inserter(common));
  report.Begin(common.size(), {});
  for (const Difference& difference : FindLacking(wanted.in_a, wanted.in_b, /*side_is_a=*/true))
    report.AddDifference(difference);
  std::vector<TopicPartition> copies = common;
  for (TopicPartition& copy : copies) copy = order.names.Of(copy);
  MirroredTopics names;
  for (size_t i = 0; i < common.size(); ++i) names.try_emplace(common[i].topic, copies[i].topic);
  ComparedTopics topics(io, a, b, std::move(names));
  co_await topics.Ask();
  const ComparedTopics::Refusals forbidden =
      co_await topics.FindForbidden(order.filter, order.names, a.client().security);
  for (const auto& [topic, why] : forbidden)
    report.AddNotCompared({topic, 0}, WithExitCode(why, ExitCode::kDivergence));
  RecordComparison comparison(a, b, topics, order.options.lag_max, report);
  KeyComparison keys(a, b, topics, order.options.lag_max, report);
  TaskGroup both(io);
  both.Spawn(a.Expect(common, /*reads_all=*/true));
  both.Spawn(b.Expect(copies, /*reads_all=*/true));
  co_await both.WaitForAll();
  for (size_t i = 0; i < common.size(); ++i) {
    const TopicPartition &partition = common[i], &in_b = copies[i];
    absl::StatusOr<std::optional<Difference>> compared;
    if (topics.IsCompacted(partition.topic))
      compared = co_await keys.Run(partition, in_b);
    else
      compared = co_await comparison.Run(partition, in_b);
    if (compared.ok()) {
      if (*compared) report.AddDifference(**compared);
      continue;
    }
    absl::Status why = co_await a.CheckTopic(partition);
    why.Update(co_await b.CheckTopic(in_b));
    why.Update(compared.status());
    if (!a.online() || !b.online()) co_return NamePartition(why, partition);
    report.AddNotCompared(partition, NamePartition(why, partition));
  }
  co_await topics.ExplainFurtherKeys(keys.with_further_keys());
  co_return absl::OkStatus();
}

}  // namespace

absl::Status CompareRecords(const VerifyOrder& order, VerifyReport& report) {
  asio::io_context io(1);
  ComparedCluster a(io, order.a.brokers, order.a.client, "first cluster", ReadMode::kCommittedRecords);
  ComparedCluster b(io, order.b.brokers, order.b.client, "second cluster", ReadMode::kCommittedRecords);
  const absl::Status compared = RunMain(io, Compare(io, order, a, b, report));
  a.Close();
  b.Close();
  io.restart();
  io.run();  // ends the fetches that are still under way
  return compared;
}

}  // namespace slipstream
