#include "embed/import/batch_intake.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "fetcher/client/aborted_batches.h"
#include "fetcher/reading/fetched_batches.h"

namespace slipstream {
namespace {

constexpr size_t kDeliveryOverheadBytes = 512;  // so that many deliveries without batches fill the buffer too

std::string DescribeLostOffsets(const OffsetRange& lost) {
  return absl::StrCat("offsets ", lost.from.value, " to ", lost.to.value - 1);
}

// Returns the batches in one piece: `next` moves down over what lies between them.
ByteSpan JoinBatches(ByteSpan joined, ByteSpan next) {
  if (joined.empty()) return next;
  std::byte* const end = const_cast<std::byte*>(joined.data()) + joined.size();  // see ResponseMemory
  if (end != next.data()) std::memmove(end, next.data(), next.size());
  return {joined.data(), joined.size() + next.size()};
}

}  // namespace

BatchIntake::BatchIntake(asio::io_context& io, const ImportConfig& config, const ClusterMetadata& source, Sinks sinks)
    : config_(config),
      cluster_tag_(ClusterTag(config.cluster_id)),
      sinks_(std::move(sinks)),
      memory_(io, config.buffer_bytes),
      consumer_(io, config.consumer, source, *this) {}

void BatchIntake::Close() {
  consumer_.Close();
  memory_.Close();
}

void BatchIntake::Begin(ImportedPartition& partition, const Uuid& topic_id) {
  ImportPosition& position = partition.position;
  partition.cursor.Withdraw();
  partition.source_topic_id = topic_id;
  if (std::exchange(partition.divergence, std::nullopt) && partition.step == Step::kComparing)
    partition.step = Step::kDelivering;
  position.cluster = cluster_tag_;
  if (partition.step == Step::kNew) {
    position = {.cluster = cluster_tag_, .topic_id = topic_id, .keys = {.whole_at = SystemClock().WallTime()}};
    sinks_.tombstones.OnNewCopy(partition.name());
  } else if (AreDifferentTopics(position.topic_id, topic_id)) {
    return OnReplaced(partition,
                      absl::StrCat("its id is ", topic_id.ToString(), ", and was ", position.topic_id.ToString()));
  } else if (position.last) {
    partition.step = Step::kComparing;
  } else if (!topic_id.IsZero()) {
    position.topic_id = topic_id;
  }
  Seek(partition);
}

void BatchIntake::Seek(ImportedPartition& partition) {
  const ImportPosition& position = partition.position;
  const Offset offset = partition.step == Step::kComparing ? partition.compared()->offset : position.offset;
  partition.cursor.Seek(partition.source_topic_id, offset,
                        partition.divergence ? LeaderEpoch{} : position.last_epoch());
}

void BatchIntake::OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) {
  ImportedPartition& partition = *static_cast<ImportedPartition*>(cursor.owner);
  if (partition.step == Step::kComparing) return Compare(partition, data);
  const bool is_committed = config_.consumer.mode == ReadMode::kCommittedRecords;
  const bool is_first = std::exchange(partition.step, Step::kDelivering) == Step::kNew;
  partition.log_start = data.log_start_offset;
  partition.high_watermark = data.high_watermark;
  partition.readable_end =
      is_committed && data.last_stable_offset >= Offset{0} ? data.last_stable_offset : data.high_watermark;
  if (partition.goal < Offset{0}) partition.goal = data.high_watermark;
  const Offset before = partition.position.offset;
  const absl::Status taken = TakeBatches(partition, data, memory);
  // A later run needs the position of an empty partition too, to notice a gap.
  if (is_first && partition.position.offset == before) DeliverPosition(partition);
  cursor.Advance(partition.position.offset, partition.position.last_epoch());
  if (!taken.ok()) return Fail(partition, taken);
  if (is_committed) partition.transaction.Note(data, partition.position.offset);
  if (!partition.trouble.ok()) EndTrouble(partition);
}

void BatchIntake::Compare(ImportedPartition& partition, const PartitionData& data) {
  BatchWalker walker(data.records.bytes);
  if (walker.Next()) {
    const absl::Status intact = CheckCrc(walker.batch());
    if (!intact.ok()) return Fail(partition, intact);
    return EndComparing(partition, CompareAtOffset(*partition.compared(), walker.batch()));
  }
  // Otherwise the response had no room for the batch, or a new leader's high watermark lags.
  if (const absl::Status walked = CheckFetched(data.records.bytes, walker); !walked.ok()) Fail(partition, walked);
}

void BatchIntake::EndComparing(ImportedPartition& partition, Sameness sameness) {
  ImportPosition& position = partition.position;
  if (sameness == Sameness::kDifferent)
    return OnReplaced(partition, absl::StrCat("it has another record at offset ", partition.compared()->offset.value));
  if (const auto leader = std::exchange(partition.divergence, std::nullopt)) return Truncate(partition, *leader);
  if (sameness == Sameness::kUnproved && !std::exchange(partition.is_unproved_reported, true))
    sinks_.reporter.Report(partition.name(), {NoticeKind::kPartition, NoticeSeverity::kInfo,
                                              "the source no longer has the last delivered record, so Slipstream "
                                              "cannot check whether the topic was recreated"});
  partition.step = Step::kDelivering;
  if (!partition.source_topic_id.IsZero()) {
    position.topic_id = partition.source_topic_id;
    position.first = position.last = std::nullopt;
    DeliverPosition(partition);
  }
  Seek(partition);
}

