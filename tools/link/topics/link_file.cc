#include "tools/link/topics/link_file.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr char kHeader[] =
    "# Topics that slipstream mirror --mode link writes: TOPIC SOURCE-CLUSTER SOURCE-TOPIC SOURCE-TOPIC-ID\n";
constexpr char kChanges[] = "#changes ";  // then how often the files were written: the highest number is the newest
constexpr char kHandingOver[] = "handing-over";  // a line of its own: a cut-over of all topics has begun
// Then TOPIC END,END... and the words of PrintPromotedTopic. Releases that do not know such lines refuse the file.
constexpr char kPromotedLine[] = "promoted";
// Then TOPIC NAME=VALUE... Releases that do not know such lines take them for comments.
constexpr char kOwnSettings[] = "#own-settings ";
constexpr char kStartsLine[] = "#starts ";                // then TOPIC PARTITION=OFFSET...; likewise
constexpr char kFinishedLine[] = "#finished ";            // then TOPIC and the words of PrintPromotedTopic; likewise
constexpr char kReplicasLine[] = "#replicas ";            // then TOPIC PARTITION BROKER...; likewise
constexpr char kEndsLine[] = "#ends ";                    // then TOPIC END,END..., after its kFinishedLine; likewise
constexpr char kLostLine[] = "#lost ";                    // then TOPIC PARTITION TOPIC-ID END BROKER...; likewise
constexpr char kTroubleLine[] = "#trouble ";              // then TOPIC TEXT; likewise
constexpr char kOvercompactedLine[] = "#overcompacted ";  // then TOPIC; likewise
constexpr char kWasEmpty[] = "slipstream.was-empty";      // a NAME in kOwnSettings that is no setting

// Returns the brokers that the words from `first` on name; none if one of them is no number.
std::vector<BrokerId> ParseBrokerWords(const std::vector<std::string>& words, size_t first) {
  std::vector<BrokerId> brokers;
  for (size_t i = first; i < words.size(); ++i)
    if (!absl::SimpleAtoi(words[i], &brokers.emplace_back().value)) return {};
  return brokers;
}

std::string PrintBrokerWords(const std::vector<BrokerId>& brokers) {
  return absl::StrJoin(brokers, " ", [](std::string* out, BrokerId broker) { absl::StrAppend(out, broker.value); });
}

std::optional<std::vector<Offset>> ParseEndsWord(absl::string_view word) {
  std::vector<Offset> ends;
  for (const absl::string_view end : absl::StrSplit(word, ',', absl::SkipEmpty()))
    if (!absl::SimpleAtoi(end, &ends.emplace_back().value)) return std::nullopt;
  return ends;
}

std::string PrintEndsWord(const std::vector<Offset>& ends) {
  return absl::StrJoin(ends, ",", [](std::string* out, Offset end) { absl::StrAppend(out, end.value); });
}

void ParseReplicasLine(const std::vector<std::string>& words, LinkFile::WantedReplicas& wanted) {
  TopicPartition partition{words[0], 0};
  std::vector<BrokerId> replicas = ParseBrokerWords(words, 2);
  if (!replicas.empty() && absl::SimpleAtoi(words[1], &partition.partition)) wanted[partition] = std::move(replicas);
}

void ParseLostLine(const std::vector<std::string>& words, LostPartitions& lost) {
  TopicPartition partition{words[0], 0};
  std::vector<BrokerId> replicas = ParseBrokerWords(words, 4);
  if (replicas.empty() || !absl::SimpleAtoi(words[1], &partition.partition)) return;
  const absl::StatusOr<Uuid> id = Uuid::Parse(words[2]);
  if (Offset end; id.ok() && absl::SimpleAtoi(words[3], &end.value)) lost[partition] = {*id, end, std::move(replicas)};
}

std::optional<PromotedTopic> ParsePromotedLine(const std::vector<std::string>& words) {
  std::optional<PromotedTopic> topic = ParsePromotedTopic(absl::StrJoin(words.begin() + 3, words.end(), " "));
  std::optional<std::vector<Offset>> ends = ParseEndsWord(words[2]);
  if (!topic || !ends) return std::nullopt;
  topic->ends = *std::move(ends);
  return topic;
}

