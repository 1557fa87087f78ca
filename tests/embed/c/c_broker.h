// A broker on the C interface, and record batches for it.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <slipstream/slipstream.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace slipstream::c_test {

inline constexpr int32_t kPatienceMs = 120'000;
inline constexpr slipstream_partition kOrders = {"orders", 0};

struct Free {
  void operator()(void* allocated) const { slipstream_free(allocated); }
};
template <class Struct>
using Owned = std::unique_ptr<Struct, Free>;
using Bytes = std::vector<uint8_t>;

// The last argument of any call.
inline thread_local slipstream_error error;
#define MUST(call) \
  if ((call) != SLIPSTREAM_OK) throw std::runtime_error(std::string(#call ": ") + error.message)
#define EXPECT_ERROR(call, expected, part)                  \
  do {                                                      \
    EXPECT_EQ(call, expected) << error.message;             \
    EXPECT_EQ(error.code, expected);                        \
    EXPECT_NE(error.kafka_error, 0);                        \
    EXPECT_THAT(error.message, ::testing::HasSubstr(part)); \
  } while (false)

template <class Condition>
void WaitUntil(const Condition& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPatienceMs);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) throw std::runtime_error("a condition stays false");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

class Directory {
 public:
  Directory() : path_(std::filesystem::temp_directory_path() / "slipstream-c-XXXXXX") {
    if (::mkdtemp(path_.data()) == nullptr) throw std::runtime_error("mkdtemp");
  }
  ~Directory() { std::filesystem::remove_all(path_); }
  const char* path() const { return path_.c_str(); }

 private:
  std::string path_;
};

// `producer`: nullptr for none.
inline Bytes BatchOf(const std::vector<std::string>& values, const slipstream_batch_producer* producer = nullptr) {
  std::vector<slipstream_record> records;
  for (const std::string& value : values)
    records.push_back({.size = sizeof(slipstream_record), .value = {value.data(), value.size()}});
  slipstream_batches* made = nullptr;
  MUST(producer == nullptr ? slipstream_batch_make(records.data(), records.size(), &made, &error)
                           : slipstream_batch_make_for(producer, records.data(), records.size(), &made, &error));
  const Owned<slipstream_batches> batch(made);
  return {batch->bytes, batch->bytes + batch->length};
}

// Returns the batch as a producer of epoch 0 sends it in a transaction.
inline Bytes InTransaction(Bytes batch, int64_t producer, int32_t sequence) {
  const auto put = [&](size_t at, size_t bytes, int64_t value) {
    for (size_t i = 0; i < bytes; ++i) batch[at + i] = static_cast<uint8_t>(value >> (8 * (bytes - 1 - i)));
  };
  put(21, 2, 0x10);
  put(43, 8, producer);
  put(51, 2, 0);
  put(53, 4, sequence);
  uint32_t crc = ~0U;
  for (size_t i = 21; i < batch.size(); ++i) {
    crc ^= batch[i];
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82F63B78 : 0);
  }
  put(17, 4, ~crc);
  return batch;
}

// Returns the values of all records, one after the other. Frees the reader.
inline std::string ValuesOf(slipstream_reader* made) {
  const Owned<slipstream_reader> reader(made);
  for (std::string values;;) {
    const slipstream_record* record = nullptr;
    MUST(slipstream_reader_next(made, &record, &error));
    if (record == nullptr) return values;
    values.append(static_cast<const char*>(record->value.data), record->value.length);
  }
}
inline std::string ValuesOf(const Bytes& batches) {
  slipstream_reader* made = nullptr;
  MUST(slipstream_reader_new_committed(batches.data(), batches.size(), 0, nullptr, 0, &made, &error));
  return ValuesOf(made);
}
inline std::string ValuesOf(const slipstream_batches& batches) {
  slipstream_reader* made = nullptr;
  MUST(slipstream_reader_of_batches(&batches, &made, &error));
  return ValuesOf(made);
}
inline std::string ValuesOf(const slipstream_event& event) {
  slipstream_reader* made = nullptr;
  MUST(slipstream_reader_of_event(&event, &made, &error));
  return ValuesOf(made);
}

// Broker 1 leads.
inline slipstream_state StateOf(const slipstream_ids& replicas, const slipstream_partition& partition = kOrders) {
  return {.size = sizeof(slipstream_state),
          .partition = partition,
          .topic_id = {1},
          .leader = 1,
          .replicas = replicas,
          .isr = replicas};
}

class Broker {
 public:
  explicit Broker(int32_t id = 1, uint32_t flags = SLIPSTREAM_WITH_TRANSACTIONS, const char* properties = nullptr)
      : Broker(slipstream_replicas_options{.size = sizeof(slipstream_replicas_options),
                                           .flags = flags,
                                           .broker_id = id,
                                           .cluster_id = "c-tests",
                                           .listen = "127.0.0.1:0",
                                           .properties = properties}) {}
  // Without log_dirs it gets one of its own.
  explicit Broker(slipstream_replicas_options options) {
    if (options.log_dirs == nullptr) options.log_dirs = directory_.path();
    MUST(slipstream_replicas_open(&options, &handle, &error));
    MUST(slipstream_replicas_address(handle, &address, &error));
    MUST(slipstream_replicas_set_broker(handle, options.broker_id, address, &error));
  }
  ~Broker() { slipstream_replicas_free(handle); }

  void Become(const slipstream_state& state) const {
    MUST(slipstream_replicas_become(handle, &state, 1, nullptr, &error));
  }
  // Returns the next event of this kind, and drops others. Lets every transaction go on.
  Owned<slipstream_event> Next(int32_t kind) const {
    for (;;) {
      slipstream_event* polled = nullptr;
      size_t count = 0;
      MUST(slipstream_replicas_poll(handle, &polled, 1, kPatienceMs, &count, &error));
      if (count == 0) throw std::runtime_error("no event of kind " + std::to_string(kind));
      Owned<slipstream_event> event(polled);
      if (event->kind == kind) return event;
      if (event->check != nullptr) MUST(slipstream_replicas_answer(handle, event->check->id, 0, &error));
    }
  }
  void BeginAppend(const Bytes& batch, uint64_t tag = 0, const char* transactional_id = nullptr) const {
    const slipstream_append_request request = {
        .size = sizeof request, .tag = tag, .partition = kOrders, .timeout_ms = kPatienceMs};
    MUST(slipstream_replicas_append(handle, &request, batch.data(), batch.size(), transactional_id, &error));
  }
  Owned<slipstream_event> Append(const Bytes& batch, const char* transactional_id = nullptr) const {
    BeginAppend(batch, 0, transactional_id);
    return Next(SLIPSTREAM_EVENT_APPENDED);
  }
  Owned<slipstream_event> EndTransaction(int64_t producer, uint32_t flags) const {
    const slipstream_marker_request request = {
        .size = sizeof request, .flags = flags, .tag = 9, .partition = kOrders, .producer_id = producer};
    MUST(slipstream_replicas_write_marker(handle, &request, &error));
    return Next(SLIPSTREAM_EVENT_MARKER_WRITTEN);
  }
  Owned<slipstream_event> Read(slipstream_read_request request) const {
    request.size = sizeof request;
    request.partition = kOrders;
    MUST(slipstream_replicas_read(handle, &request, &error));
    return Next(SLIPSTREAM_EVENT_FETCHED);
  }

  slipstream_replicas* handle = nullptr;
  const char* address = nullptr;

 private:
  Directory directory_;
};

}  // namespace slipstream::c_test
