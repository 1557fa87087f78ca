#include "tools/mirror/records/joined_batches.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "tools/mirror/records/batch_rewriter.h"

namespace slipstream {
namespace {

constexpr size_t kSmallWaitingBytes = 64 << 10;
constexpr size_t kJoinedPlainBytesMax = 8 << 20;  // a broker and each consumer unpack a batch as a whole

absl::Status CheckWasRead(const RecordBatchView& batch, const RecordCursor& cursor) {
  if (cursor.status().ok()) return absl::OkStatus();
  return Annotate(cursor.status(), absl::StrCat("batch at offset ", batch.base_offset().value));
}

// Cuts the records of a Rewrite into batches. The size of one is known only after compressing it, so each record is
// expected to shrink as its batch at the source did, corrected by how the last piece came out.
class RewrittenPieces {
 public:
  explicit RewrittenPieces(const Rewrite& rewrite)
      : rewrite_(rewrite),
        compression_(rewrite.limits.without_compression
                         ? Compression::kNone
                         : static_cast<Compression>(rewrite.batches.front().compression_code())),
        bytes_max_(BytesMaxOf(rewrite)) {}

  absl::StatusOr<std::vector<OutgoingRecords>> Write() {
    std::vector<OutgoingRecords> pieces;
    for (int misses = 0;;) {
      const size_t first_batch = batch_;
      SLIP_ASSIGN_OR_RETURN(const double expected_bytes, Fill());
      if (writer_.record_count() == 0) return pieces;
      OutgoingRecords piece = writer_.Finish(compression_, bytes_max_);
      correction_ = std::max(static_cast<double>(piece.batch.size()) / expected_bytes, kCorrectionMin);
      if (piece.batch.size() <= bytes_max_ || piece.record_count == 1) {
        pieces.push_back(std::move(piece));
        misses = 0;
        continue;
      }
      if (++misses > 1) correction_ *= 2;  // the bytes are in a few of the records
      batch_ = first_batch;
      from_ = piece.source_runs.front().first;
      cursor_.reset();
    }
  }

 private:
  static constexpr double kCorrectionMin = 0.5;

  // The target is likely to take what the source has taken.
  static size_t BytesMaxOf(const Rewrite& rewrite) {
    size_t bytes_max = rewrite.limits.joined_bytes_max;
    if (!rewrite.limits.without_compression || rewrite.batches.front().compression_code() == 0)
      for (const RecordBatchView& batch : rewrite.batches) bytes_max = std::max(bytes_max, batch.bytes().size());
    return std::min(bytes_max, rewrite.limits.batch_bytes_max);
  }

  // Gives the writer the records of the next piece, and returns its expected size before the correction.
  absl::StatusOr<double> Fill() {
    const double expected_max = static_cast<double>(JoinableBytesOf(bytes_max_)) / correction_;
    double expected = kBatchHeaderBytes;
    for (; batch_ < rewrite_.batches.size(); ++batch_, cursor_.reset()) {
      if (!cursor_) SLIP_RETURN_IF_ERROR(OpenBatch());
      for (; has_record_; has_record_ = cursor_->Next()) {
        const Record& record = cursor_->record();
        if (record.offset < from_ || (rewrite_.limits.only_with_key && !record.key)) continue;
        const double with_record = expected + shrinking_ * static_cast<double>(cursor_->bytes().size());
        if (writer_.record_count() > 0 && (with_record > expected_max || writer_.plain_bytes() >= kJoinedPlainBytesMax))
          return expected;
        writer_.Add(*cursor_);
        expected = with_record;
      }
      SLIP_RETURN_IF_ERROR(CheckWasRead(rewrite_.batches[batch_], *cursor_));
    }
    return expected;
  }

  absl::Status OpenBatch() {
    const RecordBatchView& batch = rewrite_.batches[batch_];
    SLIP_ASSIGN_OR_RETURN(const ByteSpan plain, writer_.Open(batch, kOpenedBatchBytesMax));
    if (compression_ != Compression::kNone && !plain.empty())
      shrinking_ = static_cast<double>(batch.records().size()) / static_cast<double>(plain.size());
    has_record_ = cursor_.emplace(batch, plain).Next();
    return absl::OkStatus();
  }

