// A function with a stack of its own, which can pause in the middle of a call. It runs on the thread that resumes it.
#pragma once

#include <absl/functional/function_ref.h>
#include <ucontext.h>

#include <cstddef>
#include <exception>

namespace slipstream {

class Fiber {
 public:
  // `body` outlives the fiber, and begins with the first Resume. Throws std::bad_alloc if there is no room for a stack.
  explicit Fiber(absl::FunctionRef<void()> body);
  ~Fiber();  // the variables of a paused body are not destroyed
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Runs the body until it pauses (true) or ends (false). Throws what the body throws.
  bool Resume();
  // Returns to the caller of Resume. REQUIRES: called by the body, outside of a catch block.
  void Pause();

 private:
  static void Enter();
  void OnEntered();
  void Leave();

  const absl::FunctionRef<void()> body_;
  std::byte* const stack_;
  ucontext_t own_{}, resumer_{};
  std::exception_ptr thrown_;
  bool has_ended_ = false;
  // Sanitizers must be told about each change of the stack.
  struct {
    void* own = nullptr;
    void* resumer = nullptr;
    const void* resumer_stack = nullptr;
    size_t resumer_stack_bytes = 0;
  } sanitizer_ [[maybe_unused]];
};

}  // namespace slipstream