absl::Status BatchIntake::TakeBatches(ImportedPartition& partition, const PartitionData& data,
                                      const ResponseMemory& memory) {
  ImportPosition& position = partition.position;
  const bool is_committed = config_.consumer.mode == ReadMode::kCommittedRecords;
  AbortedBatches aborted(data);
  BatchWalker walker(data.records.bytes);
  ByteSpan joined;
  Offset delivered = position.offset;
  absl::Status status;
  for (bool has_batch = walker.Next(); has_batch;) {
    const RecordBatchView batch = walker.batch();
    status = CheckCrc(batch);
    if (!status.ok()) break;
    has_batch = walker.Next();
    const bool is_hidden = is_committed && (aborted.Contains(batch) || batch.is_control());
    if (batch.next_offset() <= position.offset) continue;
    std::vector<std::byte> rest;  // of a batch that begins below the position
    if (batch.base_offset() < position.offset && !is_hidden) {
      absl::StatusOr<std::vector<std::byte>> cut = CutBatch(batch, position.offset);
      status = cut.status();
      if (!status.ok()) break;
      rest = *std::move(cut);
    }
    if (ShowsRemovedRecords(batch, position.offset)) sinks_.tombstones.OnHole(partition.name());
    position.Pass(batch);
    position.last = std::nullopt;
    if (position.topic_id.IsZero() && !position.first) position.first = FingerprintLastRecord(batch, position.offset);
    if (position.topic_id.IsZero() && (!has_batch || !rest.empty() || !walker.batch().CrcValid()))
      position.last = FingerprintLastRecord(batch, position.offset);
    if (!rest.empty()) {
      if (!joined.empty()) rest.insert(rest.begin(), joined.begin(), joined.end());
      DeliverBatches(partition, rest, nullptr);
      joined = {};
      delivered = position.offset;
    } else if (!is_hidden) {
      joined = JoinBatches(joined, batch.bytes());
    }
  }
  if (position.offset != delivered) DeliverBatches(partition, joined, &memory);
  return status.ok() ? CheckFetched(data.records.bytes, walker) : status;
}

// A full response is delivered where it was received. A small one would waste most of that memory, so it is copied.
void BatchIntake::DeliverBatches(const ImportedPartition& partition, ByteSpan batches, const ResponseMemory* memory) {
  BatchDelivery delivery;
  if (memory != nullptr && memory->record_bytes >= memory->asked_bytes / 2 && !batches.empty()) {
    if (held_frame_ == memory->frame.get()) delivery.memory = held_.lock();
    delivery.memory_bytes = std::max(memory->record_bytes, memory->asked_bytes);
    if (delivery.memory == nullptr) delivery.memory = memory_.Hold(memory->frame, delivery.memory_bytes);
    held_frame_ = memory->frame.get();
    held_ = delivery.memory;
    delivery.batches = batches;
  } else if (!batches.empty()) {
    const auto copy = std::make_shared<std::vector<std::byte>>(batches.begin(), batches.end());
    delivery.memory_bytes = batches.size() + kDeliveryOverheadBytes;
    delivery.memory = memory_.Hold(copy, delivery.memory_bytes);
    delivery.batches = *copy;
  }
  Deliver(partition, std::move(delivery));
}

void BatchIntake::Deliver(const ImportedPartition& partition, BatchDelivery delivery) {
  delivery.topic = partition.name().topic;
  delivery.index = partition.name().partition;
  delivery.next_offset = partition.position.offset.value;
  delivery.high_watermark = partition.high_watermark.value;
  delivery.position = PrintPosition(partition.name(), partition.position);
  if (delivery.memory == nullptr) {
    delivery.memory_bytes = kDeliveryOverheadBytes;
    delivery.memory = memory_.Hold(nullptr, delivery.memory_bytes);
  }
  sinks_.deliver(std::move(delivery));
}

void BatchIntake::OnEvent(Cursor& cursor, const ReadEvent& event) {
  ImportedPartition& partition = *static_cast<ImportedPartition*>(cursor.owner);
  switch (event.kind) {
    case ReadEvent::Kind::kInterrupted:
    case ReadEvent::Kind::kRefused:
      partition.is_throttled = event.is_throttled;
      return partition.NoteTrouble(event.why);
    case ReadEvent::Kind::kOutOfRange: return OnOutOfRange(partition, event.log_start_offset);
    case ReadEvent::Kind::kDiverged: return OnDiverged(partition, event.diverging);
    case ReadEvent::Kind::kUnverified: break;
  }
  if (partition.position.last) {
    partition.step = Step::kComparing;
  } else if (!partition.position.topic_id.IsZero()) {  // Kafka 2.8 and 3.0: only the metadata has the id
    cursor.Withdraw();
    sinks_.on_trouble();
  }
  Seek(partition);
}

