// A range of IP addresses, as the host of an ACL names it: "10.0.0.0/8" or "2001:db8::/32". Pure.
#pragma once

#include <absl/strings/string_view.h>

#include <array>
#include <cstdint>
#include <optional>

namespace slipstream {

class AddressRange {
 public:
  static std::optional<AddressRange> Parse(absl::string_view text);  // nullopt: it is no range
  // An IPv4 address is in no IPv6 range, and the other way round.
  bool Contains(absl::string_view address) const;

 private:
  struct Address {
    std::array<uint8_t, 16> bytes{};
    uint32_t bits = 0;  // 32 or 128
  };
  AddressRange(const Address& first, uint32_t prefix_bits) : first_(first), prefix_bits_(prefix_bits) {}
  static std::optional<Address> ParseAddress(absl::string_view text);

  Address first_;
  uint32_t prefix_bits_;
};

}  // namespace slipstream
