#include "tools/mirror/keys/stale_keys.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "log/deletion_settings.h"
#include "session/client/retries.h"

namespace slipstream {
namespace {

// A search may have taken hours, so it outlasts an election.
constexpr RetryLimit kKeyReadTries{.time = std::chrono::milliseconds(4'500), .tries = 10};

asio::awaitable<absl::Status> CheckOnlyCompacted(Admin& admin, std::string cluster, std::string topic,
                                                 std::string why) {
  std::vector<std::string> topics = {topic};
  SLIP_CO_ASSIGN_OR_RETURN(const auto described,
                           co_await admin.DescribeSettings(std::move(topics), kCompactionSettings));
  for (const DescribeConfigsResult& result : described) {
    if (IsRetriable(result.error_code))
      co_return absl::UnavailableError(absl::StrCat("the ", cluster, " responds ", KafkaErrorName(result.error_code)));
    for (const DescribeConfigsResourceResult& setting : result.configs) {
      if (setting.name != kCleanupPolicy) continue;
      const std::string policy = setting.value.value_or("");
      if (absl::StripAsciiWhitespace(policy) == "compact") co_return absl::OkStatus();
      co_return absl::FailedPreconditionError(
          absl::StrCat("topic ", topic, " has cleanup.policy=", policy, " at the ", cluster, ", ", why));
    }
  }
  co_return absl::FailedPreconditionError(absl::StrCat("the ", cluster, " does not show the cleanup.policy of topic ",
                                                       topic, "; allow the mirror's user to DESCRIBE_CONFIGS there"));
}

bool IsStaleKey(const KeyEntry& key, Offset copied_to) {
  return key.is_only_in_copy() && key.source.offset < copied_to;
}

}  // namespace

StaleKeys::StaleKeys(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters)
    : tasks_(owner),
      config_(config),
      clusters_(clusters),
      source_admin_(tasks_, config.source.client, clusters.source(), "source"),
      target_admin_(tasks_, config.target.client, clusters.target(), "target"),
      source_(tasks_, config.source.client, clusters.source(), "source"),
      target_(tasks_, config.target.client, clusters.target(), "target") {}

asio::awaitable<absl::Status> StaleKeys::CheckTopics(TopicPartition source, TopicPartition target) {
  SLIP_CO_RETURN_IF_ERROR(co_await CheckOnlyCompacted(
      source_admin_, "source", source.topic, "so a key that the source lacks may have expired without a tombstone"));
  // A next mirror must find the last tombstone, and retention would remove that too.
  co_return co_await CheckOnlyCompacted(target_admin_, "target", target.topic,
                                        "but repairing keys needs cleanup.policy=compact without delete");
}

asio::awaitable<absl::Status> StaleKeys::CheckSourceHasAll(const Copy& copy) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await source_.StartOf(copy.source));
  if (start > Offset{0})
    co_return absl::FailedPreconditionError(absl::StrCat("the source has deleted everything below offset ", start.value,
                                                         ", so the copy may have the only record of a key"));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await source_.EndOf(copy.source, copy.copied_to));
  if (end < copy.copied_to)
    co_return absl::FailedPreconditionError(absl::StrCat("the source ends at offset ", end.value,
                                                         ", but was copied up to offset ", copy.copied_to.value,
                                                         ", so it has lost records"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<int64_t>> StaleKeys::Find(Copy copy, Sink& sink) {
  const size_t keys_max = config_.limits.repair_keys_max > 0 ? config_.limits.repair_keys_max : KeyTable::DefaultKeys();
  KeyTable table(keys_max);
  Found stale;
  int64_t unproven = 0;
  for (bool goes_on = true; goes_on;) {
    SLIP_CO_RETURN_IF_ERROR(co_await FillSlice(copy, table, sink));
    table.ForEachDifference([&](const KeyTable::Digest& digest, const KeyEntry& key) {
      if (!IsStaleKey(key, copy.copied_to)) return;
      if (key.copy.offset < copy.known_from)
        ++unproven;
      else
        stale.emplace_back(key.copy.offset, digest);
    });
    goes_on = table.NextSlice();
    if (stale.empty() || (goes_on && stale.size() < keys_max / 2)) continue;
    SLIP_CO_RETURN_IF_ERROR(co_await Name(copy, stale, sink));
    stale.clear();
  }
  co_return unproven;
}

asio::awaitable<absl::Status> StaleKeys::FillSlice(const Copy& copy, KeyTable& table, Sink& sink) {
  for (;;) {
    const KeyTable::Replayed replayed = table.Replay([](KeyEntry&, const RecordRemark&) {});
    if (replayed == KeyTable::Replayed::kDone) co_return absl::OkStatus();
    if (replayed == KeyTable::Replayed::kReadLogs) break;
    co_await asio::post(tasks_.io(), asio::use_awaitable);  // other partitions continue
    SLIP_CO_RETURN_IF_ERROR(co_await sink.AfterBatch());
    if (tasks_.cancelled()) co_return absl::AbortedError("stopped");
  }
  const Visit add_copied = [&](const Record& record) { table.Add(KeyTable::Side::kCopy, record); };
  const Visit add_of_source = [&](const Record& record) { table.Add(KeyTable::Side::kSource, record); };
  SLIP_CO_RETURN_IF_ERROR(co_await CheckSourceHasAll(copy));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await target_.StartOf(copy.target));
  SLIP_CO_RETURN_IF_ERROR(co_await Read(target_, copy.target, start, copy.target_end, add_copied, sink));
  // No end that is known beforehand will do: while the log is read, a key may move beyond it, and the cleaner may
  // remove its older record.
  co_return co_await Read(source_, copy.source, Offset{0}, std::nullopt, add_of_source, sink);
}

asio::awaitable<absl::Status> StaleKeys::Name(const Copy& copy, Found& stale, Sink& sink) {
  std::sort(stale.begin(), stale.end());
  auto next = stale.begin();
  const Visit name_stale = [&](const Record& record) {
    while (next != stale.end() && next->first < record.offset) ++next;
    if (next == stale.end() || next->first != record.offset) return;
    if (record.key && KeyTable::DigestOf(*record.key) == next->second) sink.OnStaleKey(record);
  };
  const Offset first = stale.front().first, end = stale.back().first + 1;
  SLIP_CO_RETURN_IF_ERROR(co_await CheckSourceHasAll(copy));
  co_return co_await Read(target_, copy.target, first, end, name_stale, sink);
}

asio::awaitable<absl::Status> StaleKeys::Read(PartitionReader& reader, TopicPartition partition, Offset start,
                                              std::optional<Offset> end, Visit visit, Sink& sink) {
  const Visit visit_below_end = [&](const Record& record) {
    if (!end || record.offset < *end) visit(record);
  };
  std::optional<CommittedBatches> batches;
  std::optional<Retries> retries;  // since the last batch
  for (Offset at = start; !end || at < *end;) {
    if (!batches) batches.emplace(reader, partition, at);
    const absl::StatusOr<const CommittedBatch*> next = co_await batches->Next();
    absl::Status failure = next.status();
    if (next.ok() && *next != nullptr) {
      SLIP_CO_RETURN_IF_ERROR(batches->VisitRecords(visit_below_end));
      at = (*next)->view.next_offset();
      retries.reset();
    } else if (next.ok()) {
      failure = absl::UnavailableError(absl::StrCat("the ", reader.cluster(), " sends no records of ",
                                                    partition.ToString(), " from offset ", at.value, " on"));
    }
    if (next.ok() && batches->IsOpenBelow(at + 1)) {  // `at` is the last stable offset
      if (!end) break;
      SLIP_CO_RETURN_IF_ERROR(batches->CheckNoneIsOpenBelow(*end));
    }
    if (!failure.ok()) {
      if (!IsRetriable(failure) || tasks_.cancelled()) co_return failure;
      batches.reset();
      clusters_.WantRefresh();
      if (!retries) retries.emplace(tasks_, kKeyReadTries);
      if (const bool goes_on = co_await retries->AwaitNextTry(); !goes_on) co_return failure;
    }
    SLIP_CO_RETURN_IF_ERROR(co_await sink.AfterBatch());
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
