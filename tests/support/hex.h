// Golden bytes written down as hex digits; spaces are for the reader.
#pragma once

#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>

#include <string>
#include <vector>

#include "log/base/bytes.h"

namespace slipstream {

inline std::vector<std::byte> FromHex(absl::string_view digits) {
  const std::string hex = absl::StrReplaceAll(digits, {{" ", ""}});
  std::vector<std::byte> bytes(hex.size() / 2);
  for (size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<std::byte>(std::stoi(hex.substr(2 * i, 2), nullptr, 16));
  return bytes;
}

inline std::string ToHex(ByteSpan bytes) { return absl::BytesToHexString(AsText(bytes)); }

}  // namespace slipstream
