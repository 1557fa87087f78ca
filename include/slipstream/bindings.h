// Lets structured bindings name the fields that a struct had in the first release, so
// `auto [code, message] = replicas->Become(state)` compiles however many fields are added.
#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

namespace slipstream {

template <class Struct>
struct BoundFields {};

template <class Struct>
concept HasBoundFields = requires { BoundFields<Struct>::kAll; };

template <size_t kIndex, class Struct>
  requires HasBoundFields<std::remove_cvref_t<Struct>>
constexpr auto&& get(Struct&& value) {  // NOLINT(readability-identifier-naming): the language looks for this name
  return std::forward<Struct>(value).*std::get<kIndex>(BoundFields<std::remove_cvref_t<Struct>>::kAll);
}

}  // namespace slipstream

template <slipstream::HasBoundFields Struct>
struct std::tuple_size<Struct> : std::tuple_size<decltype(slipstream::BoundFields<Struct>::kAll)> {};
template <size_t kIndex, slipstream::HasBoundFields Struct>
struct std::tuple_element<kIndex, Struct>
    : std::remove_reference<decltype(slipstream::get<kIndex>(declval<Struct>()))> {};
