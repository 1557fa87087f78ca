// How a job reports trouble that it survives. The program prints each line on stderr.
#pragma once

#include <absl/strings/string_view.h>

#include <functional>

namespace slipstream {

using WarningSink = std::function<void(absl::string_view line)>;  // any thread may call it

}  // namespace slipstream
