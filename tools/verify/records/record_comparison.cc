#include "tools/verify/records/record_comparison.h"

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "audit/batch_difference.h"
#include "fetcher/client/partition_error.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "log/base/thread_load.h"
#include "tools/common/exit_code.h"
#include "tools/common/run_main.h"
#include "tools/copies/topic_renaming.h"
#include "tools/verify/compared_cluster.h"
#include "tools/verify/partition_choice.h"
#include "tools/verify/records/compared_topics.h"
#include "tools/verify/records/comparing_threads.h"
#include "tools/verify/records/key_comparison.h"
#include "tools/verify/records/ordered_comparison.h"
#include "tools/verify/verify_report.h"

namespace slipstream {
namespace {

// The partitions of A that are wanted, and those of them that B has, both with A's topic names.
struct WantedPartitions {
  std::vector<TopicPartition> in_a, in_b;
};

absl::StatusOr<WantedPartitions> FindWanted(const VerifyRequest& request, const ClusterMetadata& a,
                                            const ClusterMetadata& b) {
  WantedPartitions found;
  std::set<std::string> topics;
  for (const auto& [name, topic] : a.topics) {
    topics.insert(name);
    SLIP_ASSIGN_OR_RETURN(const bool wanted, request.filter.Wants(name));
    if (!wanted) continue;
    for (const auto& [index, leader] : topic.partitions) found.in_a.push_back({name, index});
    const auto copy = b.topics.find(request.names.Of(name));
    if (copy == b.topics.end()) continue;
    for (const auto& [index, leader] : copy->second.partitions) found.in_b.push_back({name, index});
  }
  if (found.in_a.empty())
    return WithExitCode(absl::NotFoundError("nothing to compare: no topic of A matches the patterns of both sides" +
                                            request.filter.ExplainMisses(topics)),
                        ExitCode::kCannotStart);
  request.filter.WarnOfMisses(topics, request.warn);
  SLIP_RETURN_IF_ERROR(RenameCompared(found.in_a, request.filter, request.names, request.warn).status());
  return found;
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

// The partitions that both clusters have. All threads read it.
struct CommonPartitions {
  std::vector<TopicPartition> in_a, in_b;
  std::optional<ComparedTopics> topics;
};

// One thread's connections to both clusters. Its calls block.
class ClusterPair {
 public:
  // All outlive this.
  ClusterPair(const VerifyRequest& request, LagLimit& lag, VerifyReport& report)
      : request_(request),
        lag_(lag),
        report_(report),
        a_(io_, request.a.brokers, request.a.client, "first cluster", ReadMode::kCommittedRecords, request.warn),
        b_(io_, request.b.brokers, request.b.client, "second cluster", ReadMode::kCommittedRecords, request.warn) {}

  // Opens the first thread's pair. The report gets what B lacks.
  absl::Status Open(CommonPartitions& common) { return Await(FindCommon(common)); }
  absl::Status OpenLike(const ClusterPair& first) {
    SLIP_RETURN_IF_ERROR(Await(a_.OpenLike(first.a_)));
    return Await(b_.OpenLike(first.b_));
  }
  // Compares `share`, and those that `threads` hands out afterwards. Fails if a cluster cannot be reached any more.
  absl::Status Compare(const CommonPartitions& common, ComparingThreads& threads, ComparingThreads::Share share) {
    for (std::optional<ComparingThreads::Share> next = std::move(share); next; next = threads.Next()) {
      share_ = *std::move(next);
      SLIP_RETURN_IF_ERROR(Await(CompareShare(common, threads)));
    }
    return absl::OkStatus();
  }
  absl::Status Await(asio::awaitable<absl::Status> work) {
    io_.restart();
    return RunMain(io_, std::move(work));
  }
  void Close() {
    a_.Close();
    b_.Close();
    io_.restart();
    io_.run();  // ends the fetches that are still under way
  }

 private:
  asio::awaitable<absl::Status> FindCommon(CommonPartitions& common);
  asio::awaitable<absl::Status> CompareShare(const CommonPartitions& common, ComparingThreads& threads);
  asio::awaitable<absl::Status> ComparePartition(const CommonPartitions& common, ComparingThreads& threads,
                                                 size_t number);
  // Offers a part of the share to other threads now and then, until `task` is cancelled.
  asio::awaitable<void> OfferShare(ComparingThreads& threads, TaskGroup& task);

  const VerifyRequest& request_;
  LagLimit& lag_;
  VerifyReport& report_;
  asio::io_context io_{1};
  ComparedCluster a_, b_;
  ComparingThreads::Share share_;
  size_t next_ = 0;  // in share_
};

asio::awaitable<absl::Status> ClusterPair::FindCommon(CommonPartitions& common) {
  SLIP_CO_RETURN_IF_ERROR(co_await OpenBoth(io_, a_, b_));
  SLIP_CO_ASSIGN_OR_RETURN(const WantedPartitions wanted, FindWanted(request_, a_.metadata(), b_.metadata()));
  std::ranges::set_intersection(wanted.in_a, wanted.in_b, std::back_inserter(common.in_a));
  report_.Begin(common.in_a.size(), {});
  for (const Difference& difference : FindLacking(wanted.in_a, wanted.in_b, /*side_is_a=*/true))
    report_.AddDifference(difference);
  MirroredTopics names;
  for (const TopicPartition& partition : common.in_a)
    names.try_emplace(partition.topic, common.in_b.emplace_back(request_.names.Of(partition)).topic);
  ComparedTopics& topics = common.topics.emplace(io_, a_, b_, std::move(names), request_.warn);
  co_await topics.Ask();
  const ComparedTopics::Refusals forbidden =
      co_await topics.FindForbidden(request_.filter, request_.names, a_.client().security);
  for (const auto& [topic, why] : forbidden)
    report_.AddNotCompared({topic, 0}, WithExitCode(why, ExitCode::kDivergence));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> ClusterPair::CompareShare(const CommonPartitions& common, ComparingThreads& threads) {
  if (share_.empty()) co_return absl::OkStatus();
  std::vector<TopicPartition> in_a, in_b;
  for (const size_t number : share_) {
    in_a.push_back(common.in_a[number]);
    in_b.push_back(common.in_b[number]);
  }
  TaskGroup beside(io_);
  beside.Spawn(a_.Expect(std::move(in_a), /*reads_all=*/true));
  beside.Spawn(b_.Expect(std::move(in_b), /*reads_all=*/true));
  co_await beside.WaitForAll();
  next_ = 0;
  beside.Spawn(OfferShare(threads, beside));
  absl::Status compared;
  while (compared.ok() && next_ < share_.size() && !threads.is_stopping()) {
    const size_t number = share_[next_++];
    compared = co_await ComparePartition(common, threads, number);
  }
  beside.Cancel();
  co_await beside.WaitForAll();
  co_return compared;
}

asio::awaitable<absl::Status> ClusterPair::ComparePartition(const CommonPartitions& common, ComparingThreads& threads,
                                                            size_t number) {
  const TopicPartition &in_a = common.in_a[number], &in_b = common.in_b[number];
  PartitionFindings findings(report_, in_a);
  KeyComparison keys(a_, b_, *common.topics, lag_, findings);
  OrderedComparison records(a_, b_, *common.topics, lag_, findings);
  absl::StatusOr<std::optional<Difference>> compared;
  if (common.topics->IsCompacted(in_a.topic))
    compared = co_await keys.Run(in_a, in_b, threads.count());
  else
    compared = co_await records.Run(in_a, in_b);
  if (compared.ok()) {
    findings.difference = *std::move(compared);
  } else {
    absl::Status why = co_await a_.CheckTopic(in_a);
    why.Update(co_await b_.CheckTopic(in_b));
    why.Update(compared.status());
    const bool is_offline = !a_.online() || !b_.online();
    if ((is_offline || IsRetriable(why)) && threads.Stop()) {
      findings.Retract();
      co_return absl::OkStatus();
    }
    if (is_offline) co_return NamePartition(why, in_a);
    findings.not_compared = NamePartition(why, in_a);
  }
  threads.Add(number, std::move(findings));
  co_return absl::OkStatus();
}

asio::awaitable<void> ClusterPair::OfferShare(ComparingThreads& threads, TaskGroup& task) {
  ThreadLoad load;
  auto looked_at = std::chrono::steady_clock::now();
  std::chrono::duration<double> worked{};  // CPU time
  InterruptibleSleep pause(task);
  while (!task.cancelled()) {
    co_await pause.For(ThreadLoad::kWindow);
    const double share_of_core = load.TakeShare();
    const auto now = std::chrono::steady_clock::now();
    worked += share_of_core * (now - std::exchange(looked_at, now));
    const bool is_overloaded = ThreadLoad::IsOverloaded(share_of_core);
    // Another thread must connect, and fetches again what this one has read ahead. So enough work must be left.
    const auto left =
        worked * static_cast<double>(share_.size() - next_) / static_cast<double>(std::max<size_t>(next_, 1));
    if (!task.cancelled() && left >= ThreadLoad::kWindow) threads.Offer(share_, next_, is_overloaded);
  }
}

asio::awaitable<absl::Status> ExplainKeysOf(ComparedTopics& topics, std::set<std::string> with_further_keys) {
  co_await topics.ExplainFurtherKeys(std::move(with_further_keys));
  co_return absl::OkStatus();
}

absl::Status CompareOnThreads(const VerifyRequest& request, ClusterPair& first, LagLimit& lag, VerifyReport& report) {
  CommonPartitions common;
  SLIP_RETURN_IF_ERROR(first.Open(common));
  const auto help = [&](ComparingThreads& all, ComparingThreads::Share share) {
    ClusterPair pair(request, lag, report);
    absl::Status helped = pair.OpenLike(first);
    if (helped.ok()) helped = pair.Compare(common, all, std::move(share));
    if (!helped.ok()) all.Stop();
    pair.Close();
  };
  const int32_t setting = request.options.threads.value_or(std::max(request.a.threads, request.b.threads));
  ComparingThreads threads(common.in_a.size(), setting, help);
  absl::Status compared = first.Compare(common, threads, threads.Start());
  ComparingThreads::Share left = threads.Join();
  if (compared.ok()) compared = first.Compare(common, threads, std::move(left));
  std::set<std::string> with_further_keys = threads.ReportTheRest();
  SLIP_RETURN_IF_ERROR(compared);
  return first.Await(ExplainKeysOf(*common.topics, std::move(with_further_keys)));
}

}  // namespace

absl::Status CompareRecords(const VerifyRequest& request, VerifyReport& report) {
  LagLimit lag(request.options.lag_max, /*may_wait=*/!request.options.complete, request.warn);
  ClusterPair first(request, lag, report);
  const absl::Status compared = CompareOnThreads(request, first, lag, report);
  first.Close();
  return compared;
}

}  // namespace slipstream
