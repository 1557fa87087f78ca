// The parts of FetchResponseHandler and LanePartitions that only copies of another cluster need (WatchesSource). They
// notice recreated topics, overlapping batches, holes and throttling. For a broker's follower they do nothing.
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "fetcher/lane/copied_records.h"
#include "fetcher/lane/fetch_response_handler.h"
#include "fetcher/lane/lane_partitions.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

// Kafka takes twice as long for a response that its remote store cannot fill.
constexpr std::chrono::milliseconds kWithheldCheckInterval{250};

}  // namespace

// --- whether the source's records continue the copy

bool FetchResponseHandler::StartTopicCheck(FollowedPartition& partition) {
  if (partition.trust != TopicTrust::kUnbroken) return false;
  partitions_.Doubt(partition);
  return true;
}

void LanePartitions::Doubt(FollowedPartition& partition) {
  if (partition.trust == TopicTrust::kById) return;
  partition.trust = TopicTrust::kInDoubt;
  if (partition.fetch.delayed_until) return;  // WakeDelayed continues
  if (partition.fetch.state() != FetchState::kFetching) {
    queues_.Drop(partition);
    partition.fetch.Become(FetchState::kFetching);  // a later response restarts its truncation or query
  }
  Become(partition, FetchState::kLookingUpEpoch);
}

bool FetchResponseHandler::TrimOverlap(FollowedPartition& partition, ByteSpan& records) {
  if (config_.role() != FetcherRole::kConsumer) return false;
  std::optional<std::vector<std::byte>> trimmed = CutOverlap(partition.log(), records);
  if (!trimmed) return false;
  records = trimmed_.emplace_back(*std::move(trimmed));
  return true;
}

void FetchResponseHandler::NoteSourceBatches(FollowedPartition& partition, ByteSpan batches, bool has_hole) {
  if (WatchesSource(config_.role()) && has_hole)
    reports_.events.OnHole(partition.name(), ProducerOpenAtHole(partition.log(), batches));
  if (partition.trust == TopicTrust::kCompared) partition.trust = TopicTrust::kUnbroken;
}

// --- whether the source throttles the copy

void LanePartitions::NoteThrottling(const FetchResponse& response) {
  if (!WatchesSource(config_.role())) return;
  if (response.throttle_time_ms > 0) NoteHeldBack("a quota", response.throttle_time_ms);
  if (response.error_code == KafkaError::kPolicyViolation)
    NoteHeldBack(KafkaErrorName(response.error_code), response.throttle_time_ms);
}

void LanePartitions::NoteWithheld(int64_t record_bytes, bool serves_behind, TimePoint now) {
  // A replica reads no remote records, and partitions that are behind leave the idle lane.
  if (config_.role() != FetcherRole::kConsumer || kind_ == LaneKind::kIdle) return;
  const FollowedPartition* waiting = nullptr;
  if (!serves_behind) {
    if (now < next_withheld_check_) return;
    next_withheld_check_ = now + kWithheldCheckInterval;
    // A response in a session does not name a partition without news.
    for (const auto& [name, partition] : by_name_)
      if (partition->lag > 0 && session_.Wants(name) && (waiting == nullptr || name < waiting->name()))
        waiting = partition.get();
  }
  const bool is_withheld = response_limit_.OnResponse(ResponseBytes(), record_bytes, waiting != nullptr);
  if (is_withheld && waiting != nullptr && held_back_.Add(now, {}))
    reports_.events.OnNotice(WithheldLine(reports_.leader_address(), waiting->name(), waiting->fetch.fetch_offset));
}

void LanePartitions::NoteHeldBack(absl::string_view how, int32_t throttle_time_ms) {
  if (held_back_.Add(config_.clock->Now(), std::chrono::milliseconds(throttle_time_ms)))
    reports_.events.OnNotice(HeldBack::Line(reports_.leader_address(), how));
}

}  // namespace slipstream
