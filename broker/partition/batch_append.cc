#include "broker/partition/batch_append.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <string>
#include <utility>

#include "broker/requests/api_error.h"
#include "log/base/check.h"

namespace slipstream {
namespace {

// Names the followers that lack records below `end`: those in the ISR, or else those that it is too small without.
std::string DescribeMissingFollowers(const InSyncReplicas& replicas, Offset end) {
  std::vector<int32_t> in_sync, others;
  for (const auto& [follower, log_end] : replicas.LogEnds())
    if (log_end < end) (replicas.CountsAsInSync(follower) ? in_sync : others).push_back(follower.value);

  std::string text = "too few replicas have the records yet";
  const std::vector<int32_t>& missing = in_sync.empty() ? others : in_sync;
  if (!missing.empty())
    absl::StrAppend(&text, "; waiting for broker", missing.size() > 1 ? "s " : " ", absl::StrJoin(missing, ", "));
  return text;
}

}  // namespace

std::span<std::byte> BatchAppend::Writable() {
  if (is_borrowed()) Replace({batch_.begin(), batch_.end()});
  return writable_;
}

void BatchAppend::Replace(std::vector<std::byte> batch) {
  copy_ = std::move(batch);
  batch_ = writable_ = copy_;
}

void BatchAppend::Become(Stage stage) {
  SLIP_CHECK(stage > stage_);
  if (stage_ == Stage::kWriting) {
    list_base_hook::unlink();
    answer->log_start_offset = partition_->log.log_start_offset();
  }
  if (stage > Stage::kWriting && is_copy()) Replace({});
  if (stage == Stage::kEnded) use_.reset();
  OnStage(std::exchange(stage_, stage));
}

void BatchAppend::BecomeWriting(HostedPartition& partition) {
  partition_ = &partition;
  use_ = UsePartition(partition.users);
  Become(Stage::kWriting);
}

void BatchAppend::Refuse(KafkaError error, absl::string_view message) {
  SetError(*answer, error, message);
  Become(Stage::kEnded);
}

void BatchAppend::AfterFlush() {
  if (!awaits_replicas_) return Become(Stage::kEnded);
  if (partition_->leaving || IsReplicated()) return Settle();

  partition_->high_watermark_waits.Add(*this);
  Become(Stage::kReplicating);
}

void BatchAppend::OnReached() {
  if (stage_ == Stage::kReplicating) return Settle();
  if (partition_->flush_result.ok()) return AfterFlush();

  SetError(*answer, KafkaError::kKafkaStorageError, partition_->flush_result.message());
  Become(Stage::kEnded);
}

void BatchAppend::GiveUp() {
  if (stage_ != Stage::kReplicating) return;
  HighWatermarkWait::unlink();
  Settle();
}

void BatchAppend::Settle() {
  if (!IsReplicated() && partition_->leaving) {
    SetError(*answer, KafkaError::kNotLeaderOrFollower);
  } else if (!IsReplicated()) {
    SetError(*answer, KafkaError::kRequestTimedOut, DescribeMissingFollowers(partition_->replicas, end()));
  } else if (!partition_->replicas.HasEnough(partition_->min_isr)) {
    SetError(*answer, KafkaError::kNotEnoughReplicasAfterAppend);
  }
  Become(Stage::kEnded);
}

void BatchAppend::Abandon() {
  HighWatermarkWait::unlink();
  list_base_hook::unlink();
  use_.reset();
  stage_ = Stage::kEnded;
}

}  // namespace slipstream
