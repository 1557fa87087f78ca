#include "tools/mirror/position/open_question.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"
#include "log/base/wording.h"
#include "tools/mirror/advice.h"

namespace slipstream {
namespace {

constexpr char kTroubleshooting[] = "docs/operate/troubleshooting.md";
constexpr size_t kLostCommitsNamedMax = 20, kRangesNamedMax = 20;

std::string DescribeLate(const MirrorPosition& position) {
  if (position.late.empty()) return "";
  return absl::StrCat(". The mirror's records at ", DescribeOffsets(position.late),
                      " of the target follow those records, and may replace newer values of their keys");
}

std::string Describe(const MirrorPosition& position, const TopicPartition& source, const TopicPartition& target) {
  const int64_t next = position.source_next.value, end = position.target_end.value;
  switch (position.question) {
    case OpenQuestion::kNone: break;
    case OpenQuestion::kNoPlace:
      return absl::StrCat("the last records of the target's ", target.ToString(), " are not in the source's ",
                          source.ToString(), ", or are there several times; the target's log ends at offset ", end);
    case OpenQuestion::kNewTopic:
      return absl::StrCat("topic ", source.topic, " was deleted and created again at the source");
    case OpenQuestion::kOtherRecords:
      return absl::StrCat("the source's ", source.ToString(), " has other records than the copy at or below offset ",
                          next, ", as when a topic is created again");
    case OpenQuestion::kSourceLostRecords:
      return absl::StrCat(
          "the source lost records that were copied already: its log differs from the copy from offset ", next, " on");
    case OpenQuestion::kOthersWrote:
      return absl::StrCat("something else has written to the target's ", target.ToString(),
                          " since its records were copied up to offset ", next, " of the source");
    case OpenQuestion::kTargetLacksRecords:
      return absl::StrCat("the target's ", target.ToString(), " has lost records, but still has later copied records: ",
                          "its topic was created again, or a replica without them became the leader");
    case OpenQuestion::kAhead: break;  // see DescribeAhead
  }
  return "";
}

// After a failover. No advice to delete anything: these records may be nowhere else.
Explanation DescribeAhead(const MirrorPosition& position, const TopicPartition& target) {
  if (position.has_returned && position.ahead_from < position.target_end)
    return {absl::StrCat("the source's topic is back, but lacks offsets ", position.ahead_from.value, " to ",
                         position.target_end.value - 1, " of the target's ", target.ToString()),
            "Stop this mirror, and mirror them back with source and target exchanged; if producers have "
            "written to the source since, --start-at common-end saves them in files for `produce`, and resumes"};
  std::string records;
  if (!position.lost_commits.empty())
    records = absl::StrCat("that were never copied: ", DescribeUncopied(position));
  else if (position.ahead_from < position.target_end)
    records = absl::StrCat("from offset ", position.ahead_from.value, " to ", position.target_end.value - 1,
                           " that were never copied");
  if (position.unproven_from >= Offset{0})
    absl::StrAppend(&records, records.empty() ? "" : ", and ", "from offset ", position.unproven_from.value, " to ",
                    position.ahead_from.value - 1, " that may never have been copied");
  std::string fact = records.empty() ? "" : absl::StrCat("the target's ", target.ToString(), " has records ", records);
  if (position.has_expired()) absl::StrAppend(&fact, fact.empty() ? "" : ", and ", DescribeExpired(position, target));
  return {fact,
          absl::StrCat("After a failover, --start-at common-end ", records.empty() ? "accepts that" : "keeps them",
                       " and resumes at offset ", position.source_next.value,
                       " of the source; if source and target are swapped, exchange them")};
}

}  // namespace

std::string DescribeOffsets(const std::vector<OffsetRange>& ranges) {
  std::string text = "offsets ";
  for (size_t i = 0; i < std::min(ranges.size(), kRangesNamedMax); ++i)
    absl::StrAppend(&text, i == 0 ? "" : ", ", ranges[i].from.value, " to ", ranges[i].to.value - 1);
  if (ranges.size() > kRangesNamedMax) absl::StrAppend(&text, ", and more up to ", ranges.back().to.value - 1);
  return text;
}

std::string DescribeExpired(const MirrorPosition& position, const TopicPartition& target) {
  return absl::StrCat("the target's ", target.ToString(), " has deleted offsets ",
                      position.failback->expired_from.value, " to ", position.failback->expired_to.value - 1,
                      ", which were never copied, so any records there are lost");
}

std::string DescribeUncopied(const MirrorPosition& position) {
  std::string text;
  if (!position.has_only_lost_commits)
    text = absl::StrCat("offsets ", position.ahead_from.value, " to ", position.target_end.value - 1);
  const size_t count = position.lost_commits.size();
  if (count == 0) return text;
  absl::StrAppend(&text, text.empty() ? "" : ", and ", Counted(count, "transaction", "transactions"),
                  " that only the target has committed (");
  for (size_t i = 0; i < std::min(count, kLostCommitsNamedMax); ++i)
    absl::StrAppend(&text, i == 0 ? "" : ", ", "producer ", position.lost_commits[i].producer_id, " from offset ",
                    position.lost_commits[i].first_offset.value);
  if (count > kLostCommitsNamedMax) absl::StrAppend(&text, ", and ", count - kLostCommitsNamedMax, " more");
  return text + ")";
}

Explanation DescribeQuestion(const MirrorPosition& position, const TopicPartition& source, const TopicPartition& target,
                             const ClusterMetadata& target_cluster) {
  SLIP_CHECK(position.question != OpenQuestion::kNone);
  if (position.question == OpenQuestion::kAhead) return DescribeAhead(position, target);
  const std::string what = Describe(position, source, target) + DescribeLate(position);
  if (position.question == OpenQuestion::kNewTopic || position.question == OpenQuestion::kOtherRecords)
    return {what, absl::StrCat("--start-at '", source.topic,
                               "=beginning' appends its records to the copy, and duplicates those that both have. "
                               "For other choices, see ",
                               kTroubleshooting)};
  if (position.question == OpenQuestion::kTargetLacksRecords)
    return {what, absl::StrCat("--start-at common-end resumes at offset ", position.source_next.value,
                               " without them; or ", HowToCopyAgain(target.topic, target_cluster))};
  if (position.question == OpenQuestion::kNoPlace)
    return {what,
            absl::StrCat("These records may be nowhere else: check that source and target are not swapped, or choose "
                         "another name with --topic-prefix. ",
                         "Only if they are copies, --start-at '", source.topic,
                         "=beginning' appends the source's records and duplicates those that both have; in a compacted "
                         "topic add --confirm-direction ",
                         source.topic, ": see ", kTroubleshooting)};
  const char* const unless_moved =
      position.question == OpenQuestion::kOthersWrote ? "After a failover, exchange source and target; otherwise " : "";
  return {what, absl::StrCat(unless_moved, "--start-at common-end resumes at offset ", position.source_next.value,
                             " and appends to the target: see ", kTroubleshooting)};
}

}  // namespace slipstream