SettingsBeforeLink ParseOwnSettings(absl::string_view words) {
  SettingsBeforeLink own;
  for (const absl::string_view word : absl::StrSplit(words, ' ', absl::SkipEmpty()))
    own.settings.insert(std::pair<std::string, std::string>(absl::StrSplit(word, absl::MaxSplits('=', 1))));
  own.seemed_empty = own.settings.erase(kWasEmpty) > 0;
  return own;
}

std::string PrintOwnSettings(SettingsBeforeLink own) {
  if (own.seemed_empty) own.settings[kWasEmpty] = "true";
  std::string words;
  for (const auto& [setting, value] : own.settings) absl::StrAppend(&words, " ", setting, "=", value);
  return words;
}

std::map<int32_t, Offset> ParseStartWords(absl::string_view words) {
  std::map<int32_t, Offset> starts;
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    const std::pair<std::string, std::string> start = absl::StrSplit(word, '=');
    int32_t partition = 0;
    if (Offset offset; absl::SimpleAtoi(start.first, &partition) && absl::SimpleAtoi(start.second, &offset.value))
      starts[partition] = offset;
  }
  return starts;
}

std::string PrintStartWords(const std::map<int32_t, Offset>& starts) {
  std::string words;
  for (const auto& [partition, start] : starts) absl::StrAppend(&words, " ", partition, "=", start.value);
  return words;
}

// Parses a line that begins with '#'. An unknown or damaged one counts as a comment.
void ParseOptionalLine(absl::string_view line, LinkFileVersion& version) {
  const absl::string_view kind = line.substr(0, line.find(' ') + 1);  // with its space
  line.remove_prefix(kind.size());
  const std::pair<std::string, std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 1));
  const auto& [topic, rest] = words;

  LinkFile& file = version.content;
  if (kind == kChanges) {
    if (!absl::SimpleAtoi(line, &version.changes)) version.changes = 0;
  } else if (kind == kOwnSettings) {
    file.topics[topic].own = ParseOwnSettings(rest);
  } else if (kind == kStartsLine) {
    file.topics[topic].starts = ParseStartWords(rest);
  } else if (kind == kFinishedLine) {
    file.topics[topic].finished = ParsePromotedTopic(rest);
  } else if (kind == kEndsLine) {
    if (std::optional<PromotedTopic>& finished = file.topics[topic].finished)
      finished->ends = ParseEndsWord(rest).value_or(std::vector<Offset>());
  } else if (kind == kTroubleLine) {
    file.topics[topic].trouble = rest;
  } else if (kind == kOvercompactedLine) {
    file.topics[topic].is_overcompacted = true;
  } else if (kind == kReplicasLine) {
    ParseReplicasLine(absl::StrSplit(line, ' '), file.wanted_replicas);
  } else if (kind == kLostLine) {
    ParseLostLine(absl::StrSplit(line, ' '), file.lost);
  }
}

absl::Status ParseRequiredLine(absl::string_view line, LinkFile& file) {
  if (line == kHandingOver) {
    file.has_cut_over_begun = true;
    return absl::OkStatus();
  }

  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  if (words.size() > 4 && words[0] == kPromotedLine) {
    std::optional<PromotedTopic> promoted = ParsePromotedLine(words);
    if (!promoted)
      return absl::DataLossError(absl::StrCat(
          "'", line, "' is damaged; if you remove this line, the link uses the state saved in the target"));
    file.topics[words[1]].promoted = std::move(promoted);
    return absl::OkStatus();
  }

  const absl::StatusOr<Uuid> id = words.size() == 4 ? Uuid::Parse(words[3]) : absl::InvalidArgumentError("");
  if (!id.ok())
    return absl::DataLossError(absl::StrCat(
        "'", line, "' is not TOPIC SOURCE-CLUSTER SOURCE-TOPIC SOURCE-TOPIC-ID; correct the line or remove it"));
  file.topics[words[0]].link = LinkedTopic{words[1], words[2], *id};
  return absl::OkStatus();
}

}  // namespace

