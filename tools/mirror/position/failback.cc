#include "tools/mirror/position/failback.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "fetcher/reading/same_topic.h"
#include "log/base/shell_quote.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/base/wording.h"
#include "log/deletion_settings.h"
#include "tools/copies/notes/direction_note.h"
#include "tools/copies/notes/provenance.h"
#include "tools/copies/setting_changes.h"
#include "tools/mirror/position/failback_position.h"
#include "tools/mirror/position/open_question.h"
#include "tools/mirror/position/same_offsets.h"

namespace slipstream {
namespace {

// Returns true if the opposite mirror has read the target's topic with this id. Without ids the name decides, but not
// if copies get a prefix: the target may then have another topic with the source's name.
bool HasReadTopicOfTarget(const MirrorCheckpoint& opposite, Uuid topic_id, bool gets_prefix) {
  if (gets_prefix) return !topic_id.IsZero() && opposite.source_topic_id == topic_id;
  return !AreDifferentTopics(opposite.source_topic_id, topic_id);
}

bool Replaces(const MirrorCheckpoint& newer, const MirrorCheckpoint& older) {
  return newer.failback && newer.failback->replaced_producer_id == older.producer.producer_id &&
         newer.failback->replaced_at == older.next.target;
}

// Without a note, the direction that was copied last has the later offsets, unless a log has lost its end.
bool IsNewerThanOpposite(const MirrorCheckpoint& own, const MirrorCheckpoint& opposite) {
  if (Replaces(own, opposite) != Replaces(opposite, own)) return Replaces(own, opposite);
  return opposite.next.target <= own.next.source;
}

}  // namespace

Failback::Failback(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters, MirrorReaders& readers,
                   const MirrorNotices& notice)
    : config_(config),
      clusters_(clusters),
      readers_(readers),
      notice_(notice),
      source_(owner, config.source.client, clusters.source(), "source"),
      opposite_checkpoints_(owner, config.source, clusters.target(), clusters.source(), no_notice_),
      read_ended_(owner.io().get_executor()),
      source_restores_(owner, config.source.client, clusters.source(), "source"),
      target_restores_(owner, config.target.client, clusters.target(), "target"),
      uncopied_(config.uncopied_dir, config.uncopied_io, config.uncopied_queue) {}

asio::awaitable<absl::Status> Failback::ReadOppositeCheckpoints() {
  if (std::exchange(is_reading_, true)) {
    co_await read_ended_.Wait();
    co_return opposite_read_;
  }
  opposite_read_ = co_await opposite_checkpoints_.Read();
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

const MirrorCheckpoint* Failback::FindOpposite(const MirroredPartition& partition, int32_t index) const {
  const MirrorCheckpoint* const there = opposite_checkpoints_.Find({partition.source.topic, index});
  const bool is_of_others = there == nullptr || AreDifferentTopics(there->target_topic_id, partition.source_topic_id) ||
                            AreDifferentTopics(there->source_topic_id, partition.target_topic_id.value_or(Uuid{}));
  return is_of_others ? nullptr : there;
}

asio::awaitable<ProvenPosition> Failback::LookUp(const MirroredPartition& partition,
                                                 std::optional<MirrorCheckpoint> own) {
  const TopicPartition from = partition.source, to = partition.target;
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<FailbackNote> replaced,
                           co_await FindReplaced(partition, std::move(own)));
  if (!replaced) co_return std::nullopt;
  const MirrorCheckpoint there = *FindOpposite(partition, from.partition);
  ProvenPosition back = co_await FindFailbackPosition(readers_.source, from, readers_.target, to, there);
  if (!back.ok()) ReportWait(from, back.status());
  co_return back;
}

asio::awaitable<absl::StatusOr<std::optional<FailbackNote>>> Failback::FindReplaced(
    const MirroredPartition& partition, std::optional<MirrorCheckpoint> own) {
  if (!reads_notes_ || config_.names.GetsPrefix(partition.source.topic)) co_return std::nullopt;
  if (!opposite_read_.ok()) SLIP_CO_RETURN_IF_ERROR(co_await ReadOppositeCheckpoints());
  const MirrorCheckpoint* const there = FindOpposite(partition, partition.source.partition);
  if (there == nullptr || (own && IsNewerThanOpposite(*own, *there))) co_return std::nullopt;
  co_return FailbackNote{there->producer.producer_id, there->next.target};
}

asio::awaitable<ProvenPosition> Failback::LookUpNeverCopied(const MirroredPartition& partition) {
  const TopicPartition from = partition.source, to = partition.target;
  if (!reads_notes_ || config_.names.GetsPrefix(from.topic) || !opposite_read_.ok()) co_return std::nullopt;
  if (FindOpposite(partition, from.partition) != nullptr || FindOpposite(partition, 0) == nullptr)
    co_return std::nullopt;
  const MirrorCheckpoint at_start{.next = {Offset{0}, Offset{0}}, .producer = {-1, -1, 0}, .older = {}};
  co_return co_await FindFailbackPosition(readers_.source, from, readers_.target, to, at_start);
}

asio::awaitable<ProvenPosition> Failback::LookUpReturned(const MirroredPartition& partition, MirrorCheckpoint noted) {
  const TopicPartition from = partition.source;
  ProvenPosition position = co_await FindReturned(partition, noted);
  if (!position.ok()) ReportWait(from, position.status());
  if (position.ok() && position->has_value()) (*position)->has_returned = true;
  co_return position;
}

asio::awaitable<ProvenPosition> Failback::FindReturned(const MirroredPartition& partition,
                                                       const MirrorCheckpoint& noted) {
  const ReadLog source{readers_.source, partition.source}, target{readers_.target, partition.target};
  const Uuid source_id = partition.source_topic_id, target_id = partition.target_topic_id.value_or(Uuid{});
  if (!reads_notes_) co_return std::nullopt;
  if (!opposite_read_.ok()) SLIP_CO_RETURN_IF_ERROR(co_await ReadOppositeCheckpoints());
  SLIP_CO_ASSIGN_OR_RETURN(std::optional<RestoreCheckpoint> restore,
                           co_await source_restores_.FindWhole(source.partition, source_id));
  const bool is_from_target = restore && restore->source_topic_id == target_id;
  if (restore && !is_from_target && restore->source_topic_id != noted.source_topic_id) restore.reset();

  // A checkpoint that names the source's present topic is newer than `noted`. But the target may lack any record of
  // the source that neither this mirror nor the restore has written.
  const MirrorCheckpoint* const there = opposite_checkpoints_.Find(source.partition);
  if (there != nullptr && there->target_topic_id == source_id &&
      HasReadTopicOfTarget(*there, target_id, config_.names.GetsPrefix(source.partition.topic))) {
    const bool follows_restore =
        restore && !restore->has_open_transaction() && HasCopiedAllFrom(*there, restore->next.target);
    if (!follows_restore && !HasCopiedAllFrom(*there, Offset{0})) co_return std::nullopt;
    co_return co_await FindFailbackPosition(source.reader, source.partition, target.reader, target.partition, *there);
  }

  if (!restore) co_return std::nullopt;
  if (is_from_target) co_return co_await ResumeSourceRestoredFromTarget(source, target, *restore);
  co_return co_await ResumeRestoredSource(source, target, *restore, noted);
}

asio::awaitable<ProvenPosition> Failback::LookUpRestored(const MirroredPartition& partition) {
  const ReadLog source{readers_.source, partition.source}, target{readers_.target, partition.target};
  const Uuid source_id = partition.source_topic_id, target_id = partition.target_topic_id.value_or(Uuid{});
  if (source_id.IsZero()) co_return std::nullopt;
  const absl::StatusOr<std::optional<RestoreCheckpoint>> found =
      co_await target_restores_.FindWhole(target.partition, target_id);
  if (!found.ok()) ReportWait(source.partition, found.status());
  if (!found.ok()) co_return found.status();
  if (!found->has_value()) co_return std::nullopt;
  const RestoreCheckpoint& restore = **found;
  if (restore.source_topic_id == source_id) co_return co_await ResumeRestoredTarget(source, target, restore);

  if (!reads_notes_) co_return std::nullopt;
  if (!opposite_read_.ok()) SLIP_CO_RETURN_IF_ERROR(co_await ReadOppositeCheckpoints());
  const MirrorCheckpoint* const there = opposite_checkpoints_.Find(source.partition);
  if (there == nullptr || there->source_topic_id != restore.source_topic_id || there->target_topic_id != source_id ||
      !HasReadTopicOfTarget(*there, restore.source_topic_id, config_.names.GetsPrefix(source.partition.topic)))
    co_return std::nullopt;
  const MirrorCheckpoint opposite = *there;
  co_return co_await RefillRestoredOriginal(source, target, restore, opposite);
}

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> Failback::LookUpAfterLink(
    const MirroredPartition& partition) {
  const TopicPartition from = partition.source;
  ExactCopyCaller caller;
  caller.on_open = [&](const absl::Status& why) { ReportWait(from, why); };
  caller.may_be_compacted = [&] { return MayBeCompacted(from.topic); };
  caller.was_linked = [&]() -> asio::awaitable<absl::StatusOr<bool>> {
    if (!reads_notes_ || config_.names.GetsPrefix(from.topic)) co_return false;
    const absl::StatusOr<TopicOwners> copies = co_await ReadCopiesByLinks(source_, clusters_.target().cluster_id);
    if (!copies.ok()) ReportWait(from, copies.status());
    if (!copies.ok()) co_return copies.status();
    co_return copies->contains(from.topic) && copies->at(from.topic) == partition.target.topic;
  };
  co_return co_await FindExactCopy(readers_.source, from, readers_.target, partition.target, caller);
}

asio::awaitable<bool> Failback::MayBeCompacted(std::string topic) {
  if (const auto known = are_compacted_.find(topic); known != are_compacted_.end()) co_return known->second;
  std::vector<std::string> names(1, topic);
  const absl::StatusOr<SettingsByTopic> described = co_await ReadSettingsOf(source_, std::move(names));
  if (!described.ok() || !described->contains(topic)) co_return true;
  const DescribedSettings& settings = described->at(topic);
  const auto policy = settings.find(kCleanupPolicy);
  co_return are_compacted_[topic] = policy == settings.end() || IsCompacting(policy->second.value.value_or(""));
}

asio::awaitable<absl::StatusOr<KeptRecords>> Failback::Keep(TopicPartition source, UncopiedRange range) {
  const absl::StatusOr<KeptRecords> kept = co_await uncopied_.Keep(readers_.target, range);
  if (absl::IsFailedPrecondition(kept.status()))
    co_return Restate(
        kept.status(), absl::StatusCode::kFailedPrecondition,
        absl::StrCat("the records that were never copied cannot be kept in a file: ", kept.status().message(),
                     "; they are still in the target's log, and nothing is copied after them; fix the error, or name ",
                     "another directory with --uncopied-dir"));
  if (!kept.ok()) ReportWait(source, kept.status());
  if (!kept.ok()) co_return kept.status();
  const absl::StatusOr<Offset> end_now = co_await readers_.target.ReplicatedEndOf(range.partition);
  if (!end_now.ok()) co_return end_now.status();
  if (*end_now == range.end) co_return *kept;
  const absl::Status grows = absl::UnavailableError("a producer still writes to the target");
  ReportWait(source, grows);
  co_return grows;  // the next search keeps the rest
}

asio::awaitable<absl::Status> Failback::KeepUncopied(const MirroredPartition& partition, MirrorPosition position) {
  const TopicPartition name = partition.source;
  const UncopiedRange range{.cluster_id = clusters_.target().cluster_id,
                            .partition = partition.target,
                            .other_name = name.topic,
                            .topic_id = partition.target_topic_id.value_or(Uuid{}),
                            .start = position.ahead_from,
                            .end = position.target_end,
                            .lost_commits = position.lost_commits};
  if (position.unproven_from >= Offset{0}) {
    UncopiedRange unproven = range;
    unproven.start = position.unproven_from;
    unproven.unproven_to = position.ahead_from;
    const absl::StatusOr<KeptRecords> apart = co_await Keep(name, std::move(unproven));
    if (!apart.ok()) co_return apart.status();
    notice_({.kind = NoticeKind::kPartition,
             .severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(name.ToString(), ": ", Counted(apart->records, "record", "records"),
                                  " of the target may never have been copied: the source has removed offsets ",
                                  position.unproven_from.value, " to ", position.ahead_from.value - 1,
                                  ". The target keeps them, and so does ",
                                  (apart->log_dir / partition.target.ToString()).string()),
             .partitions = {name},
             .cause = "possibly uncopied records are kept"});
  }
  if (position.has_expired())
    notice_({.kind = NoticeKind::kGap,
             .severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(name.ToString(), ": ", DescribeExpired(position, partition.target)),
             .partitions = {name},
             .cause = "uncopied records have expired"});
  if (range.start == range.end && range.lost_commits.empty()) co_return absl::OkStatus();
  const absl::StatusOr<KeptRecords> kept = co_await Keep(name, range);
  if (!kept.ok()) co_return kept.status();
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat(name.ToString(), ": ",
                                Counted(kept->records, "record of the target was", "records of the target were"),
                                " never copied, ", DescribeUncopied(position), "; the target keeps them, and so does ",
                                (kept->log_dir / partition.target.ToString()).string()),
           .partitions = {name},
           .cause = position.lost_commits.empty() ? "uncopied records are kept"
                                                  : "transactions that only the target has committed are kept"});
  if (!reported_.insert(kept->log_dir.string()).second) co_return absl::OkStatus();
  const std::map<BrokerId, Endpoint>& brokers = clusters_.source().brokers;
  const bool has_login = config_.source.client.security.protocol != SecurityProtocol::kPlaintext;
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat("to write such records to the source too, except to compacted partitions that "
                                "have records from other producers: slipstream produce --bootstrap-server ",
                                brokers.empty() ? "SOURCE" : QuoteForShell(brokers.begin()->second.ToString()),
                                " --from-log-dir ", QuoteForShell(kept->log_dir.string()),
                                has_login ? " --config FILE  # with the TLS and SASL settings for the source" : ""),
           .partitions = {name},
           .cause = absl::StrCat("how to write the records of ", kept->log_dir.string())});
  co_return absl::OkStatus();
}

}  // namespace slipstream
