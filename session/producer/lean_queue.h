// A queue for state that each partition has. It allocates nothing while it is empty; a std::deque takes over 500 bytes.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace slipstream {

// Each change invalidates references to its items.
template <typename T>
class LeanQueue {
 public:
  LeanQueue() = default;
  LeanQueue(LeanQueue&& other) noexcept : items_(std::move(other.items_)), first_(std::exchange(other.first_, 0)) {}
  LeanQueue& operator=(LeanQueue&& other) noexcept {
    items_ = std::exchange(other.items_, {});
    first_ = std::exchange(other.first_, 0);
    return *this;
  }

  bool empty() const { return items_.empty(); }
  size_t size() const { return items_.size() - first_; }
  size_t capacity() const { return items_.capacity(); }
  T& operator[](size_t index) { return items_[first_ + index]; }
  T& front() { return items_[first_]; }
  T& back() { return items_.back(); }
  T* begin() { return items_.data() + first_; }
  T* end() { return items_.data() + items_.size(); }

  void push_back(T item) { items_.push_back(std::move(item)); }
  void pop_front() {
    [[maybe_unused]] const T released = std::move(items_[first_++]);
    if (first_ == items_.size()) return clear();
    if (first_ < size()) return;  // so an item moves once on average
    items_.erase(items_.begin(), items_.begin() + static_cast<ptrdiff_t>(std::exchange(first_, 0)));
  }
  void clear() { *this = LeanQueue(); }

 private:
  std::vector<T> items_;
  size_t first_ = 0;  // the items before it were taken
};

}  // namespace slipstream
