// A transaction that keeps a reader of committed records from the records after it.
#pragma once

#include <absl/strings/str_cat.h>

#include <chrono>
#include <string>
#include <utility>

#include "log/base/topic_partition.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// Plain data.
class OpenTransaction {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Takes note of a response. `next`: the offset to fetch after it.
  void Note(const PartitionData& data, Offset next, TimePoint now = std::chrono::steady_clock::now()) {
    const Offset stable = data.last_stable_offset;
    waiting_ = stable >= Offset{0} && next >= stable ? data.high_watermark - stable : 0;
    const Offset first = is_open() ? stable : Offset{};
    if (std::exchange(first_, first) != first) since_ = now;
  }

  bool is_open() const { return waiting_ > 0; }
  // Returns true if its coordinator should have aborted it, whatever transaction.timeout.ms its producer has.
  bool IsOverdue(TimePoint now = std::chrono::steady_clock::now()) const {
    return is_open() && now - since_ >= kTimeoutMax + kLong;
  }
  // Returns true if it is time to tell the user why records wait. That is once in 15 minutes at most.
  bool TakeIfLong(TimePoint now = std::chrono::steady_clock::now()) {
    if (!is_open() || now - since_ < kLong || now < report_at_) return false;
    report_at_ = now + kTimeoutMax;
    return true;
  }

  std::string Describe(const TopicPartition& partition) const {
    const int64_t minutes = std::chrono::floor<std::chrono::minutes>(Age()).count();
    return absl::StrCat(waiting_, " offsets wait behind a transaction that is still open at the source, since ",
                        minutes > 0 ? absl::StrCat(minutes, " min") : "less than a minute",
                        "; kafka-transactions.sh describe-producers --topic ", partition.topic, " --partition ",
                        partition.partition, " shows its producer, and that tool's abort command ends the transaction");
  }

 private:
  static constexpr std::chrono::seconds kLong{10};        // a busy producer nearly always has a younger transaction
  static constexpr std::chrono::minutes kTimeoutMax{15};  // Kafka's default transaction.max.timeout.ms

  std::chrono::steady_clock::duration Age() const { return std::chrono::steady_clock::now() - since_; }

  Offset first_;
  int64_t waiting_ = 0;  // offsets from first_ to the high watermark
  TimePoint since_, report_at_;
};

}  // namespace slipstream
