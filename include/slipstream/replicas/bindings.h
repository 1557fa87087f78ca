// A part of <slipstream/replicas.h>: the fields that structured bindings name.
#pragma once

#include "slipstream/bindings.h"
#include "slipstream/replicas/options.h"
#include "slipstream/replicas/states.h"

namespace slipstream {

template <>
struct BoundFields<ReplicasStates::Status> {
  using S = ReplicasStates::Status;
  static constexpr std::tuple kAll{&S::code, &S::message};
};
template <>
struct BoundFields<ReplicasOptions::Event> {
  using S = ReplicasOptions::Event;
  static constexpr std::tuple kAll{&S::severity, &S::text, &S::partitions, &S::offsets};
};
template <>
struct BoundFields<ReplicasRequests::Record> {
  using S = ReplicasRequests::Record;
  static constexpr std::tuple kAll{&S::key, &S::value, &S::timestamp};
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

}  // namespace slipstream
