// The bounds of the numbers in QuotaWindows. Each quota has its own names for them.
#pragma once

#include "log/base/bounded_setting.h"

namespace slipstream::bounded {

inline constexpr SettingBounds kQuotaWindowNum{1, 1000}, kQuotaWindowSizeSeconds{1, 3600};

}  // namespace slipstream::bounded
