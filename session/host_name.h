// The name of this machine.
#pragma once

#include <unistd.h>

#include <array>
#include <optional>
#include <string>

namespace slipstream {

inline std::optional<std::string> OwnHostName() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return std::nullopt;
  return name.data();
}

}  // namespace slipstream
