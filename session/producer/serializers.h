// Turns numbers and other types into the bytes of a key or value, as Java's serializers of the same names do. Each
// Deserializer of a Java consumer reads them.
#pragma once

#include <absl/strings/str_cat.h>

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "log/base/bytes.h"
#include "log/base/uuid.h"
#include "session/producer/producer_record.h"

namespace slipstream {

// Specialise it for your own types:
//   template <> struct slipstream::Serializer<Order> { static std::string Serialize(const Order& order) { ... } };
template <class T>
struct Serializer;

namespace serializers_internal {
template <class T>
std::string BigEndian(T value) {
  std::string bytes(sizeof(T), '\0');
  WriteBigEndian(std::as_writable_bytes(std::span(bytes)), 0, value);
  return bytes;
}
}  // namespace serializers_internal

template <>
struct Serializer<std::string> {
  static std::string Serialize(std::string text) { return text; }
};
template <>
struct Serializer<int16_t> {
  static std::string Serialize(int16_t value) { return serializers_internal::BigEndian(value); }
};
template <>
struct Serializer<int32_t> {
  static std::string Serialize(int32_t value) { return serializers_internal::BigEndian(value); }
};
template <>
struct Serializer<int64_t> {
  static std::string Serialize(int64_t value) { return serializers_internal::BigEndian(value); }
};
template <>
struct Serializer<float> {
  static std::string Serialize(float value) { return serializers_internal::BigEndian(std::bit_cast<uint32_t>(value)); }
};
template <>
struct Serializer<double> {
  static std::string Serialize(double value) { return serializers_internal::BigEndian(std::bit_cast<uint64_t>(value)); }
};
template <>
struct Serializer<bool> {
  static std::string Serialize(bool value) { return std::string(1, value ? '\1' : '\0'); }
};
template <>
struct Serializer<Uuid> {  // as text, such as "01020304-0506-0708-090a-0b0c0d0e0f10"
  static std::string Serialize(const Uuid& id) {
    return absl::StrCat(absl::Hex(id.high >> 32, absl::kZeroPad8), "-",
                        absl::Hex(id.high >> 16 & 0xffff, absl::kZeroPad4), "-",
                        absl::Hex(id.high & 0xffff, absl::kZeroPad4), "-", absl::Hex(id.low >> 48, absl::kZeroPad4),
                        "-", absl::Hex(id.low & 0xffff'ffff'ffff, absl::kZeroPad12));
  }
};
template <>
struct Serializer<std::nullptr_t> {
  static std::nullopt_t Serialize(std::nullptr_t) { return std::nullopt; }
};

// MakeRecord<std::string, int64_t>("orders", "customer-7", 12) has that key and value; nullptr is null.
template <class Key, class Value>
ProducerRecord MakeRecord(std::string topic, const Key& key, const Value& value) {
  return {
      .topic = std::move(topic), .key = Serializer<Key>::Serialize(key), .value = Serializer<Value>::Serialize(value)};
}

}  // namespace slipstream
