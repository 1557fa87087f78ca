#include "log/io/fiber.h"

#include <absl/base/config.h>
#include <sys/mman.h>

#include <array>
#include <new>
#include <utility>

#include "log/base/check.h"

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
#include <sanitizer/common_interface_defs.h>
#endif
#ifdef ABSL_HAVE_THREAD_SANITIZER
#include <sanitizer/tsan_interface.h>
#endif

namespace slipstream {
namespace {

constexpr size_t kFiberStackBytes = 512 << 10;  // only the pages that are used take memory
constexpr size_t kFiberGuardBytes = 64 << 10;   // below the stack: an overflow ends the process

// Keeps a few stacks of a thread, since mapping one costs more than most fibers do.
class FiberStacks {
 public:
  ~FiberStacks() {
    while (count_ > 0) Unmap(free_[--count_]);
  }

  std::byte* Take() {
    if (count_ > 0) return free_[--count_];

    void* const mapped =
        ::mmap(nullptr, kFiberGuardBytes + kFiberStackBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (mapped == MAP_FAILED) throw std::bad_alloc();
    std::byte* const stack = static_cast<std::byte*>(mapped) + kFiberGuardBytes;
    if (::mprotect(stack, kFiberStackBytes, PROT_READ | PROT_WRITE) == 0) return stack;
    Unmap(stack);
    throw std::bad_alloc();
  }

  void Return(std::byte* stack) {
    if (count_ == free_.size()) return Unmap(stack);
    free_[count_++] = stack;
  }

 private:
  static void Unmap(std::byte* stack) { ::munmap(stack - kFiberGuardBytes, kFiberGuardBytes + kFiberStackBytes); }

  std::array<std::byte*, 16> free_{};
  size_t count_ = 0;
};

thread_local FiberStacks fiber_stacks;
thread_local Fiber* resumed_fiber = nullptr;  // makecontext cannot pass a pointer

}  // namespace

Fiber::Fiber(absl::FunctionRef<void()> body) : body_(body), stack_(fiber_stacks.Take()) {
  SLIP_CHECK(::getcontext(&own_) == 0);
  own_.uc_stack.ss_sp = stack_;
  own_.uc_stack.ss_size = kFiberStackBytes;
  ::makecontext(&own_, Enter, 0);
#ifdef ABSL_HAVE_THREAD_SANITIZER
  sanitizer_.own = __tsan_create_fiber(0);
#endif
}

Fiber::~Fiber() {
#ifdef ABSL_HAVE_THREAD_SANITIZER
  __tsan_destroy_fiber(sanitizer_.own);
#endif
  fiber_stacks.Return(stack_);
}

bool Fiber::Resume() {
  SLIP_CHECK(!has_ended_);
  resumed_fiber = this;
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  __sanitizer_start_switch_fiber(&sanitizer_.resumer, stack_, kFiberStackBytes);
#endif
#ifdef ABSL_HAVE_THREAD_SANITIZER
  sanitizer_.resumer = __tsan_get_current_fiber();
  __tsan_switch_to_fiber(sanitizer_.own, 0);
#endif
  ::swapcontext(&resumer_, &own_);
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  __sanitizer_finish_switch_fiber(sanitizer_.resumer, nullptr, nullptr);
#endif

  if (thrown_) std::rethrow_exception(std::exchange(thrown_, nullptr));
  return !has_ended_;
}

void Fiber::Pause() {
  Leave();
  OnEntered();
}

void Fiber::Enter() {
  Fiber& fiber = *resumed_fiber;
  fiber.OnEntered();
  try {
    fiber.body_();
  } catch (...) {
    fiber.thrown_ = std::current_exception();
  }
  fiber.has_ended_ = true;
  fiber.Leave();
}

void Fiber::OnEntered() {
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  __sanitizer_finish_switch_fiber(sanitizer_.own, &sanitizer_.resumer_stack, &sanitizer_.resumer_stack_bytes);
#endif
}

void Fiber::Leave() {
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  __sanitizer_start_switch_fiber(has_ended_ ? nullptr : &sanitizer_.own, sanitizer_.resumer_stack,
                                 sanitizer_.resumer_stack_bytes);
#endif
#ifdef ABSL_HAVE_THREAD_SANITIZER
  __tsan_switch_to_fiber(sanitizer_.resumer, 0);
#endif
  ::swapcontext(&own_, &resumer_);
}

}  // namespace slipstream
