#include "tools/backup/write/parcel.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "log/base/check.h"
#include "log/io/aligned_buffer.h"

namespace slipstream {
namespace {

constexpr size_t kCopyBlockBytes = 256 << 10;

}  // namespace

void Parcel::Add(const SourcePartition& partition, Offset from, ByteSpan batches, const std::shared_ptr<void>& frame,
                 size_t frame_bytes) {
  const BranchId branch = partition.tail.lineage.branch;
  const auto [found, is_new] = ranges_.try_emplace(branch);
  OpenRange& open = found->second;
  if (is_new) {
    open.lifetime = partition.lifetime;
    open.range = {.partition = partition.name, .branch = branch, .from = from, .to = from};
  }
  SLIP_CHECK(open.range.to == from);
  open.range.to = partition.tail.end;
  open.range.size += batches.size();
  if (frame == nullptr) {
    Copy(AsText(batches), open.pieces);
    return;
  }
  open.pieces.push_back(AsText(batches));
  if (std::exchange(last_frame_, frame.get()) == frame.get()) return;
  memory_.push_back(frame);
  memory_bytes_ += frame_bytes;
}

void Parcel::Copy(absl::string_view bytes, std::vector<absl::string_view>& pieces) {
  while (!bytes.empty()) {
    if (free_.empty()) {
      const auto block = std::make_shared<AlignedBuffer>(kCopyBlockBytes);
      free_ = {reinterpret_cast<char*>(block->data()), kCopyBlockBytes};
      memory_.push_back(block);
      memory_bytes_ += kCopyBlockBytes;
    }
    const size_t size = std::min(bytes.size(), free_.size());
    std::memcpy(free_.data(), bytes.data(), size);
    pieces.emplace_back(free_.data(), size);
    memory_bytes_ += sizeof(absl::string_view);
    free_ = free_.subspan(size);
    bytes.remove_prefix(size);
  }
}

std::vector<SpooledObject> Parcel::TakeObjects() {
  std::vector<OpenRange*> sorted;
  for (auto& [branch, open] : ranges_) sorted.push_back(&open);
  std::ranges::stable_sort(sorted, {},
                           [](const OpenRange* open) { return std::tie(open->lifetime, open->range.partition); });
  std::vector<SpooledObject> objects;
  std::optional<Lifetime> lifetime;
  for (OpenRange* const open : sorted) {
    if (std::exchange(lifetime, open->lifetime) != open->lifetime) objects.emplace_back();
    objects.back().ranges.push_back(std::move(open->range));
    objects.back().pieces.push_back(std::move(open->pieces));
  }
  ranges_.clear();
  return objects;
}

void Parcel::FreeMemory() {
  memory_.clear();
  free_ = {};
  last_frame_ = nullptr;
  memory_bytes_ = 0;
}

}  // namespace slipstream
