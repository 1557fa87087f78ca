// The result of an audit: one verdict for each item, and how to say it.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "audit/move_step.h"
#include "log/base/trouble.h"

namespace slipstream {

enum class Verdict : uint8_t {
  kProven,   // both sides were asked just now, and agree
  kExcused,  // a flag or setting of the user explains the difference
  kBehind,   // only the newest records or commits are missing
  kShort,    // something is missing, doubled or different
  kUnknown,  // a side did not respond, or refused
};

enum class ItemKind : uint8_t { kTopic, kSettings, kPartition, kGroup, kAcls, kSchemas };

// Why an item has its verdict. Each has one verdict, and one row in audit_report.cc.
enum class Cause : uint8_t {
  kNotAsked,
  kAgrees,
  kFlag,
  kDeletedAtSource,
  kAcceptedStart,
  kRetention,
  kLag,
  kGroupLag,
  kNothingSelected,
  kNotAtSource,
  kTopicMissing,
  kTopicReplaced,
  kMorePartitions,
  kFewerReplicas,
  kSavedRecords,
  kExpiredUncopied,
  kKeepsLess,
  kSettingIgnored,
  kUnprotected,
  kPartitionMissing,
  kStartLost,
  kCompacted,
  kEndLost,
  kForeignRecords,
  kSourceLost,
  kGap,
  kDeletedUncopied,
  kGroupMissing,
  kGroupRefused,
  kGroupAhead,
  kGroupRuns,
  kShareBacklog,
  kAclsMissing,
  kAclsRevoked,
  kSchemaLag,
  kSchemaLevel,
  kSchemaHidden,
  kSchemaRefused,
  kSchemaDiffers,
  kSchemaMoved,
  kRegistryUnknown,
  kSourceUnknown,
  kCopyUnknown,
  kNoNote,
  kMissedTombstones,
  kStartInDoubt,
};

// These names are those of JSON and metrics, so they never change.
absl::string_view NameOf(Verdict verdict);
absl::string_view NameOf(ItemKind kind);
absl::string_view NameOf(Cause cause);
Verdict VerdictOf(Cause cause);

struct AuditItem {
  ItemKind kind = ItemKind::kTopic;
  std::string name;        // of the topic, group or subject at the source; "": the selection as a whole
  int32_t partition = -1;  // of kPartition
  Cause cause = Cause::kNotAsked;
  bool fails = true;    // the promise does not hold because of it
  std::string detail;   // the offsets, the error, or the flag that excuses it
  int64_t offsets = 0;  // how many are missing, too many, or repeated by a group
  // Of an excused partition: the offsets that the source still has after the copy's end.
  int64_t after_end = 0;
  std::string excuse = {};           // of kFlag and kAcceptedStart: `detail` without the numbers of this item
  bool is_source_unlimited = false;  // of kKeepsLess: the setting should be -1

  Verdict verdict() const { return VerdictOf(cause); }
  TroubleKind trouble() const;  // if it fails
  std::string Label() const;    // as --excuse takes it: "partition:orders-3"
};

// All items of one kind that have the same cause.
struct AuditLine {
  AuditItem example;
  size_t items = 0;
  int64_t offsets = 0, after_end = 0;

  // "3 partitions: the copy lacks records that the source still has, such as orders-0 (it starts at offset 100...)"
  std::string Describe() const;
  absl::string_view Remedy() const;  // "": there is nothing to do
};

// Returns a line for each cause but kAgrees, those that fail first. An excuse has its own line for each flag.
std::vector<AuditLine> SummarizeItems(const std::vector<AuditItem>& items);

// Returns the warnings for a command that succeeds. They name skipped checks, and findings that do not fail it.
std::vector<std::string> ListAuditWarnings(const std::vector<AuditItem>& items);

// Only Judge makes one with items, and nobody can change them. Callers add facts instead.
class AuditReport {
 public:
  AuditReport() = default;  // there was no audit

  const std::vector<AuditItem>& items() const { return items_; }
  const std::vector<MoveStep>& steps() const { return steps_; }
  bool holds() const;  // there are items, and none fails
  // Returns true if it does not hold only because of items that are behind, so that copying on may help.
  bool is_only_behind() const;
  size_t Count(Verdict verdict) const;
  size_t Count(ItemKind kind, Verdict verdict) const;
  // Returns OK if it holds. Else the message has a line for each cause, and the trouble is that of the first.
  absl::Status Conclude(absl::string_view line_separator = "\n") const;
  std::vector<std::string> Warnings() const { return ListAuditWarnings(items_); }

 private:
  friend class AuditJudge;
  AuditReport(std::vector<AuditItem> items, std::vector<MoveStep> steps)
      : items_(std::move(items)), steps_(std::move(steps)) {}

  std::vector<AuditItem> items_;
  std::vector<MoveStep> steps_;
};

}  // namespace slipstream
