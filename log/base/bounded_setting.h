// The name and the bounds of a setting that is a number. A config's Validate and the tables in settings/ share them.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include "log/base/in_range.h"

namespace slipstream {

// In the unit that the setting's name ends in.
struct SettingBounds {
  static constexpr int64_t kNone = std::numeric_limits<int64_t>::max();
  static constexpr int64_t kMinute = 60'000, kHour = 60 * kMinute, kDay = 24 * kHour;

  int64_t low = 0, high = kNone;
  std::optional<int64_t> special = std::nullopt;  // a value outside of them with its own meaning, such as -1

  bool Contains(int64_t value) const { return value >= low && value <= high; }
  // kInvalidArgument names the setting, its value and the bounds.
  absl::Status Check(absl::string_view name, int64_t value) const {
    if (Contains(value) || value == special) return absl::OkStatus();
    if (high != kNone) return CheckInRange(name, value, low, high);
    return absl::InvalidArgumentError(absl::StrCat(name, " is ", value, ", must be at least ", low));
  }
};

struct BoundedSetting {
  const char* name;
  SettingBounds bounds;

  absl::Status Check(int64_t value) const { return bounds.Check(name, value); }
};

}  // namespace slipstream
