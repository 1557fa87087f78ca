#include "tools/kraft/acls/address_range.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <arpa/inet.h>

#include <algorithm>

namespace slipstream {

std::optional<AddressRange::Address> AddressRange::ParseAddress(absl::string_view text) {
  Address address;
  if (absl::StrContains(text, ':')) {
    text = absl::StripSuffix(absl::StripPrefix(text, "["), "]");
    text = text.substr(0, text.find('%'));  // without the zone
    std::array<char, INET6_ADDRSTRLEN> terminated{};
    if (text.size() >= terminated.size()) return std::nullopt;
    std::ranges::copy(text, terminated.begin());
    address.bits = 128;
    return inet_pton(AF_INET6, terminated.data(), address.bytes.data()) == 1 ? std::optional(address) : std::nullopt;
  }
  // Kafka accepts leading zeros, which inet_pton refuses.
  for (const absl::string_view part : absl::StrSplit(text, '.')) {
    uint32_t number = 0;
    if (address.bits == 32 || !absl::SimpleAtoi(part, &number) || number > 255) return std::nullopt;
    address.bytes[address.bits / 8] = static_cast<uint8_t>(number);
    address.bits += 8;
  }
  return address.bits == 32 ? std::optional(address) : std::nullopt;
}

std::optional<AddressRange> AddressRange::Parse(absl::string_view text) {
  const size_t slash = text.find('/');
  if (slash == absl::string_view::npos) return std::nullopt;
  const std::optional<Address> first = ParseAddress(text.substr(0, slash));
  uint32_t prefix_bits = 0;
  if (!first || !absl::SimpleAtoi(text.substr(slash + 1), &prefix_bits) || prefix_bits > first->bits)
    return std::nullopt;
  return AddressRange(*first, prefix_bits);
}

bool AddressRange::Contains(absl::string_view address) const {
  const std::optional<Address> other = ParseAddress(address);
  if (!other || other->bits != first_.bits) return false;
  for (uint32_t bit = 0; bit < prefix_bits_; bit += 8) {
    const uint32_t ignored = 8 - std::min(8u, prefix_bits_ - bit);
    if ((first_.bytes[bit / 8] ^ other->bytes[bit / 8]) >> ignored != 0) return false;
  }
  return true;
}

}  // namespace slipstream
