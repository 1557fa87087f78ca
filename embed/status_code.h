// What the errors and notices of the engine are called in the public headers.
#pragma once

#include <absl/status/status.h>

#include "fetcher/follow_notice.h"

#include <optional>

namespace slipstream {

// `Code`: of Follower or Replicas. `invalid_argument`: its name for that.
template <class Code>
Code ToCode(absl::StatusCode code, Code invalid_argument) {
  switch (code) {
    case absl::StatusCode::kOk: return Code::kOk;
    case absl::StatusCode::kInvalidArgument: return invalid_argument;
    case absl::StatusCode::kUnavailable: return Code::kUnavailable;
    case absl::StatusCode::kFailedPrecondition: return Code::kRefused;
    case absl::StatusCode::kNotFound: return Code::kNotFound;
    case absl::StatusCode::kOutOfRange: return Code::kOutOfRange;
    case absl::StatusCode::kDeadlineExceeded: return Code::kTimeout;
    case absl::StatusCode::kCancelled: return Code::kClosed;
    default: return Code::kFailed;
  }
}

inline std::optional<TroubleKind> TroubleOf(const FollowNotice& notice) {
  if (notice.severity == NoticeSeverity::kInfo) return std::nullopt;
  if (notice.trouble) return notice.trouble;
  if (notice.kind == NoticeKind::kGap) return TroubleKind::kGap;
  if (notice.severity == NoticeSeverity::kError) return TroubleKind::kFailed;
  if (notice.kind == NoticeKind::kLeader) return TroubleKind::kNoLeader;
  return std::nullopt;
}

// Returns what the events of Follower and Replicas have in common.
template <class Event>
Event ToEventOf(const FollowNotice& notice) {
  Event event{.text = notice.text};
  if (const auto trouble = TroubleOf(notice)) event.trouble = NameOf(*trouble);
  if (notice.severity == NoticeSeverity::kWarning) event.severity = Event::Severity::kWarning;
  if (notice.severity == NoticeSeverity::kError) event.severity = Event::Severity::kError;
  for (const TopicPartition& partition : notice.partitions)
    event.partitions.push_back({partition.topic, partition.partition});
  for (const OffsetRange& lost : notice.offsets) event.offsets.push_back({lost.from.value, lost.to.value});
  return event;
}

}  // namespace slipstream
