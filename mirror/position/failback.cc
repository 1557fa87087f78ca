#include "mirror/position/failback.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "log/trouble.h"
#include "mirror/position/way_back.h"

namespace slipstream {

Failback::Failback(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters, MirrorReaders& readers,
                   const MirrorNotices& notice)
    : config_(config),
      clusters_(clusters),
      readers_(readers),
      notice_(notice),
      opposite_positions_(owner, config.source, clusters.target(), clusters.source(), no_notice_),
      read_ended_(owner.io().get_executor()),
      uncopied_(config.uncopied_dir) {}

asio::awaitable<absl::Status> Failback::ReadOppositeNotes() {
  if (std::exchange(is_reading_, true)) {
    co_await read_ended_.Wait();
    co_return opposite_read_;
  }
  opposite_read_ = co_await opposite_positions_.Read();
  is_reading_ = false;
  read_ended_.NotifyAll();
  co_return opposite_read_;
}

void Failback::ReportWait(const TopicPartition& partition, const absl::Status& why) {
  if (absl::IsCancelled(why) || !reported_.insert(std::string(why.message())).second) return;
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.ToString(), " waits: ", why.message(), "; trying again"),
           .partitions = {partition}});
}

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> Failback::LookUp(const MirroredPartition& partition,
                                                                                Offset noted) {
  const TopicPartition from = partition.source, to = partition.target;
  const Uuid source_id = partition.source_topic_id, target_id = partition.target_topic_id.value_or(Uuid{});
  if (config_.names.GetsPrefix(from.topic)) co_return std::nullopt;
  if (!opposite_read_.ok()) SLIP_CO_RETURN_IF_ERROR(co_await ReadOppositeNotes());
  const PositionNote* const there = opposite_positions_.Find(from);
  // Of both directions, the one that was copied last has the later offsets.
  if (there == nullptr || there->next.target <= noted || AreDifferentTopics(there->target_topic_id, source_id) ||
      AreDifferentTopics(there->source_topic_id, target_id))
    co_return std::nullopt;
  absl::StatusOr<std::optional<MirrorPosition>> back =
      co_await FindWayBack(readers_.source, from, readers_.target, to, *there);
  if (!back.ok()) ReportWait(from, back.status());
  co_return back;
}

asio::awaitable<absl::Status> Failback::KeepUncopied(const MirroredPartition& partition, MirrorPosition position) {
  const TopicPartition name = partition.source;
  const Offset start = position.ahead_from, end = position.target_end;
  UncopiedRange range{.cluster_id = clusters_.target().cluster_id,
                      .partition = partition.target,
                      .topic_id = partition.target_topic_id.value_or(Uuid{}),
                      .start = start,
                      .end = end};
  const absl::StatusOr<KeptRecords> kept = co_await uncopied_.Keep(readers_.target, std::move(range));
  if (absl::IsFailedPrecondition(kept.status()))
    co_return Restate(
        kept.status(), absl::StatusCode::kFailedPrecondition,
        absl::StrCat("the records that were never copied cannot be kept in a file: ", kept.status().message(),
                     "; they are still in the target's log, and nothing is copied behind them; solve that, or name ",
                     "another directory with --uncopied-dir"));
  if (!kept.ok()) ReportWait(name, kept.status());
  if (!kept.ok()) co_return kept.status();
  const absl::StatusOr<Offset> end_now = co_await readers_.target.ReplicatedEndOf(partition.target);
  if (!end_now.ok()) co_return end_now.status();
  if (*end_now != end) {  // the next search keeps the rest
    const absl::Status grows = absl::UnavailableError("somebody still writes to the target");
    ReportWait(name, grows);
    co_return grows;
  }
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat(name.ToString(), ": ", kept->records,
                                kept->records == 1 ? " record of the target was" : " records of the target were",
                                " never copied, offsets ", start.value, " to ", end.value - 1,
                                "; the target keeps them, and so does ", (kept->log_dir / name.ToString()).string()),
           .partitions = {name}});
  if (!reported_.insert(kept->log_dir.string()).second) co_return absl::OkStatus();
  const std::map<BrokerId, Endpoint>& brokers = clusters_.source().brokers;
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat("to write such records to the source too: slipstream produce --bootstrap-server ",
                                brokers.empty() ? "SOURCE" : brokers.begin()->second.ToString(), " --from-log-dir ",
                                kept->log_dir.string()),
           .partitions = {name}});
  co_return absl::OkStatus();
}

}  // namespace slipstream
