// Encodes typed keys and values as bytes. The bytes sort as the values do, and each encoding shows where it ends. So
// joined parts sort part by part, a scan by the first parts finds only matching keys, and a list is its elements one
// after the other. To give a struct a codec, encode its fields in turn:
//   template <> struct StateCodec<Position> {
//     static void Encode(std::string& out, const Position& p) { AppendState(out, p.source, p.target); }
//     static Position Decode(ByteCursor& in) { return ReadState<Position, Offset, Offset>(in); }
//   };
#pragma once

#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

// Encode appends to `out`. Decode reads from the cursor, and makes it fail if the bytes are no encoding.
template <typename T>
struct StateCodec;

template <typename... Parts>
void AppendState(std::string& out, const Parts&... parts) {
  (StateCodec<Parts>::Encode(out, parts), ...);
}
// Decodes the parts in turn, as the fields of a T.
template <typename T, typename... Parts>
T ReadState(ByteCursor& in) {
  return T{StateCodec<Parts>::Decode(in)...};  // braces: from left to right
}

template <typename... Parts>
std::string EncodeState(const Parts&... parts) {
  std::string out;
  AppendState(out, parts...);
  return out;
}
// nullopt: the bytes are not exactly one encoding of these parts.
template <typename... Parts>
std::optional<std::tuple<Parts...>> DecodeState(absl::string_view bytes) {
  ByteCursor in(AsBytes(bytes));
  std::tuple<Parts...> parts = ReadState<std::tuple<Parts...>, Parts...>(in);
  if (in.failed() || in.remaining() != 0) return std::nullopt;
  return parts;
}

// Big-endian. The sign bit of signed ones is inverted, so that negative numbers sort first.
template <typename Int>
  requires std::is_same_v<Int, int32_t> || std::is_same_v<Int, int64_t> || std::is_same_v<Int, uint64_t>
struct StateCodec<Int> {
  using Bits = std::make_unsigned_t<Int>;
  static constexpr Bits kSign = std::is_signed_v<Int> ? Bits{1} << (sizeof(Int) * 8 - 1) : 0;

  static void Encode(std::string& out, Int value) {
    std::array<std::byte, sizeof(Int)> bytes;
    WriteBigEndian<Bits>(bytes, 0, static_cast<Bits>(value) ^ kSign);
    absl::StrAppend(&out, AsText(bytes));
  }
  static Int Decode(ByteCursor& in) {
    if constexpr (sizeof(Int) == 4) return static_cast<Int>(in.UInt32() ^ kSign);
    if constexpr (sizeof(Int) == 8) return static_cast<Int>(in.UInt64() ^ kSign);
  }
};

// May hold any bytes: 00 is encoded as 00 ff, and 00 01 is the end.
template <>
struct StateCodec<std::string> {
  static void Encode(std::string& out, absl::string_view value);
  static std::string Decode(ByteCursor& in);
};

// Kafka's numbers: structs of one integer.
template <typename T>
  requires requires(T number) { StateCodec<decltype(number.value)>::kSign; }
struct StateCodec<T> {
  using Int = decltype(T::value);
  static void Encode(std::string& out, T number) { StateCodec<Int>::Encode(out, number.value); }
  static T Decode(ByteCursor& in) { return T{StateCodec<Int>::Decode(in)}; }
};

template <>
struct StateCodec<TopicPartition> {
  static void Encode(std::string& out, const TopicPartition& tp) { AppendState(out, tp.topic, tp.partition); }
  static TopicPartition Decode(ByteCursor& in) { return ReadState<TopicPartition, std::string, int32_t>(in); }
};

}  // namespace slipstream
