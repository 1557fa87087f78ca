// A transaction that keeps a reader of committed records from the records after it.
#pragma once

#include <absl/strings/str_cat.h>

#include <chrono>
#include <string>
#include <utility>

#include "log/topic_partition.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// Plain data.
class OpenTransaction {
 public:
  // Takes note of a response. `next`: the offset to fetch after it.
  void Note(const PartitionData& data, Offset next) {
    const Offset stable = data.last_stable_offset;
    waiting_ = stable >= Offset{0} && next >= stable ? data.high_watermark - stable : 0;
    const Offset first = is_open() ? stable : Offset{};
    if (std::exchange(first_, first) == first) return;
    since_ = std::chrono::steady_clock::now();
    is_reported_ = false;
  }

  bool is_open() const { return waiting_ > 0; }
  // Returns true if the same transaction has been open for 10 seconds. A busy producer nearly always has a younger one.
  bool is_long() const { return is_open() && Age() >= std::chrono::seconds(10); }
  // Returns true once for each long transaction.
  bool TakeIfLong() { return is_long() && !std::exchange(is_reported_, true); }

  std::string Describe(const TopicPartition& partition) const {
    const int64_t minutes = std::chrono::floor<std::chrono::minutes>(Age()).count();
    return absl::StrCat(waiting_, " offsets wait behind a transaction that is still open at the source, since ",
                        minutes > 0 ? absl::StrCat(minutes, " min") : "less than a minute",
                        "; kafka-transactions.sh describe-producers --topic ", partition.topic, " --partition ",
                        partition.partition, " names its producer, and abort ends it");
  }

 private:
  std::chrono::steady_clock::duration Age() const { return std::chrono::steady_clock::now() - since_; }

  Offset first_;
  int64_t waiting_ = 0;  // offsets from first_ to the high watermark
  std::chrono::steady_clock::time_point since_;
  bool is_reported_ = false;
};

}  // namespace slipstream
