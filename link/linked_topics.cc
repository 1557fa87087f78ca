#include "link/linked_topics.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "link/promote/chosen_topics.h"
#include "log/check.h"
#include "log/directory_health.h"
#include "log/status.h"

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

void ParseReplicasLine(const std::vector<std::string>& words, LinkedTopics::WantedReplicas& wanted) {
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

}  // namespace

// What one file says.
struct LinkedTopics::Version {
  std::filesystem::path path;
  Content content;
  int64_t changes = std::numeric_limits<int64_t>::max();  // older releases write no number, and only one of the files
};

absl::StatusOr<LinkedTopics::Version> LinkedTopics::Parse(const std::filesystem::path& path, absl::string_view text) {
  Version found{.path = path, .content = {}};
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    if (absl::ConsumePrefix(&line, kChanges)) {
      if (!absl::SimpleAtoi(line, &found.changes)) found.changes = 0;
      continue;
    }
    if (absl::ConsumePrefix(&line, kOwnSettings)) {
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      TopicSettings& settings = found.content.own_settings[words[0]];
      for (size_t i = 1; i < words.size(); ++i)
        settings.insert(std::pair<std::string, std::string>(absl::StrSplit(words[i], absl::MaxSplits('=', 1))));
      continue;
    }
    if (absl::ConsumePrefix(&line, kStartsLine)) {
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      for (size_t i = 1; i < words.size(); ++i) {
        const std::pair<std::string, std::string> start = absl::StrSplit(words[i], '=');
        int32_t partition = 0;
        if (Offset offset; absl::SimpleAtoi(start.first, &partition) && absl::SimpleAtoi(start.second, &offset.value))
          found.content.starts[words[0]][partition] = offset;
      }
      continue;
    }
    if (absl::ConsumePrefix(&line, kFinishedLine)) {
      const std::pair<std::string, std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 1));
      if (std::optional<PromotedTopic> topic = ParsePromotedTopic(words.second))
        found.content.finished[words.first] = *std::move(topic);
      continue;
    }
    if (absl::ConsumePrefix(&line, kEndsLine)) {
      const std::pair<std::string, std::string> words = absl::StrSplit(line, ' ');
      if (const auto topic = found.content.finished.find(words.first); topic != found.content.finished.end())
        topic->second.ends = ParseEndsWord(words.second).value_or(std::vector<Offset>());
      continue;
    }
    if (absl::ConsumePrefix(&line, kLostLine)) {
      ParseLostLine(absl::StrSplit(line, ' '), found.content.lost);
      continue;
    }
    if (absl::ConsumePrefix(&line, kTroubleLine)) {
      const std::pair<std::string, std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 1));
      found.content.troubles[words.first] = words.second;
      continue;
    }
    if (absl::ConsumePrefix(&line, kOvercompactedLine)) {
      found.content.overcompacted.emplace(line);
      continue;
    }
    if (absl::ConsumePrefix(&line, kReplicasLine)) {
      ParseReplicasLine(absl::StrSplit(line, ' '), found.content.wanted_replicas);
      continue;
    }
    if (line.empty() || line.front() == '#') continue;
    if (line == kHandingOver) {
      found.content.has_cut_over_begun = true;
      continue;
    }
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() > 4 && words[0] == kPromotedLine) {
      std::optional<PromotedTopic> promoted = ParsePromotedLine(words);
      if (!promoted)
        return absl::DataLossError(absl::StrCat(path.string(), ": line ", number, ": '", line,
                                                "' is damaged; if you remove it, what is stored in the target counts"));
      found.content.promoted[words[1]] = *std::move(promoted);
      continue;
    }
    const absl::StatusOr<Uuid> id = words.size() == 4 ? Uuid::Parse(words[3]) : absl::InvalidArgumentError("");
    if (!id.ok())
      return absl::DataLossError(absl::StrCat(path.string(), ": line ", number, ": '", line,
                                              "' is not TOPIC SOURCE-CLUSTER SOURCE-TOPIC SOURCE-TOPIC-ID; correct the "
                                              "line or remove it"));
    found.content.topics[words[0]] = {words[1], words[2], *id};
  }
  return found;
}

