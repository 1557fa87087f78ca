#include "tools/mirror/plan/migration_plan.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "log/deletion_settings.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/plan/advice.h"
#include "tools/mirror/selection_warnings.h"

namespace slipstream {
namespace {

constexpr char kLargestBatchSetting[] = "max.message.bytes";
constexpr int64_t kUsualLargestBatchBytes = 1'048'588;  // Kafka's default

// Collects the findings of one check.
class PlanLines {
 public:
  struct Line {
    Health health = Health::kWarning;
    std::string what;     // topics with the same share a line
    std::string example;  // only that of the first topic is shown
    std::string remedy;
  };

  void Add(const std::string& topic, Line line) {
    Entry& entry = entries_[{line.health, line.what}];
    if (entry.topics.empty()) entry.line = std::move(line);
    entry.topics.push_back(topic);
  }

  // Reports the worst first. `all_is_well` is the text if there is no line; "": none.
  void Report(const char* check, const std::string& all_is_well, const ReportFinding& report) const {
    if (entries_.empty() && !all_is_well.empty()) report({.check = check, .text = all_is_well});
    for (const Health health : {Health::kFailed, Health::kWarning, Health::kOk})
      for (const auto& [key, entry] : entries_)
        if (key.first == health)
          report({.check = check, .health = health, .text = TextOf(entry), .topics = entry.topics});
  }

 private:
  struct Entry {
    Line line;
    std::vector<std::string> topics;
  };

  static std::string TextOf(const Entry& entry) {
    const Line& line = entry.line;
    std::string text = absl::StrCat(ListTopics(entry.topics), ": ", line.what);
    if (!line.example.empty())
      absl::StrAppend(&text, " (", entry.topics.size() > 1 ? entry.topics.front() + ": " : "", line.example, ")");
    if (!line.remedy.empty()) absl::StrAppend(&text, ". ", line.remedy);
    return text;
  }

