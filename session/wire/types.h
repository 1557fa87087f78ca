// The field types of the protocol that C++ lacks, and the kinds of types that the visitors distinguish.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/uuid.h"

namespace slipstream {

// The records field: raw record batches, which are never copied. A decoded one points into the frame; encoding leaves a
// Splice where the bytes belong, so that a sender writes them from memory or sends them from a file.
struct Records {
  ByteSpan bytes;  // must outlive this: they belong to the caller, or to the decoded frame
  bool null = false;
  uint64_t external_bytes = 0;  // if `bytes` is empty: how many the sender splices in, for example from a file

  uint64_t size() const { return bytes.empty() ? external_bytes : bytes.size(); }
  friend bool operator==(const Records& a, const Records& b) {
    return a.null == b.null && a.external_bytes == b.external_bytes && std::ranges::equal(a.bytes, b.bytes);
  }
};

namespace wire_internal {

template <class T>
inline constexpr bool kIsOptional = false;
template <class T>
inline constexpr bool kIsOptional<std::optional<T>> = true;

template <class T>
inline constexpr bool kIsVector = false;
template <class T>
inline constexpr bool kIsVector<std::vector<T>> = true;

// Offset, LeaderEpoch, BrokerId, Timestamp: a number with a meaning.
template <class T>
concept NamedNumber = requires { T::value; } && std::integral<decltype(T::value)> && sizeof(T) == sizeof(T::value);

// Everything that is one big-endian integer on the wire.
template <class T>
concept Number = std::integral<T> || std::is_enum_v<T> || NamedNumber<T>;

template <Number T>
constexpr auto ToWire(const T& number) {
  if constexpr (std::same_as<T, bool>) {
    return static_cast<int8_t>(number);
  } else if constexpr (std::is_enum_v<T>) {
    return static_cast<std::underlying_type_t<T>>(number);
  } else if constexpr (NamedNumber<T>) {
    return number.value;
  } else {
    return number;
  }
}

template <Number T>
using WireInteger = decltype(ToWire(std::declval<T>()));

template <Number T>
constexpr T FromWire(WireInteger<T> value) {
  if constexpr (std::same_as<T, bool>) {
    return value != 0;
  } else if constexpr (NamedNumber<T>) {
    return T{value};
  } else {
    return static_cast<T>(value);
  }
}

}  // namespace wire_internal
}  // namespace slipstream
