// A part of <slipstream/replicas.h>: structured bindings name the fields that a struct had in the first release, so
// `auto [code, message] = replicas->Become(state)` compiles however many fields are added.
#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include "slipstream/replicas/states.h"

namespace slipstream {

template <class Struct>
struct BoundFields {};
template <>
struct BoundFields<ReplicasStates::Status> {
  using S = ReplicasStates::Status;
  static constexpr std::tuple kAll{&S::code, &S::message};
};
template <>
struct BoundFields<ReplicasStates::State> {
  using S = ReplicasStates::State;
  static constexpr std::tuple kAll{&S::partition, &S::topic_id,     &S::replicas,       &S::isr,
                                   &S::leader,    &S::leader_epoch, &S::partition_epoch};
};
template <>
struct BoundFields<ReplicasStates::IsrChange> {
  using S = ReplicasStates::IsrChange;
  static constexpr std::tuple kAll{&S::partition, &S::leader_epoch, &S::partition_epoch, &S::isr};
};
template <>
struct BoundFields<ReplicasStates::Stored> {
  using S = ReplicasStates::Stored;
  static constexpr std::tuple kAll{&S::partition, &S::topic_id,       &S::leader_epoch, &S::log_start,
                                   &S::log_end,   &S::high_watermark, &S::bytes,        &S::log_dir};
};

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
