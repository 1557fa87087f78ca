#include "embed/c/c_types.h"

#include <absl/strings/str_cat.h>

#include <memory>

namespace slipstream::c {

Replicas::Partition ReadPartition(const slipstream_partition* partition) {
  const size_t length = strnlen(Need(partition, "partition").topic, sizeof partition->topic);
  if (length == sizeof partition->topic) RefuseArgument("partition: topic does not end with NUL");
  return {std::string(partition->topic, length), partition->index};
}

Replicas::TopicId ReadTopicId(const uint8_t* topic_id) {
  Replicas::TopicId read{};
  std::copy_n(&Need(topic_id, "topic_id"), read.size(), read.begin());
  return read;
}

std::chrono::milliseconds ReadDuration(int32_t milliseconds, const char* name) {
  if (milliseconds < 0) RefuseArgument(absl::StrCat(name, " is ", milliseconds, ", but must be 0 or more"));
  return std::chrono::milliseconds(milliseconds);
}

std::chrono::milliseconds ReadTimeout(int32_t timeout_ms) {
  return ReadDuration(timeout_ms == 0 ? 30'000 : timeout_ms, "timeout_ms");
}

std::vector<int32_t> ReadIds(const slipstream_ids& ids, const char* name) {
  if (ids.count > SLIPSTREAM_REPLICAS_MAX)
    RefuseArgument(absl::StrCat(name, ": count is ", ids.count, ", but ", SLIPSTREAM_REPLICAS_MAX, " is the most"));
  return {ids.ids, ids.ids + ids.count};
}

Replicas::State ReadState(const slipstream_state& state) {
  return {.partition = ReadPartition(&state.partition),
          .topic_id = std::to_array(state.topic_id),
          .replicas = ReadIds(state.replicas, "replicas"),
          .isr = ReadIds(state.isr, "isr"),
          .leader = state.leader,
          .leader_epoch = state.leader_epoch,
          .partition_epoch = state.partition_epoch,
          .min_isr = state.min_isr == 0 ? 1 : state.min_isr,
          .eligible = ReadIds(state.eligible, "eligible"),
          .last_eligible = ReadIds(state.last_eligible, "last_eligible"),
          .earlier_replicas = state.earlier_replicas};
}

void ReadRecord(const slipstream_record& record, Replicas::RecordRequest& into) {
  const auto view = [](const slipstream_bytes& bytes, const char* name) -> std::optional<std::string_view> {
    if (bytes.data == nullptr && bytes.length == 0) return std::nullopt;
    return std::string_view(&Need(static_cast<const char*>(bytes.data), name), bytes.length);
  };
  into.key = view(record.key, "key.data");
  into.value = view(record.value, "value.data");
  into.timestamp = record.timestamp > 0 ? record.timestamp : -1;
  for (const slipstream_header& header : ReadArray(record.headers, record.header_count, "headers")) {
    const char& key = Need(static_cast<const char*>(header.key.data), "headers: key.data");
    into.headers.push_back({{&key, header.key.length}, view(header.value, "headers: value.data")});
  }
}

slipstream_partition ShowPartition(const std::string& topic, int32_t index) {
  slipstream_partition shown{.index = index};
  topic.copy(shown.topic, sizeof shown.topic - 1);
  return shown;
}

slipstream_ids ShowIds(const std::vector<int32_t>& ids) {
  if (ids.size() > SLIPSTREAM_REPLICAS_MAX)
    RefuseArgument(absl::StrCat("the partition would have ", ids.size(), " replicas, but ", SLIPSTREAM_REPLICAS_MAX,
                                " is the most"));
  slipstream_ids shown{.count = static_cast<uint32_t>(ids.size())};
  std::ranges::copy(ids, shown.ids);
  return shown;
}

slipstream_state ShowState(const Replicas::State& state) {
  slipstream_state shown{.size = sizeof shown,
                         .partition = ShowPartition(state.partition.topic, state.partition.index),
                         .leader = state.leader,
                         .leader_epoch = state.leader_epoch,
                         .partition_epoch = state.partition_epoch,
                         .replicas = ShowIds(state.replicas),
                         .isr = ShowIds(state.isr),
                         .min_isr = state.min_isr,
                         .eligible = ShowIds(state.eligible),
                         .last_eligible = ShowIds(state.last_eligible),
                         .earlier_replicas = state.earlier_replicas};
  std::ranges::copy(state.topic_id, shown.topic_id);
  return shown;
}

slipstream_batches* ShowBatches(Follower::Records records) {
  struct Batches final : Allocated<slipstream_batches> {
    std::vector<std::byte> bytes;
    std::vector<slipstream_aborted_range> aborted;
  };
  auto owner = std::make_unique<Batches>();
  owner->bytes = std::move(records.batches);
  for (const Follower::AbortedRange& range : records.aborted)
    owner->aborted.push_back({range.producer_id, range.first_offset});
  *owner->shown() = {.size = sizeof(slipstream_batches),
                     .aborted_count = static_cast<uint32_t>(owner->aborted.size()),
                     .bytes = reinterpret_cast<const uint8_t*>(owner->bytes.data()),
                     .length = owner->bytes.size(),
                     .next_offset = records.next_offset,
                     .offset = records.offset,
                     .aborted = owner->aborted.data()};
  return owner.release()->shown();
}

slipstream_bytes* ShowValue(std::optional<std::string> value) {
  struct Value final : Allocated<slipstream_bytes> {
    std::string bytes;
  };
  if (!value) return nullptr;
  auto owner = std::make_unique<Value>();
  owner->bytes = *std::move(value);
  *owner->shown() = {owner->bytes.data(), owner->bytes.size()};
  return owner.release()->shown();
}

slipstream_text_list* ShowTexts(std::vector<std::string> texts) {
  struct Texts final : Allocated<slipstream_text_list> {
    std::vector<std::string> texts;
    std::vector<const char*> pointers;
  };
  auto owner = std::make_unique<Texts>();
  owner->texts = std::move(texts);
  for (const std::string& text : owner->texts) owner->pointers.push_back(text.c_str());
  *owner->shown() = {owner->pointers.size(), owner->pointers.data()};
  return owner.release()->shown();
}

}  // namespace slipstream::c
