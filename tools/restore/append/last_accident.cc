#include "tools/restore/append/last_accident.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "audit/deletion_rules.h"
#include "log/base/status.h"
#include "settings/time/point_in_time.h"
#include "tools/restore/append/lacking_records.h"
#include "tools/restore/restore_ranges.h"

namespace slipstream {
namespace {

constexpr int kAccidentStepsMax = 100;  // each one reads a restore point
// Records that expire so soon count as expired, so that the advice still works when the user follows it.
constexpr int64_t kExpiresSoonMs = 3'600'000;

// A limit that a restore point does not know was the brokers' default, and counts as longer than any other.
bool HasShorterRetention(const TopicSettings& one, const TopicSettings& other) {
  return std::ranges::any_of(one, [&](const auto& limit) {
    const auto found = other.find(limit.first);
    return DeletesMore(limit.first, limit.second, found == other.end() ? "-1" : found->second);
  });
}

class AccidentFinder {
 public:
  AccidentFinder(const AppendRequest& request, DeletionRestorePoints restore_points)
      : request_(request), restore_points_(restore_points) {
    for (const auto& [name, setting] : request.in_use.settings) present_[name] = setting.value.value_or("-1");
  }

  absl::StatusOr<LastAccident> Find(const RecordSets& lacking) {
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const first, request_.At(restore_points_.first));
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const last, request_.At(restore_points_.since));
    older_ = RecordsBefore(RecordsSince(lacking, *first), *last);
    if (CountOffsetsOf(older_) == 0) return LastAccident{restore_points_.since};
    SLIP_RETURN_IF_ERROR(FindExpired());
    SLIP_ASSIGN_OR_RETURN(const size_t since, ReachBack());
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request_.At(since));
    const int64_t expired = CountOffsetsOf(RecordsBefore(expired_, *then));
    return LastAccident{
        since, CountOffsetsOf(RecordsBefore(older_, *then)) - expired, expired,
        kept_from_ ? absl::StrCat("--from-time '", FormatPointInTime(*kept_from_), "'") : "--from-offset 0"};
  }

 private:
  absl::Status FindExpired() {
    const RetentionLimits limits = RetentionOf(present_);
    const RestorePointSummary& newest = request_.SummaryOf(restore_points_.newest);
    const PartitionRanges all = BoundsOfRecords(older_);
    PartitionRanges kept = all;
    if (limits.ms) {
      const int64_t kept_ms = *limits.ms - std::min(*limits.ms / 10, kExpiresSoonMs);
      const Timestamp time{std::max<int64_t>(absl::ToUnixMillis(absl::Now()) - kept_ms, 0)};
      SLIP_ASSIGN_OR_RETURN(kept, LimitFromTime(request_.backup, newest, all, time));
      if (kept != all) kept_from_ = time;
    }
    if (limits.bytes) {
      SLIP_ASSIGN_OR_RETURN(const RestorePlan plan, PlanRanges(request_.backup, newest, all, PlanScope::kRecords));
      for (auto& [name, range] : kept) {
        const RangeList& stored = plan.partitions.at(name).ranges;
        uint64_t bytes = stored.bytes();
        for (auto each = stored.From(size_t{0}); bytes > static_cast<uint64_t>(*limits.bytes); each.Advance()) {
          range.from = std::max(range.from, each.range().end);
          bytes -= each.range().size;
        }
      }
    }
    for (const auto& [name, range] : kept) expired_[name] = older_.at(name).Within({Offset{0}, range.from});
    return absl::OkStatus();
  }

  absl::StatusOr<size_t> ReachBack() const {
    size_t since = restore_points_.since;
    for (int step = 0; step < kAccidentStepsMax && since > restore_points_.first; ++step) {
      SLIP_ASSIGN_OR_RETURN(const size_t before, FindBeforeWrongRetention(since));
      if (before < since) {
        SLIP_ASSIGN_OR_RETURN(const bool goes_on, HasAccidentAfter(before));
        since = before;
        if (!goes_on || since == restore_points_.first) break;
      }
      SLIP_ASSIGN_OR_RETURN(const bool has_neighbour, HasAccidentAfter(since - 1));
      if (!has_neighbour) break;
      --since;
    }
    return since;
  }

  // A wrong retention deletes in many steps, so its records begin where the log started before it was set.
  absl::StatusOr<size_t> FindBeforeWrongRetention(size_t restore_point) const {
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request_.At(restore_point));
    const TopicSettings wrong = RetentionOf(then->described);
    if (!HasShorterRetention(wrong, present_)) return restore_point;
    const auto is_same_life = [&](const TopicAtRestorePoint* each) {
      return each != nullptr && each->described.id == then->described.id;
    };
    const auto ends_search = [&](const TopicAtRestorePoint* each) {
      return !is_same_life(each) || HasShorterRetention(wrong, RetentionOf(each->described));
    };
    SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> before,
                          request_.restore_points.FindLast(request_.topic, restore_point, ends_search));
    if (!before) return restore_point;
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const found, request_.restore_points.At(request_.topic, *before));
    return is_same_life(found) ? std::max(*before, restore_points_.first) : restore_point;
  }

  // Returns true if lacking records were deleted between this restore point and the next, and none of them has expired.
  absl::StatusOr<bool> HasAccidentAfter(size_t restore_point) const {
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request_.At(restore_point));
    SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const next, request_.At(restore_point + 1));
    const auto count = [&](const RecordSets& sets) {
      return CountOffsetsOf(RecordsBefore(RecordsSince(sets, *then), *next));
    };
    return count(older_) > 0 && count(expired_) == 0;
  }

  const AppendRequest& request_;
  const DeletionRestorePoints restore_points_;
  TopicSettings present_;
  RecordSets older_;                    // lacking, and deleted before the last deletion
  RecordSets expired_;                  // those of them that the present retention explains
  std::optional<Timestamp> kept_from_;  // if some have expired by their age
};

}  // namespace

absl::StatusOr<LastAccident> FindLastAccident(const AppendRequest& request, const RecordSets& lacking,
                                              DeletionRestorePoints restore_points) {
  return AccidentFinder(request, restore_points).Find(lacking);
}

}  // namespace slipstream
