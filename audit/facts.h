// All that an audit knows: what a job expects of its copy, and what both sides said just now. Plain data.
//
// A StatusOr that nobody has filled is an error, so nothing is proven unless somebody has asked.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/expected_copy.h"
#include "audit/move_step.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"

namespace slipstream {

// What the one who asks is going to claim.
enum class Promise : uint8_t {
  kRunning,   // nothing is lost so far; the newest records may be missing
  kGroups,    // the same, but only about consumer groups
  kGoal,      // the copy has all that the source had at the start of the run
  kRestore,   // the same, and no further partitions
  kComplete,  // applications can move now
};

constexpr bool AllowsLag(Promise promise) { return promise == Promise::kRunning || promise == Promise::kGroups; }

struct LogEnds {
  Offset start, end;  // the log start offset and the high watermark
};

// A topic as one side has it. In a StatusOr, kNotFound means that the side calls it unknown.
struct TopicSide {
  Uuid id;  // zero: the side has no ids
  std::map<int32_t, absl::StatusOr<LogEnds>> partitions;
  std::optional<int16_t> replicas;  // of the partition with the fewest
};

using TopicSettings = std::map<std::string, std::string, std::less<>>;  // the same as the broker has

// What a copy may have deleted by limits that were asked for earlier, and have been raised since. Times are timestamps
// of records, in ms; 0: no such limit was raised.
struct FormerRetention {
  int64_t expired_before = 0;  // by retention.ms
  int64_t bytes = 0;           // the lowest retention.bytes
  int64_t bytes_until = 0;     // when that was last raised
  bool operator==(const FormerRetention&) const = default;
};

// What the job says about a partition that the copy lacks, or that has no note.
struct UncopiedPartition {
  bool is_being_created = false;  // so a missing topic or partition is only behind
  bool is_beginning = false;      // the job will find its position without help, so it is only behind
  std::string reason;             // why it is not copied; "": unknown
};

// What the job knows of a topic before anybody is asked.
struct TopicOrder {
  std::string name, copy_name;
  std::string excuse;            // the flag for which the topic is not copied; "": it is
  bool was_copied = false;       // by this run or an earlier one; false: it is only selected or named
  int64_t lost_by_deletion = 0;  // offsets that the copy still lacked when the source deleted the topic
  // Clients may have written to the copy, so a longer log is no finding.
  bool is_handed_over = false;
  Uuid source_id, copy_id;  // zero: any
  int16_t replicas = 0;     // that the job has created it with; 0: any
  int64_t min_isr = 0;      // likewise
  std::map<int32_t, ExpectedCopy> notes;
  // After a failback, offsets of the copy whose records never reached the source: where those begin that are saved and
  // not written again, and those that had expired.
  std::map<int32_t, Offset> saved_from;
  std::map<int32_t, OffsetRange> expired;
  std::optional<std::set<int32_t>> share;         // the partitions to judge; nullopt: all
  std::map<int32_t, UncopiedPartition> uncopied;  // partition 0 also speaks for a missing topic
  std::set<int32_t> beyond_goal;    // the source got all their records after the run had looked for the last time
  bool has_source_offsets = false;  // also in partitions without a note