absl::StatusOr<bool> LinkedTopics::AnyIn(FileIo& io, const std::vector<std::filesystem::path>& log_dirs) {
  for (const std::filesystem::path& log_dir : log_dirs) {
    const absl::StatusOr<std::string> text = ReadWholeFile(io, log_dir / kFile);
    if (absl::IsNotFound(text.status()) || IsDiskFailure(text.status())) continue;
    if (!text.ok()) return text.status();
    SLIP_ASSIGN_OR_RETURN(const Version version, Parse(log_dir / kFile, *text));
    if (!version.content.topics.empty()) return true;
  }
  return false;
}

absl::Status LinkedTopics::Open(FileIo& io, const std::vector<std::filesystem::path>& log_dirs) {
  SLIP_CHECK(!log_dirs.empty());
  io_ = &io;
  SLIP_ASSIGN_OR_RETURN(const bool all_have_it, Load(io, log_dirs));
  const absl::Status copied = all_have_it ? absl::OkStatus() : Write(content_);
  return absl::IsResourceExhausted(copied) ? absl::OkStatus() : copied;  // the next start tries again
}

absl::Status LinkedTopics::Read(FileIo& io, const std::vector<std::filesystem::path>& log_dirs) {
  return Load(io, log_dirs).status();
}

absl::StatusOr<bool> LinkedTopics::Load(FileIo& io, const std::vector<std::filesystem::path>& log_dirs) {
  std::vector<Version> versions;
  for (const std::filesystem::path& log_dir : log_dirs) {
    paths_.push_back(log_dir / kFile);
    if (!io.Exists(paths_.back())) continue;
    SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(io, paths_.back()));
    SLIP_ASSIGN_OR_RETURN(Version version, Parse(paths_.back(), text));
    versions.push_back(std::move(version));
  }
  if (versions.empty()) return true;
  const auto newest = std::ranges::max_element(versions, {}, &Version::changes);
  content_ = newest->content;
  bool all_have_it = versions.size() == paths_.size();
  for (const Version& version : versions) {
    if (version.changes < std::numeric_limits<int64_t>::max()) changes_ = std::max(changes_, version.changes);
    all_have_it = all_have_it && version.changes == newest->changes;
    // Each was written while the other's disk was offline.
    if (version.changes == newest->changes && version.content != content_)
      return absl::DataLossError(absl::StrCat(newest->path.string(), " and ", version.path.string(),
                                              " differ, and none is newer: remove the one that is wrong"));
  }
  return all_have_it;
}