void BatchIntake::OnHeldBack(const std::string& line) {
  sinks_.reporter.Report({.kind = NoticeKind::kLeader,
                          .severity = NoticeSeverity::kWarning,
                          .text = line,
                          .trouble = TroubleKind::kRetrying});
}

void BatchIntake::OnOutOfRange(ImportedPartition& partition, Offset log_start) {
  ImportPosition& position = partition.position;
  const Offset asked = partition.cursor.offset();
  if (log_start == asked)
    return Fail(partition,
                absl::UnavailableError("the leader rejects a fetch at its own log start offset as out of range"));
  if (log_start < asked && partition.step != Step::kNew)
    return OnReplaced(partition, absl::StrCat("its log ends before offset ", position.offset.value));
  if (partition.step == Step::kComparing) return EndComparing(partition, Sameness::kUnproved);
  const OffsetRange lost{position.offset, log_start};
  if (partition.step != Step::kNew &&
      !MayContinue(partition, "gap: the source deleted records before they were delivered", DescribeLostOffsets(lost),
                   lost))
    return;
  position.offset = log_start;
  position.epochs.clear();
  position.has_older_epochs = false;
  position.first = position.last = std::nullopt;
  if (partition.step != Step::kNew) Deliver(partition, {.kind = BatchDelivery::Kind::kGap});
  Seek(partition);
}

void BatchIntake::OnDiverged(ImportedPartition& partition, const EpochEndOffset& leader) {
  const ImportPosition& position = partition.position;
  // Records are only lost in an election. Without one, and without a topic id, the shorter log is that of a new topic.
  const LeaderEpoch present = partition.cursor.leader_epoch();
  if (position.topic_id.IsZero() && present >= LeaderEpoch{0} && present <= position.last_epoch())
    return OnReplaced(partition, absl::StrCat("its log ends before offset ", position.offset.value));
  if (!position.topic_id.IsZero() || !position.first || position.first->offset >= leader.end_offset)
    return Truncate(partition, leader);
  partition.divergence = leader;
  partition.step = Step::kComparing;
  Seek(partition);
}

void BatchIntake::Truncate(ImportedPartition& partition, const EpochEndOffset& leader) {
  ImportPosition& position = partition.position;
  const Offset end = position.offset;
  ImportPosition truncated = position;
  if (!truncated.Truncate(leader))
    return OnReplaced(partition, absl::StrCat("it lacks the last ", position.epochs.size(), " leader epochs"));
  position = std::move(truncated);
  partition.step = position.last ? partition.step : Step::kDelivering;
  partition.goal = {};
  if (const OffsetRange lost{position.offset, end}; lost.from < lost.to) {
    sinks_.reporter.Report(partition.name(),
                           {NoticeKind::kTruncation, NoticeSeverity::kWarning,
                            "the source has lost records, as after an unclean leader election"},
                           DescribeLostOffsets(lost), lost);
    Deliver(partition, {.kind = BatchDelivery::Kind::kTruncation});
  }
  Seek(partition);
}

void BatchIntake::OnReplaced(ImportedPartition& partition, const std::string& detail) {
  if (!MayContinue(partition, "gap: the topic was deleted and created again at the source, or has lost records", detail,
                   std::nullopt))
    return;
  partition.step = Step::kNew;
  partition.high_watermark = partition.readable_end = partition.goal = {};
  Begin(partition, partition.source_topic_id);
  Deliver(partition, {.kind = BatchDelivery::Kind::kNewTopic});
  sinks_.on_trouble();
}

bool BatchIntake::MayContinue(ImportedPartition& partition, const std::string& what, const std::string& detail,
                              const std::optional<OffsetRange>& offsets) {
  if (config_.follow.fetcher.gap_policy != GapPolicy::kStop) {
    sinks_.reporter.Report(partition.name(), {NoticeKind::kGap, NoticeSeverity::kWarning, what}, detail, offsets);
    return true;
  }
  constexpr char kRemedy[] =
      "nothing more is delivered; gap.policy=restart resumes with the records that the source still has";
  sinks_.reporter.Report(partition.name(), {NoticeKind::kGap, NoticeSeverity::kError, what, kRemedy}, detail, offsets);
  partition.cursor.Withdraw();
  partition.step = Step::kStopped;
  partition.trouble = absl::OutOfRangeError(absl::StrCat(what, ": ", detail));
  partition.is_trouble_reported = true;
  return false;
}

void BatchIntake::Fail(ImportedPartition& partition, const absl::Status& why) {
  partition.NoteTrouble(why);
  partition.cursor.Withdraw();
  sinks_.on_trouble();
}

void BatchIntake::EndTrouble(ImportedPartition& partition) {
  partition.trouble = absl::OkStatus();
  partition.is_throttled = false;
  if (std::exchange(partition.is_trouble_reported, false))
    sinks_.reporter.Report(partition.name(), {NoticeKind::kPartition, NoticeSeverity::kInfo, "is delivered again"});
}

}  // namespace slipstream
