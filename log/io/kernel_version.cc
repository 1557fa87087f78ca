#include "log/io/kernel_version.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <sys/utsname.h>

#include <vector>

namespace slipstream {

std::string KernelRelease() {
  utsname names{};
  (void)::uname(&names);  // fails only for a bad address
  return names.release;
}

bool IsKernelOlder(absl::string_view release, std::pair<int, int> version) {
  const std::vector<absl::string_view> numbers = absl::StrSplit(release, absl::ByAnyChar(".-"));
  std::pair<int, int> found;
  return numbers.size() >= 2 && absl::SimpleAtoi(numbers[0], &found.first) &&
         absl::SimpleAtoi(numbers[1], &found.second) && found < version;
}

}  // namespace slipstream
