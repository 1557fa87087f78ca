#include "log/io/aligned_buffer.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>
#include <new>

#include "log/base/rounding.h"

namespace slipstream {
namespace {

constexpr size_t kHugePageBytes = 2 << 20;

}  // namespace

AlignedBuffer::AlignedBuffer(size_t capacity) : capacity_(RoundUp(std::max<size_t>(capacity, 1), kPageBytes)) {
  const bool huge = capacity_ >= kHugePageBytes;
  if (huge) capacity_ = RoundUp(capacity_, kHugePageBytes);
  const auto allocate = [&] {
    return static_cast<std::byte*>(std::aligned_alloc(huge ? kHugePageBytes : kPageBytes, capacity_));
  };
  data_ = allocate();
  while (data_ == nullptr) {  // as operator new does
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
    data_ = allocate();
  }
  if (!huge) return;
  // Huge pages mean fewer page faults and TLB misses. But one byte in such a page takes the memory of all of it, and
  // a full response is just above a round size.
  const size_t mostly_used = (capacity + kHugePageBytes / 2) / kHugePageBytes * kHugePageBytes;
  (void)::madvise(data_, mostly_used, MADV_HUGEPAGE);
}

AlignedBuffer::~AlignedBuffer() { std::free(data_); }

BufferPool::Buffer BufferPool::Take(size_t bytes) {
  auto too_small = kept_.end();
  for (auto buffer = kept_.begin(); buffer != kept_.end(); ++buffer) {
    if (buffer->use_count() > 1) continue;
    if ((*buffer)->capacity() >= bytes) return *buffer;
    too_small = buffer;
  }
  // The larger buffer can replace the smaller one, so only one is kept.
  if (too_small != kept_.end()) kept_.erase(too_small);
  Buffer fresh = std::make_shared<AlignedBuffer>(bytes);
  if (kept_.size() < kept_max_) kept_.push_back(fresh);
  return fresh;
}

}  // namespace slipstream
