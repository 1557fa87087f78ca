// Codecs for bool, topic ids, containers and structs, for log/state/typed_state.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "log/base/uuid.h"
#include "log/state/state_codec.h"

namespace slipstream {

template <>
struct StateCodec<bool> {
  static void Encode(std::string& out, bool value) { out += static_cast<char>(value); }
  static bool Decode(ByteCursor& in) {
    const int8_t value = in.Int8();
    if (value != 0 && value != 1) in.Fail();
    return value == 1;
  }
};

// Of containers: true before each element, false after the last one.
template <typename T>
struct StateCodec<std::optional<T>> {
  static void Encode(std::string& out, const std::optional<T>& value) {
    AppendState(out, value.has_value());
    if (value) AppendState(out, *value);
  }
  static std::optional<T> Decode(ByteCursor& in) {
    return StateCodec<bool>::Decode(in) ? std::optional(StateCodec<T>::Decode(in)) : std::nullopt;
  }
};
template <typename T>
struct StateCodec<std::vector<T>> {
  static void Encode(std::string& out, const std::vector<T>& values) {
    for (const T& value : values) AppendState(out, true, value);
    AppendState(out, false);
  }
  static std::vector<T> Decode(ByteCursor& in) {
    std::vector<T> values;
    while (StateCodec<bool>::Decode(in) && !in.failed()) values.push_back(StateCodec<T>::Decode(in));
    return values;
  }
};
template <typename K, typename V, typename Less>
struct StateCodec<std::map<K, V, Less>> {
  static void Encode(std::string& out, const std::map<K, V, Less>& values) {
    for (const auto& [key, value] : values) AppendState(out, true, key, value);
    AppendState(out, false);
  }
  static std::map<K, V, Less> Decode(ByteCursor& in) {
    std::map<K, V, Less> values;
    while (StateCodec<bool>::Decode(in) && !in.failed()) {
      K key = StateCodec<K>::Decode(in);
      values[std::move(key)] = StateCodec<V>::Decode(in);
    }
    return values;
  }
};

// The base for the codec of a struct: its `kFields`, which are pointers to members, in this order.
template <typename T, auto... kFields>
struct FieldsCodec {
  static void Encode(std::string& out, const T& value) { AppendState(out, value.*kFields...); }
  static T Decode(ByteCursor& in) {
    T value;
    ((value.*kFields = StateCodec<std::remove_reference_t<decltype(value.*kFields)>>::Decode(in)), ...);
    return value;
  }
};

template <>
struct StateCodec<Uuid> : FieldsCodec<Uuid, &Uuid::high, &Uuid::low> {};

}  // namespace slipstream