const char* NameOf(LinkState state) {
  switch (state) {
    case LinkState::kUnlinked: return "unlinked";
    case LinkState::kBorrowed: return "borrowed";
    case LinkState::kProvingEmpty: return "proving-empty";
    case LinkState::kCopy: return "copy";
    case LinkState::kFailback: return "failback";
    case LinkState::kPromoting: return "promoting";
    case LinkState::kPromoted: return "promoted";
    case LinkState::kFinished: return "finished";
  }
  return "unknown";
}

LinkState StoredStateOf(const LinkEntry& entry) {
  if (entry.promoted) return entry.link ? LinkState::kPromoting : LinkState::kPromoted;
  if (entry.link && entry.own) return entry.own->seemed_empty ? LinkState::kProvingEmpty : LinkState::kFailback;
  if (entry.link) return LinkState::kCopy;
  if (entry.own) return LinkState::kBorrowed;
  return entry.finished ? LinkState::kFinished : LinkState::kUnlinked;
}

bool LinkFile::HasLinkedTopics() const {
  return std::ranges::any_of(topics, [](const auto& topic) { return topic.second.link.has_value(); });
}

void LinkFile::DropUnlinked() {
  std::erase_if(topics, [](const auto& topic) { return topic.second.state == LinkState::kUnlinked; });
  for (auto& [name, entry] : topics) {
    if (entry.link) continue;
    entry.starts.clear();
    entry.trouble.clear();
    entry.is_overcompacted = false;
  }
}

std::string PrintLinkFile(const LinkFile& file, int64_t changes) {
  // The lines of one kind stand together.
  std::string links, promoted, own, starts, finished, troubles, overcompacted;
  for (const auto& [name, entry] : file.topics) {
    if (entry.link)
      absl::StrAppend(&links, name, " ", entry.link->source_cluster, " ", entry.link->source_topic, " ",
                      entry.link->source_topic_id.ToString(), "\n");
    if (entry.promoted)
      absl::StrAppend(&promoted, kPromotedLine, " ", name, " ", PrintEndsWord(entry.promoted->ends), " ",
                      PrintPromotedTopic(*entry.promoted), "\n");
    if (entry.own) absl::StrAppend(&own, kOwnSettings, name, PrintOwnSettings(*entry.own), "\n");
    if (!entry.starts.empty()) absl::StrAppend(&starts, kStartsLine, name, PrintStartWords(entry.starts), "\n");
    if (entry.finished) absl::StrAppend(&finished, kFinishedLine, name, " ", PrintPromotedTopic(*entry.finished), "\n");
    if (entry.finished && !entry.finished->ends.empty())
      absl::StrAppend(&finished, kEndsLine, name, " ", PrintEndsWord(entry.finished->ends), "\n");
    if (!entry.trouble.empty()) absl::StrAppend(&troubles, kTroubleLine, name, " ", entry.trouble, "\n");
    if (entry.is_overcompacted) absl::StrAppend(&overcompacted, kOvercompactedLine, name, "\n");
  }

  std::string text = absl::StrCat(kHeader, kChanges, changes, "\n");
  if (file.has_cut_over_begun) absl::StrAppend(&text, kHandingOver, "\n");
  absl::StrAppend(&text, links, promoted, own, starts, finished);
  for (const auto& [partition, replicas] : file.wanted_replicas)
    absl::StrAppend(&text, kReplicasLine, partition.topic, " ", partition.partition, " ", PrintBrokerWords(replicas),
                    "\n");
  for (const auto& [partition, each] : file.lost)
    absl::StrAppend(&text, kLostLine, partition.topic, " ", partition.partition, " ", each.topic_id.ToString(), " ",
                    each.end.value, " ", PrintBrokerWords(each.replicas), "\n");
  absl::StrAppend(&text, troubles, overcompacted);
  return text;
}

absl::StatusOr<LinkFileVersion> ParseLinkFile(absl::string_view text) {
  LinkFileVersion version;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    if (line.empty()) continue;
    if (line.front() == '#')
      ParseOptionalLine(line, version);
    else
      SLIP_RETURN_IF_ERROR(Annotate(ParseRequiredLine(line, version.content), absl::StrCat("line ", number)));
  }

  for (auto& [name, entry] : version.content.topics) entry.state = StoredStateOf(entry);
  version.content.DropUnlinked();
  return version;
}

}  // namespace slipstream
