// How small values look in the JSON of a backup. The functions throw for a value of another form.
#pragma once

#include <nlohmann/json.hpp>

#include <map>
#include <optional>
#include <stdexcept>
#include <string>

#include "broker/description/source_description.h"

namespace slipstream {

template <class T>
T ValueOrThrow(absl::StatusOr<T> parsed) {
  if (!parsed.ok()) throw std::invalid_argument(std::string(parsed.status().message()));
  return *std::move(parsed);
}

inline void to_json(nlohmann::json& json, Offset offset) { json = offset.value; }
inline void from_json(const nlohmann::json& json, Offset& offset) { json.get_to(offset.value); }
inline void to_json(nlohmann::json& json, Timestamp time) { json = time.value; }
inline void from_json(const nlohmann::json& json, Timestamp& time) { json.get_to(time.value); }
inline void to_json(nlohmann::json& json, LeaderEpoch epoch) { json = epoch.value; }
inline void from_json(const nlohmann::json& json, LeaderEpoch& epoch) { json.get_to(epoch.value); }
inline void to_json(nlohmann::json& json, const Uuid& id) { json = id.ToString(); }
inline void from_json(const nlohmann::json& json, Uuid& id) { id = ValueOrThrow(Uuid::Parse(json.get<std::string>())); }
inline void to_json(nlohmann::json& json, const TopicPartition& partition) { json = partition.ToString(); }
inline void from_json(const nlohmann::json& json, TopicPartition& partition) {
  partition = ValueOrThrow(ParsePartitionDirectoryName(json.get<std::string>()));
}

// Returns the text. Bytes that are not UTF-8 become U+FFFD, as they do in Kafka's brokers.
inline std::string JsonText(const nlohmann::json& json, int indent = -1) {
  return json.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace slipstream

namespace nlohmann {

// An object with names such as "orders-3".
template <class T>
struct adl_serializer<std::map<slipstream::TopicPartition, T>> {
  static void to_json(json& object, const std::map<slipstream::TopicPartition, T>& values) {
    object = json::object();
    for (const auto& [partition, value] : values) object[partition.ToString()] = value;
  }
  static void from_json(const json& object, std::map<slipstream::TopicPartition, T>& values) {
    for (const auto& [name, value] : object.get_ref<const json::object_t&>())
      value.get_to(values[slipstream::ValueOrThrow(slipstream::ParsePartitionDirectoryName(name))]);
  }
};

// Writes nullopt as null. Derive the serializer of an optional from this: newer releases of the library have their own
// for all optionals, and older ones have none.
template <class T>
struct null_or_value {
  static void to_json(json& out, const std::optional<T>& value) { out = value ? json(*value) : json(); }
  static void from_json(const json& in, std::optional<T>& value) {
    value = in.is_null() ? std::nullopt : std::optional<T>(in.get<T>());
  }
};
template <>
struct adl_serializer<std::optional<slipstream::TopicSettings>> : null_or_value<slipstream::TopicSettings> {};

}  // namespace nlohmann

namespace slipstream {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(TopicAcl, principal, host, operation, permission)
inline void to_json(nlohmann::json& json, const DescribedTopic& topic) {
  json = {{"id", topic.id}, {"partitions", topic.partitions}, {"settings", topic.settings}};
  if (topic.replicas > 0) json["replicas"] = topic.replicas;
  if (topic.acls) json["acls"] = *topic.acls;
}
inline void from_json(const nlohmann::json& json, DescribedTopic& topic) {
  json.at("id").get_to(topic.id);
  json.at("partitions").get_to(topic.partitions);
  json.at("settings").get_to(topic.settings);
  topic.replicas = json.value("replicas", int16_t{-1});
  if (json.contains("acls")) topic.acls = json.at("acls").get<std::vector<TopicAcl>>();
}
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(GroupPosition, offset, metadata)

}  // namespace slipstream
