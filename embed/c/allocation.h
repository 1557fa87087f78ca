// What the C interface gives away: a C struct, with the C++ objects that it points into.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

namespace slipstream::c {

class Allocation {
 public:
  Allocation() = default;
  virtual ~Allocation() = default;
  Allocation(const Allocation&) = delete;
  Allocation& operator=(const Allocation&) = delete;

  // Returns the owner of what Allocated::shown returned.
  static Allocation* Of(void* shown) { return *(static_cast<Allocation**>(shown) - 1); }
};

template <class Struct>
class Allocated : public Allocation {
 public:
  Allocated() {
    if constexpr (requires { shown_.value.size; }) shown_.value.size = sizeof(Struct);
  }
  Struct* shown() { return &shown_.value; }

 private:
  struct Shown {
    Allocation* owner;
    Struct value;
  };
  static_assert(offsetof(Shown, value) == sizeof(void*));
  Shown shown_{this, {}};
};

// `List` has `count` and `items`. `Item`: has the C struct as `shown`, and whatever that points to.
template <class List, class Item>
class AllocatedList final : public Allocated<List> {
 public:
  Item& Add() {
    Item& item = items_.emplace_back();
    pointers_.push_back(&item.shown);
    *this->shown() = {pointers_.size(), pointers_.data()};
    return item;
  }

 private:
  std::deque<Item> items_;
  std::vector<const decltype(Item::shown)*> pointers_;
};

template <class Struct>
struct PlainItem {
  Struct shown;
};

}  // namespace slipstream::c