  const Rewrite& rewrite_;
  const Compression compression_;
  const size_t bytes_max_;
  BatchRewriter writer_;
  size_t batch_ = 0;                    // that is being read
  Offset from_ = rewrite_.from;         // earlier records are left out, or in a piece already
  std::optional<RecordCursor> cursor_;  // nullopt: the batch is not open
  bool has_record_ = false;             // the cursor is at a record that no piece has
  double shrinking_ = 1, correction_ = 1;
};

// Joins as many of the first batches as one may hold, and removes them from `batches`.
absl::StatusOr<OutgoingRecords> JoinSome(std::span<const RecordBatchView>& batches) {
  BatchRewriter writer;
  Compression compression = Compression::kNone;
  for (; !batches.empty() && writer.plain_bytes() < kJoinedPlainBytesMax; batches = batches.subspan(1)) {
    const RecordBatchView& batch = batches.front();
    SLIP_ASSIGN_OR_RETURN(const ByteSpan plain, writer.Open(batch, kJoinedPlainBytesMax));
    RecordCursor cursor(batch, plain);
    while (cursor.Next()) writer.Add(cursor);
    SLIP_RETURN_IF_ERROR(CheckWasRead(batch, cursor));
    compression = std::max(compression, static_cast<Compression>(batch.compression_code()));
  }
  return writer.Finish(compression);
}

}  // namespace

absl::StatusOr<std::vector<OutgoingRecords>> RewriteBatches(const OutgoingRecords& pending) {
  SLIP_ASSIGN_OR_RETURN(std::vector<OutgoingRecords> pieces, RewrittenPieces(*pending.rewrite).Write());
  if (pieces.empty()) return pieces;
  for (OutgoingRecords& piece : pieces) piece.source_epoch = pending.rewrite->epoch;
  pieces.back().source_next = pending.source_next;
  pieces.back().source_epoch = std::max(pending.source_epoch, pending.rewrite->epoch);
  return pieces;
}

size_t CountJoinable(const std::list<OutgoingRecords>& waiting, size_t joined_bytes_max, bool at_any_cost) {
  size_t count = 0, bytes = 0;
  int8_t code = 0;  // batches that are not compressed may join those that are
  for (const OutgoingRecords& next : waiting) {
    if (next.rewrite != nullptr) break;
    const int8_t next_code = RecordBatchView(next.batch).compression_code();
    const bool is_cheap = next_code == 0 && next.batch.size() < kSmallWaitingBytes;
    bytes += next.batch.size();
    if (next.is_final || !(is_cheap || at_any_cost) || bytes > JoinableBytesOf(joined_bytes_max) ||
        (code != 0 && next_code != 0 && next_code != code))
      break;
    code = std::max(code, next_code);
    ++count;
  }
  return std::max<size_t>(count, 1);
}

std::vector<OutgoingRecords> JoinWaiting(std::span<const OutgoingRecords> batches, size_t joined_bytes_max) {
  std::vector<RecordBatchView> views;
  for (const OutgoingRecords& each : batches) views.emplace_back(each.batch);
  std::vector<OutgoingRecords> result;
  size_t count_max = views.size();
  while (!batches.empty()) {
    const size_t offered = std::min(count_max, batches.size());
    std::span<const RecordBatchView> left = std::span(views).last(batches.size()).first(offered);
    absl::StatusOr<OutgoingRecords> joined = offered == 1 ? batches.front() : JoinSome(left);
    // A huge or unreadable batch ends up alone, and passes as it is.
    if (offered > 1 && (!joined.ok() || joined->batch.size() > joined_bytes_max)) {
      count_max = offered / 2;
      continue;
    }
    const std::span<const OutgoingRecords> taken = batches.first(offered == 1 ? 1 : offered - left.size());
    joined->source_runs.clear();  // the headers do not show where there were holes
    for (const OutgoingRecords& each : taken)
      for (const SourceRun& run : each.source_runs) AddToRuns(joined->source_runs, run.first, run.count);
    joined->source_next = taken.back().source_next;
    joined->source_epoch = taken.back().source_epoch;
    joined->is_final = true;
    result.push_back(*std::move(joined));
    batches = batches.subspan(taken.size());
  }
  return result;
}

}  // namespace slipstream