absl::Status LinkedTopics::Add(const std::map<std::string, LinkedTopic>& topics) {
  Content changed = content_;
  for (const auto& [name, topic] : topics) {
    changed.topics[name] = topic;
    changed.starts.erase(name);
    changed.finished.erase(name);
    changed.overcompacted.erase(name);
  }
  std::erase_if(changed.lost, [&topics](const auto& lost) { return topics.contains(lost.first.topic); });
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::NoteSourceId(const std::string& topic, const Uuid& id) {
  Content changed = content_;
  changed.topics.at(topic).source_topic_id = id;
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BeginCutOver(bool of_all, const PromotedTopics& promoted) {
  Content changed = content_;
  changed.has_cut_over_begun = changed.has_cut_over_begun || of_all;
  changed.promoted.insert(promoted.begin(), promoted.end());
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::EndCutOver() {
  Content changed{.own_settings = content_.own_settings};  // of topics that are still to be given back
  changed.finished = content_.finished;
  changed.wanted_replicas = content_.wanted_replicas;
  changed.lost = content_.lost;
  for (const auto& [name, link] : content_.topics) changed.own_settings.erase(name);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::NoteFinished(const PromotedTopics& topics) {
  Content changed = content_;
  for (const auto& [name, topic] : topics) changed.finished[name] = topic;
  return Replace(std::move(changed));
}

PromotedTopics LinkedTopics::HandedOver() const {
  PromotedTopics all = content_.promoted;
  all.insert(content_.finished.begin(), content_.finished.end());
  return all;
}

std::optional<std::string> LinkedTopics::DescribeCompleted(const TopicPatterns& patterns) const {
  if (patterns.size() > 0) {
    const absl::StatusOr<ChoiceToPromote> choice = ChooseTopics(patterns, content_.topics, HandedOver());
    if (!choice.ok() || !choice->copies.empty()) return std::nullopt;
    return absl::StrCat("promoted already: ", ListSomeNames(choice->promoted_before));
  }
  if (!content_.topics.empty() || content_.finished.empty()) return std::nullopt;
  std::vector<std::string> names;
  names.reserve(content_.finished.size());
  for (const auto& [name, topic] : content_.finished) names.push_back(name);
  return absl::StrCat("the cut-over is complete: an earlier run has promoted ", ListSomeNames(names));
}

absl::Status LinkedTopics::SetWantedReplicas(WantedReplicas wanted) {
  if (wanted == content_.wanted_replicas) return absl::OkStatus();
  Content changed = content_;
  changed.wanted_replicas = std::move(wanted);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::SetLost(LostPartitions lost) {
  Content changed = content_;
  changed.lost = std::move(lost);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::AddPromoted(const PromotedTopics& complete, const PromotedTopics& begun) {
  Content changed = content_;
  changed.promoted.insert(complete.begin(), complete.end());
  changed.promoted.insert(begun.begin(), begun.end());
  for (const auto& [name, topic] : begun) changed.topics[name] = topic.link;
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::ForgetPromoted(const std::vector<std::string>& topics) {
  if (topics.empty()) return absl::OkStatus();
  Content changed = content_;
  for (const std::string& name : topics) changed.promoted.erase(name);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::Remove(const std::vector<std::string>& topics) {
  Content changed = content_;
  for (const std::string& name : topics) {
    changed.topics.erase(name);
    changed.own_settings.erase(name);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::KeepSettings(std::map<std::string, TopicSettings> topics) {
  for (auto& [name, settings] : topics)
    for (auto& [setting, value] : settings) std::erase_if(value, absl::ascii_isspace);  // as in "compact, delete"
  Content changed = content_;
  changed.own_settings.merge(std::move(topics));
  return Replace(std::move(changed));
}

bool LinkedTopics::IsBeingTakenOver(const std::string& topic) const {
  const auto own = content_.own_settings.find(topic);
  return own != content_.own_settings.end() && own->second.contains(kWasEmpty) && content_.topics.contains(topic);
}

absl::Status LinkedTopics::ForgetSettings(const std::vector<std::string>& topics) {
  Content changed = content_;
  for (const std::string& name : topics) changed.own_settings.erase(name);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::GiveBack(const std::string& topic) {
  Content changed = content_;
  changed.topics.erase(topic);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::NoteStarts(const std::map<std::string, Starts>& topics) {
  if (topics.empty()) return absl::OkStatus();
  Content changed = content_;
  for (const auto& [name, starts] : topics) changed.starts[name].insert(starts.begin(), starts.end());
  return Replace(std::move(changed));
}

LinkedTopics::Starts LinkedTopics::StartsOf(const std::string& topic) const {
  const auto found = content_.starts.find(topic);
  return found == content_.starts.end() ? Starts() : found->second;
}

absl::Status LinkedTopics::SetTroubles(Troubles troubles) {
  for (auto& [name, text] : troubles) std::ranges::replace(text, '\n', ' ');
  if (troubles == content_.troubles) return absl::OkStatus();
  Content changed = content_;
  changed.troubles = std::move(troubles);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::NoteOvercompacted(const std::vector<std::string>& topics) {
  for (const std::string& name : topics)
    if (content_.topics.contains(name) && content_.overcompacted.insert(name).second) has_unwritten_ = true;
  return has_unwritten_ ? Write(content_) : absl::OkStatus();
}

absl::Status LinkedTopics::Replace(Content content) {
  std::erase_if(content.overcompacted, [&content](const std::string& name) { return !content.topics.contains(name); });
  std::erase_if(content.troubles, [&content](const auto& topic) { return !content.topics.contains(topic.first); });
  std::erase_if(content.starts, [&content](const auto& topic) { return !content.topics.contains(topic.first); });
  content.has_cut_over_begun = content.has_cut_over_begun && !content.topics.empty();
  if (content == content_) return absl::OkStatus();
  const absl::Status replaced = Write(content);
  if (replaced.ok())
    content_ = std::move(content);
  else
    (void)Write(content_);  // or the next start may take the change for done
  return replaced;
}

// Leaves out log dirs that are lost, as long as there is another one.
absl::Status LinkedTopics::Write(const Content& content) {
  std::string text = absl::StrCat(kHeader, kChanges, ++changes_, "\n");
  if (content.has_cut_over_begun) absl::StrAppend(&text, kHandingOver, "\n");
  for (const auto& [name, topic] : content.topics)
    absl::StrAppend(&text, name, " ", topic.source_cluster, " ", topic.source_topic, " ",
                    topic.source_topic_id.ToString(), "\n");
  for (const auto& [name, topic] : content.promoted)
    absl::StrAppend(&text, kPromotedLine, " ", name, " ", PrintEndsWord(topic.ends), " ", PrintPromotedTopic(topic),
                    "\n");
  for (const auto& [name, settings] : content.own_settings) {
    absl::StrAppend(&text, kOwnSettings, name);
    for (const auto& [setting, value] : settings) absl::StrAppend(&text, " ", setting, "=", value);
    absl::StrAppend(&text, "\n");
  }
  for (const auto& [name, starts] : content.starts) {
    absl::StrAppend(&text, kStartsLine, name);
    for (const auto& [partition, start] : starts) absl::StrAppend(&text, " ", partition, "=", start.value);
    absl::StrAppend(&text, "\n");
  }
  for (const auto& [name, topic] : content.finished) {
    absl::StrAppend(&text, kFinishedLine, name, " ", PrintPromotedTopic(topic), "\n");
    if (!topic.ends.empty()) absl::StrAppend(&text, kEndsLine, name, " ", PrintEndsWord(topic.ends), "\n");
  }
  for (const auto& [partition, replicas] : content.wanted_replicas)
    absl::StrAppend(&text, kReplicasLine, partition.topic, " ", partition.partition, " ", PrintBrokerWords(replicas),
                    "\n");
  for (const auto& [partition, each] : content.lost)
    absl::StrAppend(&text, kLostLine, partition.topic, " ", partition.partition, " ", each.topic_id.ToString(), " ",
                    each.end.value, " ", PrintBrokerWords(each.replicas), "\n");
  for (const auto& [name, why] : content.troubles) absl::StrAppend(&text, kTroubleLine, name, " ", why, "\n");
  for (const std::string& name : content.overcompacted) absl::StrAppend(&text, kOvercompactedLine, name, "\n");
  absl::Status lost;
  bool is_written = false;
  for (const std::filesystem::path& path : paths_) {
    const absl::Status replaced = ReplaceFile(*io_, path, text);
    if (!replaced.ok() && !IsDiskFailure(replaced) && !absl::IsNotFound(replaced)) return replaced;
    is_written = is_written || replaced.ok();
    lost.Update(replaced);
  }
  if (is_written) has_unwritten_ = false;
  return is_written ? absl::OkStatus() : lost;
}

const LinkedTopic* LinkedTopics::Find(const std::string& topic) const {
  const auto found = content_.topics.find(topic);
  return found == content_.topics.end() ? nullptr : &found->second;
}

}  // namespace slipstream
