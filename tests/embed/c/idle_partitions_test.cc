// Counts the allocations of a read of many partitions, on all threads. A sanitizer needs its own allocator.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <new>

#include "tests/embed/c/c_broker.h"

namespace {
std::atomic<size_t> allocations{0};
}  // namespace

void* operator new(size_t size) {
  ++allocations;
  if (void* const memory = std::malloc(size)) return memory;
  throw std::bad_alloc();
}
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, size_t) noexcept { std::free(memory); }
// Asio allocates coroutines with it.
extern "C" void* aligned_alloc(size_t alignment, size_t size) noexcept {
  ++allocations;
  return ::memalign(alignment, size);
}

namespace slipstream::c_test {
namespace {

// Returns the least of several calls, because the brokers also allocate for their other work.
size_t AllocationsOfReadAll(const Broker& broker, size_t partitions, uint32_t flags) {
  std::vector<slipstream_read_request> reads(partitions);
  for (size_t i = 0; i < partitions; ++i)
    reads[i] = {.size = sizeof reads[i], .flags = flags, .partition = {"orders", static_cast<int32_t>(i)}};
  const slipstream_read_limits limits = {.size = sizeof limits, .wait_ms = 1};

  size_t least = SIZE_MAX;
  for (int call = 0; call < 20; ++call) {
    const size_t before = allocations;
    MUST(slipstream_replicas_read_all(broker.handle, reads.data(), partitions, &limits, &error));
    for (size_t i = 0; i < partitions; ++i) MUST(broker.Next(SLIPSTREAM_EVENT_FETCHED)->code);
    least = std::min(least, allocations - before);
  }
  return least;
}

TEST(CIdlePartitions, CostAReadNoAllocation) {
  constexpr int32_t kFew = 2, kMany = 42;
  const Broker leader(1), follower(2);
  MUST(slipstream_replicas_set_broker(follower.handle, 1, leader.address, &error));
  std::vector<slipstream_state> states;
  for (int32_t i = 0; i < kMany; ++i) states.push_back(StateOf({2, {1, 2}}, {"orders", i}));
  for (const Broker* const broker : {&leader, &follower})
    MUST(slipstream_replicas_become(broker->handle, states.data(), states.size(), nullptr, &error));

  for (const Broker* const broker : {&leader, &follower}) {
    for (const uint32_t flags : {0U, SLIPSTREAM_READ_UNCOMMITTED, uint32_t{SLIPSTREAM_AS_REGION}}) {
      const size_t of_few = AllocationsOfReadAll(*broker, kFew, flags);
      EXPECT_GT(of_few, 0U);
      EXPECT_LT(AllocationsOfReadAll(*broker, kMany, flags), of_few + (kMany - kFew) / 4)
          << "flags " << flags << (broker == &leader ? " on the leader" : " on the follower");
    }
  }
}

}  // namespace
}  // namespace slipstream::c_test
#endif
