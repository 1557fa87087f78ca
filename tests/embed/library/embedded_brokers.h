// Brokers on <slipstream/replicas.h> in the test's process, and their calls as futures. The test is their controller
// and their transaction coordinator.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <mutex>
#include <thread>

#include "log/record/record_batch_writer.h"
#include "session/wire/kafka_error.h"
#include "slipstream/records.h"
#include "slipstream/replicas.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

MATCHER(Succeeds, "") {
  *result_listener << arg.message;
  return arg.ok() && arg.kafka_error == 0;
}
MATCHER_P2(FailsWith, code, error, "") {
  *result_listener << "code " << static_cast<int>(arg.code) << ", error " << arg.kafka_error << ": " << arg.message;
  return arg.code == code && arg.kafka_error == static_cast<int16_t>(error) && !arg.message.empty();
}

class EmbeddedBrokers : public ::testing::Test {
 protected:
  using Bytes = std::vector<std::byte>;
  using Code = Replicas::Code;
  using Status = Replicas::Status;
  struct AppendResult : Status, Replicas::Appended {};
  struct ReadResult : Status, Replicas::Fetched {};
  static constexpr std::chrono::minutes kLong{2};

  ~EmbeddedBrokers() override {
    for (const auto& [id, broker] : brokers_)
      if (broker != nullptr) (void)broker->Close();
  }

  Replicas::Options OptionsOf(int32_t id) {
    Replicas::Options options{.broker_id = id,
                              .cluster_id = "embedded",
                              .log_dirs = {dir_.path() / std::to_string(id)},
                              .listen = "127.0.0.1:0"};
    options.on_isr_changes = [](const auto&) {};
    options.on_transaction_check = [this, id](const Replicas::TransactionCheck& check) {
      const std::lock_guard guard(mutex_);
      checks_.push_back(check);
      if (answers_at_once_) broker(id).AnswerCheck(check.id, 0);
    };
    return options;
  }
  // Replaces the broker with that id, and tells all brokers where the others are.
  void Open(Replicas::Options options) {
    options.properties.insert(base_properties_.begin(), base_properties_.end());
    brokers_.at(options.broker_id).reset();
    ASSERT_THAT(Replicas::Open(options, brokers_.at(options.broker_id)), Succeeds());
    std::map<int32_t, std::string> addresses;
    for (const auto& [id, other] : brokers_)
      if (other != nullptr) addresses[id] = other->address();
    for (const auto& [id, address] : addresses) (void)broker(id).SetBrokers(addresses);  // some may be closed
  }
  void Open(int32_t id) { Open(OptionsOf(id)); }
  Replicas& broker(int32_t id) { return *brokers_.at(id); }

  // Tells the brokers of `state_`, in this order.
  void Announce(const std::vector<int32_t>& ids) {
    for (const int32_t id : ids) ASSERT_THAT(broker(id).Become(state_), Succeeds());
  }
  void Elect(int32_t leader, std::vector<int32_t> isr) {
    state_.leader = leader;
    state_.isr = std::move(isr);
    ++state_.leader_epoch;
    ++state_.partition_epoch;
  }
  // Broker 1 leads, and 2 follows it.
  void StartTwo() {
    Open(1);
    Open(2);
    Announce({1, 2});
  }

  static Bytes BatchOf(const std::string& value, const BatchOptions& options = {}, int64_t timestamp = 1000) {
    RecordBatchWriter writer(options);
    writer.Append({.timestamp = Timestamp{timestamp}, .value = std::as_bytes(std::span(value))});
    return *std::move(writer).Finish();
  }
  static std::string ValuesOf(const Bytes& batches) {
    std::string values;
    RecordReader reader(batches, 0, {});
    for (RecordReader::Record record; reader.Next(record);) values += *record.value;
    return values + reader.error();
  }

  // Requests without a partition are for that of `state_`.
  std::future<AppendResult> StartAppend(int32_t id, Bytes batch, Replicas::AppendRequest request = {}) {
    const auto result = std::make_shared<std::promise<AppendResult>>();
    std::future<AppendResult> future = result->get_future();
    const auto kept = std::make_shared<Bytes>(std::move(batch));
    request.batch = *kept;
    if (request.partition.topic.empty()) request.partition = state_.partition;
    broker(id).Append(std::move(request), [result, kept](const Status& status, const Replicas::Appended& appended) {
      result->set_value({status, appended});
    });
    return future;
  }
  AppendResult Append(int32_t id, Bytes batch, Replicas::AppendRequest request = {}) {
    return StartAppend(id, std::move(batch), std::move(request)).get();
  }
  std::future<ReadResult> StartRead(int32_t id, Replicas::ReadRequest request = {}) {
    const auto result = std::make_shared<std::promise<ReadResult>>();
    std::future<ReadResult> future = result->get_future();
    if (request.partition.topic.empty()) request.partition = state_.partition;
    broker(id).Read(std::move(request), [result](const Status& status, Replicas::Fetched& fetched) {
      result->set_value({status, std::move(fetched)});
    });
    return future;
  }
  ReadResult Read(int32_t id, Replicas::ReadRequest request = {}) { return StartRead(id, std::move(request)).get(); }

  static bool Eventually(const std::function<bool()>& condition) {
    const auto give_up_at = std::chrono::steady_clock::now() + kLong;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > give_up_at) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
    return true;
  }
  std::vector<Replicas::TransactionCheck> checks() {
    const std::lock_guard guard(mutex_);
    return checks_;
  }

  const TempDir dir_;
  Replicas::State state_{{"orders", 0}, {1}, {1, 2}, {1, 2}, 1, 3, 0};
  std::atomic<bool> answers_at_once_{true};
  // Of each broker, unless its options name them. Most tests have two brokers, and write on after one has failed.
  std::map<std::string, std::string> base_properties_{{"min.insync.replicas", "1"}};

 private:
  std::mutex mutex_;
  std::vector<Replicas::TransactionCheck> checks_;
  std::map<int32_t, std::unique_ptr<Replicas>> brokers_ = [] {
    std::map<int32_t, std::unique_ptr<Replicas>> none;  // callbacks read the map, so it never grows
    for (const int32_t id : {1, 2, 3}) none[id];
    return none;
  }();
};

}  // namespace slipstream