  // The deletion settings that the copy is to have: the source's, with what the user has changed. They excuse a later
  // start. Empty: the copy keeps all records.
  absl::StatusOr<TopicSettings> asked = TopicSettings();
  FormerRetention former;             // excuses a later start too
  bool judges_settings = false;       // the copy is in a cluster, and must delete nothing earlier than `asked`
  std::string settings_excuse;        // the flag by which `asked` deletes earlier than the source
  absl::Status source_settings_read;  // an error: `asked` is right about the start, and lacks the rest
  TopicSettings protecting;           // values that the copy must have
};

struct TopicFacts : TopicOrder {
  absl::StatusOr<TopicSide> source, copy;
  absl::StatusOr<TopicSettings> copy_settings;
  // The following are asked only for partitions whose copy may start too late.
  std::map<int32_t, absl::StatusOr<Offset>> retained_from;  // the source's first offset that no retention.ms covers
  std::map<int32_t, absl::StatusOr<Offset>> raised_from;    // the source's first offset after `former.bytes_until`
  std::map<int32_t, absl::StatusOr<int64_t>> copy_bytes;
  // Where ExpectedCopy::last_epoch ends at the source. Only after an election, and if the source knows.
  std::map<int32_t, absl::StatusOr<EpochEndOffset>> epoch_ends;
  // The source's offset of a record that lies in a hole of the copy. Only where one was found, or could not be read.
  std::map<int32_t, absl::StatusOr<Offset>> compacted;
  std::map<int32_t, absl::Status> holes_unread;  // why the copy could not be searched for such a hole
  std::set<int32_t> same_records;                // a comparison has found each record of the source in the copy
  std::set<int32_t> same_keys;                   // it has also found no further key there
};

struct AuditedOffset {
  TopicPartition partition;    // by the copy's name
  CopyBounds place;            // of the offset that the group has committed at the source
  bool is_copied = true;       // false: the copy has not reached that offset yet, so `place` is its end
  int64_t lacking = 0;         // offsets that the group has not read, and that lie before the copy's accepted start
  std::optional<Offset> copy;  // nullopt: the group has none there
  bool is_leftover = false;    // the group has none at the source, so `place` is the copy's start
};

struct GroupFacts {
  std::string name, copy_name;
  std::string excuse;           // the flag for which its offsets are not copied; "": they are
  bool is_handed_over = false;  // it may have advanced at the copy
  // From the source. kNotFound: the user has named it, and it has no offsets there.
  absl::StatusOr<std::vector<AuditedOffset>> offsets;
  absl::Status refusal;  // why the copy has refused the job's last commit
  absl::Status copy_read = absl::UnknownError("not asked");
  absl::StatusOr<bool> runs_at_copy;
  std::optional<std::string> skipped_elsewhere;  // why a process with other partitions does not copy its offsets
};

// No job copies a share group. Without a start at the copy it begins at the end there, and skips its backlog.
struct ShareGroupFacts {
  std::string name;
  // Only of partitions with a backlog at the source. Their `lacking` is its size, and `copy` the group's start there.
  absl::StatusOr<std::vector<AuditedOffset>> starts;
  absl::Status copy_read;
};

// ACLs as text, such as "ALLOW READ on topic orders for User:app".
struct AclFacts {
  absl::StatusOr<std::set<std::string>> wanted, present;
  std::set<std::string> revoked = {};  // a mirror has created them, and the copy still has them
};

// Of two findings about one subject, the later one here counts.
enum class SubjectState : uint8_t { kAgrees, kBehind, kUnknown, kOtherLevel, kHidden, kRefused, kDiffers, kMoved };

// What a comparison of both schema registries has found.
struct SubjectFacts {
  std::string name;  // "": the registries as a whole
  SubjectState state = SubjectState::kUnknown;
  std::string detail = {};
};

// Why an audit needs no topic to judge.
enum class NoTopicsExcuse : uint8_t {
  kNone,
  kOthersCopy,   // other processes copy the rest
  kOtherFlows,   // another flow of the file has topics
  kNotBegun,     // topics are selected, and the job has not decided on them yet
  kNothingLeft,  // a cut-over may end a link that has no topic left
};

struct AuditFacts {
  Promise promise = Promise::kRunning;
  // Why `topics` or `groups` may lack some that are selected, such as a coordinator that does not respond.
  absl::Status topics_listed, groups_listed;
  std::vector<TopicFacts> topics;
  std::vector<GroupFacts> groups;
  std::vector<ShareGroupFacts> share_groups;
  std::vector<MoveStep> steps;  // the report gets them unchanged
  std::optional<AclFacts> acls;
  std::vector<SubjectFacts> subjects;
  NoTopicsExcuse no_topics_excuse = NoTopicsExcuse::kNone;
  std::vector<std::string> excused;         // the values of --excuse
  std::optional<int64_t> group_lag_max;     // a group that lags by more offsets, or lacks one, fails every promise
  absl::Status source_opened, copy_opened;  // after an error there are no other facts, and no excuse applies
  bool may_omit_groups = false;  // nobody knows which groups the job selects, so waiting for one may not help
  bool is_copy_stored = false;   // in log dirs or a backup: their kDataLoss is a finding, not a missing response
};

}  // namespace slipstream