  std::map<std::pair<Health, std::string>, Entry> entries_;
};

// A gap is a warning, because the run may get an --on-gap that `doctor` was not given.
void PlanOwnerOf(const MovedTopic& topic, PlanLines& lines) {
  const auto& [owner, question, gap, unknown, may_have_aborted_values] = topic.forecast;
  if (may_have_aborted_values) lines.Add(topic.target, {.what = kAbortedValuesWarning});

  if (IsLeftUntouched(owner)) {
    const UntouchedReason reason = WhyUntouched(owner, topic.source);
    const bool is_asked = owner == Ownership::kForeign && !question.ok();  // the question has its own advice
    lines.Add(topic.target, {.health = owner == Ownership::kUnproven ? Health::kWarning : Health::kFailed,
                             .what = absl::StrCat("nothing will be written, because ", reason.cause),
                             .example = is_asked ? std::string(question.message()) : reason.remedy});
  } else if (!question.ok()) {
    lines.Add(topic.target,
              {.health = Health::kFailed, .what = "a partition will stop", .example = std::string(question.message())});
  } else if (!gap.ok()) {
    lines.Add(topic.target, {.what = "a partition will stop at a gap",
                             .example = absl::StrCat(gap.message(), "; --on-gap '", topic.source,
                                                     "=continue' skips the missing records")});
  } else if (!unknown.ok()) {
    lines.Add(topic.target, {.what = "the offset at which copying would resume is unknown",
                             .example = std::string(unknown.message())});
  } else if (owner == Ownership::kMerged) {
    lines.Add(topic.target, {.what = "the mirror will append to records that may be somebody else's"});
  } else if (MayWriteRecords(owner) && topic.has_records_at_target()) {
    lines.Add(topic.target,
              {.health = Health::kOk, .what = "the target has records already, and the mirror continues after them"});
  }
}

void PlanPartitionsOf(const MovedTopic& topic, PlanLines& lines) {
  const size_t here = topic.at_source.size(), there = topic.at_target.size();
  if (topic.is_missing() || here == there) return;
  const std::string counts = absl::StrCat(here, " at the source, ", there, " at the target");
  if (there > here)
    lines.Add(topic.target, {.what = "the target has more partitions",
                             .example = counts,
                             .remedy = "Producers that move there will write keys to other partitions: copy to a topic "
                                       "with the source's partition count"});
  else if (topic.refused_partitions)
    lines.Add(topic.target,
              {.health = IsRetriable(topic.refused_partitions->error) ? Health::kWarning : Health::kFailed,
               .what = "the target refuses to add the missing partitions",
               .example = absl::StrCat(counts, "; ", topic.refused_partitions->words),
               .remedy = "Add them there yourself"});
  else
    lines.Add(topic.target, {.health = Health::kOk, .what = "the mirror will add partitions", .example = counts});
}

void PlanSettingsOf(const MovedTopic& topic, const MirrorConfig& config, PlanLines& lines) {
  if (!topic.source_settings) return;  // the check of the permissions has named it
  if (!topic.target_settings)
    return lines.Add(topic.target, {.what = "not known, because the target does not show this client the settings"});
  for (const RefusedSetting& refused : topic.refused_settings)
    lines.Add(topic.target, {.what = absl::StrCat("the copy will not get ", refused.change.name),
                             .example = absl::StrCat(refused.change.value.value_or("the default"), "; ", refused.why),
                             .remedy = "--topic-config chooses another value"});
  for (const std::string& name : topic.ignored_settings)
    lines.Add(topic.target, {.what = absl::StrCat("the target does not describe ", name, ", and may delete earlier"),
                             .example = ValueIn(topic.source_settings, name),
                             .remedy = "verify --complete will need --excuse for these settings"});
  const absl::StatusOr<CopiedSettings> less =
      FindKeptLess(*topic.source_settings, *topic.target_settings, config.setting_rules);
  for (const auto& [name, value] : less.value_or(CopiedSettings()))
    lines.Add(topic.target,
              {.health = config.copy_settings || topic.is_missing() ? Health::kFailed : Health::kWarning,
               .what = absl::StrCat("the target will retain less data than the source, because of ", name),
               .example = absl::StrCat(value.value_or(""), " instead of ", ValueIn(topic.source_settings, name)),
               .remedy = "Have the target allow it, or accept a value with --topic-config"});
  if (ValueIn(topic.target_settings, "message.timestamp.type") == "LogAppendTime")
    lines.Add(topic.target, {.health = Health::kFailed,
                             .what = "the target would overwrite the records' timestamps, so the mirror stops",
                             .remedy = "Give the topic message.timestamp.type=CreateTime there"});
}

void PlanRecordSizeOf(const MovedTopic& topic, const MirrorConfig& config, PlanLines& lines) {
  const RecordSample sample = JoinSamples(topic.at_source);
  int64_t allowed = 0, taken = 0;
  if (!absl::SimpleAtoi(ValueIn(topic.source_settings, kLargestBatchSetting), &allowed)) allowed = 0;
  const bool is_known = absl::SimpleAtoi(ValueIn(topic.target_settings, kLargestBatchSetting), &taken);
  if (!is_known) taken = kUsualLargestBatchBytes;
  const std::string limit = absl::StrCat(is_known ? "the target takes " : "the target probably takes ", taken);
  const std::string remedy = absl::StrCat("Raise ", kLargestBatchSetting, " with --topic-config, or at the target");
  // The mirror splits a batch only to fit it into max.request.size.
  const bool splits = config.limits.produce_bytes < kProduceBytesMax && config.limits.produce_bytes <= taken;
  if (const int64_t seen = splits ? sample.record_bytes_max : sample.batch_bytes_max; seen > taken)
    lines.Add(topic.target, {.health = is_known ? Health::kFailed : Health::kWarning,
                             .what = "the source has records that are too large, at which a partition stops",
                             .example = absl::StrCat("a batch of ", seen, " bytes; ", limit),
                             .remedy = remedy});
  else if (config.limits.produce_bytes < kProduceBytesMax && sample.record_bytes_max > config.limits.produce_bytes)
    lines.Add(topic.target, {.what = "the source has records that are larger than max.request.size",
                             .example = absl::StrCat(sample.record_bytes_max, " bytes"),
                             .remedy = "The mirror still sends them, and the target may close the connection"});
  else if (allowed > taken)
    lines.Add(topic.target,
              {.what = "the source allows larger records than the target, and such a record would stop its partition",
               .example = absl::StrCat(allowed, " bytes; ", limit),
               .remedy = remedy});
}

// Returns the cause and an example; nullopt: none was seen.
std::optional<std::pair<std::string, std::string>> WhyOffsetsDiffer(const MovedTopic& topic,
                                                                    const MirrorConfig& config) {
  for (const SurveyedPartition& partition : topic.at_source) {
    const StartAt* const chosen = FindStart(config.start_at, partition.name);
    if (chosen != nullptr && chosen->place != StartPlace::kBeginning && partition.has_records())
      return std::pair<std::string, std::string>("--start-at leaves records out", "");
    const auto copy = std::ranges::find(topic.at_target, partition.name.partition,
                                        [](const SurveyedPartition& each) { return each.name.partition; });
    const Offset there = copy == topic.at_target.end() ? Offset{0} : copy->end;
    if (partition.is_known() && there >= Offset{0} && partition.start != there)
      return std::pair<std::string, std::string>("the source and target logs begin at different offsets",
                                                 absl::StrCat("partition ", partition.name.partition, " at ",
                                                              partition.start.value, ", its copy at ", there.value));
  }
  const RecordSample sample = JoinSamples(topic.at_source);
  if (sample.has_transactions)
    return std::pair<std::string, std::string>("markers and aborted records of transactions are not copied", "");
  if (sample.has_holes || IsCompacting(ValueIn(topic.source_settings, kCleanupPolicy)))
    return std::pair<std::string, std::string>("compaction removes records before they are copied", "");
  return std::nullopt;
}

void PlanPurgesOf(const MovedTopic& topic, const MirrorConfig& config, PlanLines& lines) {
  if (config.purged.Matches(topic.source).value_or(false)) return;
  const auto has = [&topic](const char* name, const char* value) {
    return ValueIn(topic.source_settings, name) == value;
  };
  const bool keeps_all = has(kCleanupPolicy, "delete") && has("retention.ms", "-1") && has("retention.bytes", "-1");
  const auto has_lost_start = [](const SurveyedPartition& each) { return each.start > Offset{0}; };
  if (absl::EndsWith(topic.source, "-repartition"))
    lines.Add(topic.source, {.what = "Kafka Streams deletes the records that it has read, and the copy would keep them",
                             .remedy = "Add --follow-deletes '.*-repartition'"});
  else if (keeps_all && std::ranges::any_of(topic.at_source, has_lost_start))
    lines.Add(topic.source,
              {.what = "the source deleted records despite unlimited retention, and the target would keep such records",
               .remedy = "If an application purges them, name the topics with --follow-deletes"});
}

}  // namespace

void PlanCopies(const std::vector<MovedTopic>& topics, const MirrorConfig& config, const ReportFinding& report) {
  PlanLines copies, partitions, settings, sizes;
  bool has_copies = false;
  for (const MovedTopic& topic : topics) {
    if (topic.refused_creation) continue;
    has_copies = true;
    PlanOwnerOf(topic, copies);
    PlanPartitionsOf(topic, partitions);
    PlanSettingsOf(topic, config, settings);
    PlanRecordSizeOf(topic, config, sizes);
  }
  if (!has_copies) return;
  copies.Report("copies", "", report);
  partitions.Report("partitions", "all target topics will have the source's partition count", report);
  settings.Report("topic settings", "the target accepts all copied settings", report);
  sizes.Report("record size", "the target takes records as large as the source does", report);
}

void PlanOffsets(const std::vector<MovedTopic>& topics, const MirrorConfig& config, const ReportFinding& report) {
  PlanLines offsets, purges;
  bool has_new_copies = false;
  for (const MovedTopic& topic : topics) {
    PlanPurgesOf(topic, config, purges);
    if (topic.has_records_at_target()) continue;  // its first records may have left the source since
    has_new_copies = true;
    if (const auto why = WhyOffsetsDiffer(topic, config))
      offsets.Add(
          topic.source,
          {.what = absl::StrCat("offsets will differ, because ", why->first),
           .example = why->second,
           .remedy = "Convert offsets that are kept outside Kafka with `mirror translate`, or use --mode link"});
  }
  if (has_new_copies)
    offsets.Report("offsets", "the sampled records will keep their offsets in new target topics", report);
  purges.Report("purges", "", report);
}

void PlanGroups(std::vector<ListedGroup> groups, const MirrorConfig& config, const ReportFinding& report) {
  std::ranges::sort(groups, {}, &ListedGroup::group_id);
  std::vector<std::string> copied, left, share, others;
  for (const ListedGroup& group : groups) {
    if (IsGroupOfMirrors(group)) continue;
    (IsShareGroup(group)                            ? share
     : !CommitsOffsets(group)                       ? others
     : IsCopiedGroup(group, config).value_or(false) ? copied
                                                    : left)
        .push_back(group.group_id);
  }
  const auto add = [&report](const char* check, Health health, const std::vector<std::string>& names,
                             const char* text) {
    if (!names.empty())
      report({.check = check, .health = health, .text = absl::StrCat(ListTopics(names), ": ", text), .groups = names});
  };
  add("consumer groups", Health::kOk, copied,
      config.commit_group_offsets ? "their offsets are copied" : "their offsets go only into checkpoints");
  add("other groups", copied.empty() ? Health::kWarning : Health::kOk, left,
      "their offsets are not copied. Choose groups with --group, or with groups, groups.exclude and "
      "sync.group.offsets.enabled in a "
      "file");
  add("other groups", Health::kOk, others,
      "not copied, because they commit no offsets, like the workers of Kafka Connect");
  add("share groups", Health::kWarning, share, "not copied. Set their start at the target with kafka-share-groups");

  left.insert(left.end(), copied.begin(), copied.end());
  for (const auto& [subject, sentence] : ExplainGroupSelection(config, left))
    report({.check = "other groups", .health = Health::kWarning, .text = sentence});
}

}  // namespace slipstream
