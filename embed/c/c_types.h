// Between the types of the C++ headers and those of <slipstream/slipstream.h>. Those that read throw a Failure.
#pragma once

#include <chrono>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "embed/c/allocation.h"
#include "embed/c/call.h"

namespace slipstream::c {

// `first` may be NULL if `count` is 0.
template <class Element>
std::span<const Element> ReadArray(const Element* first, size_t count, const char* name) {
  return {count == 0 ? nullptr : &Need(first, name), count};
}
inline std::span<const std::byte> ReadBytes(const void* bytes, size_t length, const char* name) {
  return ReadArray(static_cast<const std::byte*>(bytes), length, name);
}
inline std::string_view ReadKey(const void* bytes, size_t length, const char* name) {
  return std::string_view(ReadArray(static_cast<const char*>(bytes), length, name));
}
Replicas::Partition ReadPartition(const slipstream_partition* partition);
Replicas::TopicId ReadTopicId(const uint8_t* topic_id);
std::chrono::milliseconds ReadDuration(int32_t milliseconds, const char* name);
std::chrono::milliseconds ReadTimeout(int32_t timeout_ms);  // 0: 30 seconds
std::vector<int32_t> ReadIds(const slipstream_ids& ids, const char* name);
Replicas::State ReadState(const slipstream_state& state);
void ReadRecord(const slipstream_record& record, Replicas::RecordRequest& into);  // copies no bytes

slipstream_partition ShowPartition(const std::string& topic, int32_t index);
slipstream_ids ShowIds(const std::vector<int32_t>& ids);  // throws if they are too many
slipstream_state ShowState(const Replicas::State& state);
slipstream_batches* ShowBatches(Follower::Records records);       // for slipstream_free
slipstream_text_list* ShowTexts(std::vector<std::string> texts);  // likewise
slipstream_bytes* ShowValue(std::optional<std::string> value);    // likewise; NULL for nullopt

}  // namespace slipstream::c
