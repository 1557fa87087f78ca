// A partition whose batches go to an embedder.
#pragma once

#include <chrono>
#include <optional>
#include <utility>

#include "embed/import/position.h"
#include "fetcher/client/cursor.h"
#include "fetcher/client/open_transaction.h"

namespace slipstream {

// Plain data.
struct ImportedPartition {
  enum class Step : uint8_t {
    kNew,        // begins at the log start, wherever that is
    kComparing,  // fetches compared() again
    kDelivering,
    kStopped,  // by gap.policy
  };

  explicit ImportedPartition(TopicPartition name) : cursor(std::move(name)) { cursor.owner = this; }
  const TopicPartition& name() const { return cursor.partition(); }
  const std::optional<StoredRecordPrint>& compared() const { return divergence ? position.first : position.last; }

  // A missing permission stays the reason, because the source then hides the topic too.
  void NoteTrouble(const absl::Status& why) {
    if (trouble.ok()) trouble_since = std::chrono::steady_clock::now();
    if (absl::IsPermissionDenied(trouble)) return;
    if (why.code() != trouble.code()) is_trouble_reported = false;
    trouble = why;
  }

  Cursor cursor;
  ImportPosition position;  // after the last delivery
  Step step = Step::kNew;
  std::optional<EpochEndOffset> divergence;  // the leader's; it counts once position.first has been compared
  Uuid source_topic_id;                      // becomes that of the position once the topic is known to be the same
  Offset log_start;                          // of the source
  Offset high_watermark;
  Offset readable_end;  // the high watermark, or the first open transaction
  Offset goal;          // the high watermark in the first response
  OpenTransaction transaction;
  absl::Status trouble;  // since the last good response; kUnavailable may pass by itself
  std::chrono::steady_clock::time_point trouble_since;
  bool is_trouble_reported = false, is_throttled = false, is_unproved_reported = false;
};

}  // namespace slipstream
