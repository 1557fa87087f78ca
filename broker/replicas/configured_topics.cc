#include "broker/replicas/configured_topics.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "log/record/crc32c.h"

namespace slipstream {
namespace {

// One id a line, then a line with their CRC.
std::string FormatConfiguredIds(const std::set<Uuid>& ids) {
  std::string lines;
  for (const Uuid& id : ids) absl::StrAppend(&lines, id.ToString(), "\n");
  return absl::StrCat(lines, Crc32c(std::as_bytes(std::span(lines))), "\n");
}

// Returns nullopt if the file is damaged.
std::optional<std::set<Uuid>> ReadConfiguredIds(FileIo& io, const std::filesystem::path& path) {
  std::set<Uuid> ids;
  if (!io.Exists(path)) return ids;
  const absl::StatusOr<std::string> content = ReadWholeFile(io, path, kLargeFileBytesMax);
  if (!content.ok()) return std::nullopt;

  for (const absl::string_view line : absl::StrSplit(*content, '\n'))
    if (const Uuid id = Uuid::Parse(line).value_or(Uuid{}); !id.IsZero()) ids.insert(id);
  if (FormatConfiguredIds(ids) != *content) return std::nullopt;
  return ids;
}

bool DeletesOrCompacts(const LogConfig& log) {
  const bool has_limit = log.retention_ms.count() >= 0 || log.retention_bytes >= 0;
  return log.MayCompact() || (log.MayDeleteOld() && has_limit);
}

TopicConfig KeepingAllRecords(TopicConfig config) {
  config.log.keep_all_records = true;
  return config;
}

}  // namespace

ConfiguredTopics::ConfiguredTopics(BrokerId self, const TopicConfig& defaults, LogManager& logs,
                                   const ReplicaFences& fences, Notice notice)
    : self_(self), defaults_(defaults), logs_(logs), fences_(fences), notice_(std::move(notice)) {
  Load();
  Save();
}

void ConfiguredTopics::Load() {
  std::vector<std::optional<std::set<Uuid>>> files;
  std::set<Uuid> listed;
  bool is_damaged = false, needs_file = DeletesOrCompacts(defaults_.log);
  for (const std::filesystem::path& log_dir : logs_.online_directories()) {
    needs_file = needs_file && !logs_.io(log_dir).Exists(log_dir / kFile);
    if (const auto& ids = files.emplace_back(ReadConfiguredIds(logs_.io(log_dir), log_dir / kFile))) {
      listed.insert(ids->begin(), ids->end());
      continue;
    }
    is_damaged = true;
    notice_({.kind = NoticeKind::kLogDir,
             .severity = NoticeSeverity::kWarning,
             .text = absl::StrCat((log_dir / kFile).native(),
                                  " is damaged, so each stored topic keeps all its records until you call Configure"),
             .trouble = TroubleKind::kStoreDamaged});
  }

  if (!logs_.offline_directories().empty()) stored_ = listed;  // their logs are unknown
  for (const TopicPartition& partition : logs_.partitions()) {
    const Uuid id = logs_.Find(partition)->topic_id().value_or(fences_.FindSoleId(partition));
    if (id.IsZero()) continue;
    Topic& topic = names_[partition.topic].topics[id];
    topic.partitions.emplace(partition.partition, false);
    topic.is_configured = is_damaged || listed.contains(id);
    if (topic.is_configured) stored_.insert(id);
    if (needs_file) waiting_.emplace(id, partition.topic);
  }
  wait_until_ = logs_.clock().Now() + kWaitWithoutFile;
  if (needs_file || std::ranges::any_of(files, [this](const auto& ids) { return ids != stored_; })) ++changes_;
}

void ConfiguredTopics::Configure(const std::string& topic, const TopicConfig& config, const Uuid& topic_id) {
  const std::lock_guard guard(mutex_);
  Name& name = names_[topic];
  if (topic_id.IsZero()) {
    const Uuid current = CurrentId(topic, name);
    name.settings = NamedSettings{.config = config, .owner = current};
    if (!current.IsZero()) name.topics[current].config.reset();
  } else {
    name.topics[topic_id].config = config;
  }

  for (auto& [id, known] : name.topics) {
    if (!topic_id.IsZero() && id != topic_id) continue;
    known.is_configured = true;
    known.is_reported = false;
    UpdateStored(id, known);
  }
}

TopicConfig ConfiguredTopics::ConfigOf(const std::string& topic) {
  const std::lock_guard guard(mutex_);
  Name& name = names_[topic];
  const Uuid id = CurrentId(topic, name);
  if (id.IsZero()) return KeepingAllRecords(name.settings ? name.settings->config : defaults_);
  Topic& known = name.topics[id];
  if (known.config) return *known.config;

  if (name.settings) {
    NamedSettings& settings = *name.settings;
    if (settings.owner.IsZero()) settings.owner = id;  // a state has brought a deleted replica back
    if (!settings.removed.IsZero() && settings.removed != id) {
      ReportOnce(known, NoticeSeverity::kWarning, topic,
                 "was created again, and has the default settings; it keeps all its records until you call Configure");
      return KeepingAllRecords(defaults_);
    }
    if (settings.owner == id) return settings.config;
    ReportOnce(
        known, NoticeSeverity::kWarning, topic,
        "may have the settings of another topic with its name; it keeps all its records until you call Configure");
    return KeepingAllRecords(settings.config);
  }

  if (known.is_configured) {
    ReportOnce(known, NoticeSeverity::kWarning, topic,
               "had its own settings before the restart; it keeps all its records until you call Configure");
    return KeepingAllRecords(defaults_);
  }
  if (waiting_.contains(id) && IsWaiting()) {
    ReportOnce(known, NoticeSeverity::kWarning, topic,
               "may have had its own settings; it keeps all its records for 10 minutes, or until you call Configure");
    return KeepingAllRecords(defaults_);
  }
  if (DeletesOrCompacts(defaults_.log)) {
    ReportOnce(
        known, NoticeSeverity::kWarning, topic,
        "has the default settings, which delete or compact records; call Configure before Become to change them");
  } else if (!stored_.empty()) {  // a program that configures no topic wants the defaults
    ReportOnce(known, NoticeSeverity::kInfo, topic, "has the default settings; call Configure to change them");
  }
  return defaults_;
}

std::vector<std::string> ConfiguredTopics::TopicsThatHaveWaited() const {
  if (IsWaiting()) return {};
  return std::ranges::to<std::vector>(std::views::values(waiting_));
}

void ConfiguredTopics::ReportOnce(Topic& topic, NoticeSeverity severity, const std::string& name, const char* what) {
  if (!std::exchange(topic.is_reported, true))
    notice_({.severity = severity, .text = absl::StrCat("topic ", name, " ", what)});
}

Uuid ConfiguredTopics::CurrentId(const std::string& topic, const Name& name) const {
  const Uuid in_use = fences_.IdInUse(topic);
  return in_use == name.replaced ? name.successor : in_use;
}

void ConfiguredTopics::BeforeApply(const MetadataDelta& delta) {
  const std::lock_guard guard(mutex_);
  for (const StoppedReplica& stop : delta.stopped) NoteId(stop.partition.topic, stop.topic_id);
  for (const AssignedPartition& state : delta.changed) {
    NoteId(state.partition.topic, state.topic_id);
    if (!state.HasReplica(self_)) continue;
    NoteSuccession(state);
    AddReplica(state);  // now, so that the files have the id before the log has a record
  }
}

void ConfiguredTopics::AfterApply(const MetadataDelta& delta, const DeltaResult& result) {
  const std::lock_guard guard(mutex_);
  for (size_t i = 0; i < result.stopped.size(); ++i)
    if (result.stopped[i] == KafkaError::kNone && delta.stopped[i].delete_records) DropReplica(delta.stopped[i]);

  // Adds them again: a removal may have come since BeforeApply.
  for (size_t i = 0; i < result.changed.size(); ++i)
    if (const AssignedPartition& state = delta.changed[i]; result.changed[i] == KafkaError::kNone)
      AddReplica(state).partitions[state.partition.partition] = true;
}

void ConfiguredTopics::NoteId(const std::string& topic, const Uuid& topic_id) {
  const auto name = names_.find(topic);
  if (name == names_.end()) return;
  std::optional<NamedSettings>& settings = name->second.settings;
  if (settings && settings->owner.IsZero() && !fences_.IsTopicDeleted(topic, topic_id)) settings->owner = topic_id;
}

// An embedder may replace the followers of a deleted topic one after the other. The new topic's settings count then.
void ConfiguredTopics::NoteSuccession(const AssignedPartition& state) {
  Name& name = names_[state.partition.topic];
  const Uuid in_use = fences_.IdInUse(state.partition.topic);
  if (state.topic_id == name.replaced) name.replaced = name.successor = Uuid{};
  if (in_use.IsZero() || in_use == state.topic_id) return;

  const ReplicaFence* const fence = fences_.Find(state.partition, in_use);
  if (fence == nullptr || !fence->is_topic_deleted || fences_.IsTopicDeleted(state.partition.topic, state.topic_id))
    return;
  name.replaced = in_use;
  name.successor = state.topic_id;
}

ConfiguredTopics::Topic& ConfiguredTopics::AddReplica(const AssignedPartition& state) {
  Name& name = names_[state.partition.topic];
  Topic& topic = name.topics[state.topic_id];
  topic.partitions.try_emplace(state.partition.partition, false);
  if (name.settings || stored_.contains(state.topic_id)) topic.is_configured = true;
  UpdateStored(state.topic_id, topic);
  return topic;
}

void ConfiguredTopics::DropReplica(const StoppedReplica& stop) {
  const auto name = names_.find(stop.partition.topic);
  if (name == names_.end()) return;
  std::optional<NamedSettings>& settings = name->second.settings;
  for (auto& [id, topic] : name->second.topics) {
    if (!stop.topic_id.IsZero() && id != stop.topic_id) continue;
    const auto dropped = topic.partitions.extract(stop.partition.partition);
    if (dropped.empty()) continue;
    if (dropped.mapped() && settings && settings->removed.IsZero()) settings->removed = stop.topic_id;
    UpdateStored(id, topic);
  }
}

// An id too many does no harm, so a removal alone costs no write.
void ConfiguredTopics::UpdateStored(const Uuid& topic_id, const Topic& topic) {
  if (!topic.is_configured) return;
  if (topic.partitions.empty()) {
    stored_.erase(topic_id);
  } else if (stored_.insert(topic_id).second) {
    ++changes_;
  }
}

bool ConfiguredTopics::NeedsSave() const {
  const std::lock_guard guard(mutex_);
  return IsSaveDue();
}

bool ConfiguredTopics::IsSaveDue() const {
  if (IsWaiting()) return saved_ < changes_ && !stored_.empty();
  return saved_ < changes_ || has_saved_waiting_;
}

void ConfiguredTopics::Save() {
  const std::lock_guard saving(save_mutex_);
  std::unique_lock lock(mutex_);
  if (!IsSaveDue()) return;
  const uint64_t changes = changes_;
  const bool is_waiting = IsWaiting();
  std::set<Uuid> ids = stored_;
  if (is_waiting) ids.insert_range(std::views::keys(waiting_));
  lock.unlock();

  const std::string content = FormatConfiguredIds(ids);
  absl::Status written;
  for (const std::filesystem::path& log_dir : logs_.online_directories())
    written.Update(ReplaceFile(logs_.io(log_dir), log_dir / kFile, content));
  if (!std::exchange(has_failed_, !written.ok()) && !written.ok())
    notice_({.kind = NoticeKind::kLogDir,
             .severity = NoticeSeverity::kError,
             .text = absl::StrCat("the ids of configured topics cannot be stored: ", written.message()),
             .trouble = TroubleOf(written)});

  lock.lock();
  if (!written.ok()) return;
  saved_ = changes;
  has_saved_waiting_ = is_waiting;
}

}  // namespace slipstream
