// Changes to any states of one backend that are applied together. Plain data.
#pragma once

#include <absl/strings/string_view.h>

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "log/base/offset.h"

namespace slipstream {

// Identifies an open state. -1: none.
struct StateId {
  int32_t value = -1;
  auto operator<=>(const StateId&) const = default;
};

inline constexpr Timestamp kNeverExpires{0};

struct StateValue {
  std::string bytes;
  Timestamp expires_at = kNeverExpires;  // from this time on the entry does not exist
  bool operator==(const StateValue&) const = default;
};

inline bool HasExpired(Timestamp expires_at, Timestamp now) { return expires_at != kNeverExpires && now >= expires_at; }

class StateBatch {
 public:
  struct Key {
    StateId state;
    std::string key;
    auto operator<=>(const Key&) const = default;
  };
  enum class Operation {
    kPut,     // replaces the value
    kAppend,  // appends `value` to the bytes, and replaces the expiry of the whole entry
    kDelete,
  };
  struct Change {
    Operation operation = Operation::kDelete;
    StateValue value;
  };

  void Put(StateId state, std::string key, StateValue value);
  void Append(StateId state, std::string key, StateValue value);
  void Delete(StateId state, std::string key);

  // Returns the outcome of all calls: one change per key, in order of state and key. So a backend never has to apply an
  // Append after another change of the same batch.
  const std::map<Key, Change>& changes() const { return changes_; }

 private:
  std::map<Key, Change> changes_;
};

}  // namespace slipstream
