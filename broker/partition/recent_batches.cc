#include "broker/partition/recent_batches.h"

#include <algorithm>
#include <cstring>

#include "log/record/control_record.h"
#include "log/record/record_batch.h"

namespace slipstream {
namespace {

constexpr size_t kCopyBlockBytes = 128 << 10;
// A reader that is further behind finds its offset sooner in the index.
constexpr int kChainStepsMax = 64;
constexpr int kStepsToEstimate = 4;

bool MayAbort(const RecordBatchView& batch) {
  if (!batch.is_control()) return false;
  const absl::StatusOr<std::optional<TransactionMarker>> marker = ReadTransactionMarker(batch);
  return !marker.ok() || !*marker || (*marker)->type == ControlType::kAbort;
}

}  // namespace

// Stands before each batch in the ring.
struct RecentBatches::Entry {
  uint64_t previous;  // the place of the partition's batch before it
  uint32_t bytes;
  bool may_abort;
};

RecentBatches::RecentBatches(size_t budget_bytes)
    : ring_bytes_(budget_bytes / 4 * 3),
      block_bytes_(std::min(budget_bytes / 4, kCopyBlockBytes)),
      blocks_max_(std::max<size_t>(1, budget_bytes / 4 / kCopyBlockBytes)) {}

void RecentBatches::Add(Chain& chain, const PartitionLog& log, ByteSpan batches) {
  if (batches.size() > kAppendBytesMax || sizeof(Entry) + batches.size() > ring_bytes_) return;

  for (BatchWalker walker(batches); walker.Next();) {
    const RecordBatchView batch = walker.batch();
    if (batch.record_count() == 0) continue;  // consumers and followers read it differently: see EmptyBatches

    const Entry entry{chain.newest_, static_cast<uint32_t>(batch.bytes().size()), MayAbort(batch)};
    const bool continues = batch.base_offset() == chain.end_ && chain.truncations_ == log.truncations();
    chain.newest_ = Put(entry, batch.bytes());
    if (!continues) chain.begin_ = batch.base_offset();
    chain.end_ = batch.next_offset();
    chain.truncations_ = log.truncations();
  }
}

uint64_t RecentBatches::Put(const Entry& entry, ByteSpan batch) {
  if (ring_ == nullptr) ring_ = std::make_unique_for_overwrite<std::byte[]>(ring_bytes_);

  const size_t bytes = sizeof(entry) + batch.size();
  const size_t until_end = ring_bytes_ - next_place_ % ring_bytes_;
  const uint64_t place = bytes <= until_end ? next_place_ : next_place_ + until_end;  // a batch is never split
  next_place_ = place + bytes;

  std::byte* const into = At(place);
  std::memcpy(into, &entry, sizeof(entry));
  std::memcpy(into + sizeof(entry), batch.data(), batch.size());
  return place;
}

std::optional<RecentBatches::Copy> RecentBatches::Read(const Chain& chain, const PartitionLog& log,
                                                       const RecordsToRead& wanted, bool read_committed) {
  const bool is_current = chain.end_ == log.log_end_offset() && chain.truncations_ == log.truncations();
  // Compaction and retention change only earlier segments than the active one.
  const Offset lowest = std::max({chain.begin_, log.active_base_offset(), log.log_start_offset()});
  if (!is_current || wanted.offset < lowest || wanted.offset >= chain.end_) return std::nullopt;
  if (!Find(chain, wanted, read_committed)) return std::nullopt;

  const uint64_t first_bytes = found_.back().size();
  if (first_bytes > wanted.bytes_max && !wanted.first_may_exceed) return Copy{};
  uint64_t bytes = 0;
  for (const ByteSpan batch : found_) bytes += batch.size();
  bytes = std::min(bytes, std::max(wanted.bytes_max, first_bytes));  // the last batch may be incomplete
  if (bytes > std::min(kReadBytesMax, block_bytes_)) return std::nullopt;

  const std::span<std::byte> copy = Allocate(bytes);
  if (copy.empty()) return std::nullopt;
  for (std::span<std::byte> rest = copy; !rest.empty(); found_.pop_back()) {
    const size_t part = std::min(rest.size(), found_.back().size());
    std::memcpy(rest.data(), found_.back().data(), part);
    rest = rest.subspan(part);
  }
  return Copy{copy, blocks_[block_]};
}

bool RecentBatches::Find(const Chain& chain, const RecordsToRead& wanted, bool read_committed) {
  found_.clear();
  uint64_t place = chain.newest_;
  for (int steps = 0; steps < kChainStepsMax && Holds(place); ++steps) {
    const std::byte* const stored = At(place);
    Entry entry;
    std::memcpy(&entry, stored, sizeof(entry));
    // A marker comes after its records, and the walk begins at the log end. So it passes each one that matters.
    if (read_committed && entry.may_abort) return false;

    const RecordBatchView batch(ByteSpan(stored + sizeof(entry), entry.bytes));
    if (batch.last_offset() < wanted.bound) found_.push_back(batch.bytes());
    if (batch.base_offset() <= wanted.offset) return !found_.empty();
    place = entry.previous;

    // Each step misses the processor's cache. So give up early if batches of this size cannot reach the offset.
    const int64_t walked = chain.end_ - batch.base_offset(), needed = chain.end_ - wanted.offset;
    if (steps + 1 >= kStepsToEstimate && needed / kChainStepsMax > walked / (steps + 1)) return false;
  }
  return false;
}

std::span<std::byte> RecentBatches::Allocate(size_t bytes) {
  const auto is_unused = [](const std::shared_ptr<std::byte[]>& block) { return block.use_count() == 1; };
  // The first unused block is the most likely one to be in the processor's cache.
  if (blocks_.empty() || block_used_ + bytes > block_bytes_ || is_unused(blocks_[block_])) {
    const auto unused = static_cast<size_t>(std::ranges::find_if(blocks_, is_unused) - blocks_.begin());
    if (unused == blocks_max_) return {};
    if (unused == blocks_.size()) blocks_.emplace_back(std::make_unique_for_overwrite<std::byte[]>(block_bytes_));
    block_ = unused;
    block_used_ = 0;
  }

  // A network thread may have released the block. Unlike use_count, a copy of the pointer synchronizes with that.
  const std::shared_ptr<std::byte[]> block = blocks_[block_];
  const std::span<std::byte> room(block.get() + block_used_, bytes);
  block_used_ += bytes;
  return room;
}

}  // namespace slipstream
