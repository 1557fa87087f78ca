#include "tool/verify/compared_cluster.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "session/admin/broker_connections.h"
#include "tool/exit_code.h"
#include "tool/output/print.h"

namespace slipstream {
namespace {

constexpr int32_t kComparedBytesAtOnce = 8 << 20;
constexpr std::chrono::milliseconds kRetryPause{300};
// After a broker fails, the cluster needs 9 s by default to notice it and elect new leaders. All partitions without a
// leader share one wait, since thousands of waits would take hours. One that loses its leader much later waits again.
constexpr std::chrono::seconds kLeaderPatience{15}, kPatientAgainAfter{60};

absl::Status WithoutPartition(const absl::Status& status, const TopicPartition& partition) {
  absl::string_view text = status.message();
  if (!absl::ConsumePrefix(&text, partition.ToString())) return status;
  return {status.code(), absl::StripPrefix(absl::StripPrefix(text, ":"), " ")};
}

}  // namespace

ComparedCluster::ComparedCluster(asio::io_context& io, std::vector<Endpoint> bootstrap, const ClientConfig& config,
                                 std::string name, ReadMode mode)
    : mode_(mode),
      cluster_(io, std::move(bootstrap), config),
      reader_(io, config, cluster_.metadata(), std::move(name), mode),
      pause_(io.get_executor()) {
  reader_.OnHeldBack([](const std::string& line) { PrintTrouble(line); });
}

asio::awaitable<absl::Status> ComparedCluster::Open() {
  const absl::Status found = co_await cluster_.Bootstrap();
  for (const auto& [name, topic] : metadata().topics) topic_ids_[name] = topic.topic_id;
  co_return CannotStart(found);
}

void ComparedCluster::Close() {
  reader_.Close();
  cluster_.Close();
}

asio::awaitable<absl::Status> ComparedCluster::LookUp(TopicPartition partition, Timestamp which, Offset& offset) {
  const Attempt look_up = [&]() -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(const std::optional<Offset> found, co_await reader_.OffsetAt(partition, which));
    offset = found.value_or(Offset{0});
    co_return absl::OkStatus();
  };
  co_return co_await Retry(partition, look_up);
}

asio::awaitable<absl::Status> ComparedCluster::Read(TopicPartition partition, Offset from, Fetched& fetched) {
  const Attempt read = [&]() -> asio::awaitable<absl::Status> {
    const auto data = co_await reader_.Read(partition, from, fetched.exchange, kComparedBytesAtOnce);
    if (absl::IsUnavailable(data.status())) {
      const absl::StatusOr<Offset> start = co_await reader_.StartOf(partition);
      if (start.ok() && *start > from)
        co_return absl::OutOfRangeError(absl::StrCat("offset ", from.value, " was deleted meanwhile"));
    }
    SLIP_CO_ASSIGN_OR_RETURN(fetched.data, data);
    fetched.next = from;
    BatchWalker walker(fetched.data->records.bytes);
    while (walker.Next()) fetched.next = std::max(fetched.next, walker.batch().next_offset());
    if (fetched.next > from || !walker.status().ok() || mode_ == ReadMode::kCommittedRecords)
      co_return absl::OkStatus();
    co_return absl::UnavailableError(absl::StrCat("the leader sends no records from offset ", from.value, " on"));
  };
  co_return co_await Retry(partition, read);
}

asio::awaitable<absl::Status> ComparedCluster::Retry(const TopicPartition& partition, const Attempt& attempt) {
  for (bool retried = false;; retried = true) {
    SLIP_CO_RETURN_IF_ERROR(CheckTopicId(partition.topic));
    const absl::Status status = WithoutPartition(co_await attempt(), partition);
    if (status.ok() && retried) wait_until_ = {};  // the next trouble has all the time again
    if (!IsRetriable(status)) co_return status;
    const auto now = std::chrono::steady_clock::now();
    if (now > wait_until_ + kPatientAgainAfter) wait_until_ = now + kLeaderPatience;
    if (now > wait_until_) co_return status;
    co_await pause_.For(kRetryPause);
    co_await Refresh();
  }
}

asio::awaitable<void> ComparedCluster::Refresh() {
  const absl::Status refreshed = co_await cluster_.Refresh();
  online_ = refreshed.ok();
}

absl::Status ComparedCluster::CheckTopicId(const std::string& topic) const {
  const auto now = metadata().topics.find(topic);
  if (now == metadata().topics.end() || !AreDifferentTopics(now->second.topic_id, topic_ids_.at(topic)))
    return absl::OkStatus();
  return absl::NotFoundError("was deleted and created again meanwhile");
}

asio::awaitable<absl::Status> ComparedCluster::CheckTopic(TopicPartition partition) {
  co_await Refresh();
  if (!online_) co_return absl::OkStatus();  // nobody knows
  if (!metadata().topics.contains(partition.topic))
    co_return absl::NotFoundError("was deleted meanwhile, or the cluster hides it now");
  co_return CheckTopicId(partition.topic);
}

}  // namespace slipstream
