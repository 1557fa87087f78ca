#include "tests/sim/mirror/topic_changes.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/deletion_settings.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream::mirror_sim {
namespace {

constexpr char kRetentionMs[] = "retention.ms", kSegmentMs[] = "segment.ms";
constexpr char kMinInSync[] = "min.insync.replicas";  // a mirror does not copy it
constexpr int64_t kDayMs = 86'400'000, kDaysMax = 14;

}  // namespace

TopicChanges::TopicChanges(World& world, bool are_compacted) : world_(world), are_compacted_(are_compacted) {
  Random& random = world.random();
  for (ModelCluster* const cluster : {&world.source(), &world.target()})
    cluster->defaults() = {{kCleanupPolicy, "delete"},
                           {"delete.retention.ms", absl::StrCat(kDayMs)},
                           {"message.timestamp.type", "CreateTime"},
                           {kMinInSync, "1"},
                           {kRetentionMs, absl::StrCat(random.Between(1, kDaysMax) * kDayMs)},
                           {kSegmentMs, absl::StrCat(kDayMs)}};
  Create(kTopic, static_cast<int32_t>(random.Between(1, world.source().partitions_max() - 1)));
}

void TopicChanges::Create(const std::string& topic, int32_t partitions) {
  world_.trace().Tell("topic ", topic, " appears with ", partitions, " partitions");
  world_.source().AddTopic(topic, partitions, {});
  if (are_compacted_) world_.source().topics().at(topic).settings[kCleanupPolicy] = "compact,delete";
}

void TopicChanges::Grow(const std::string& topic, int32_t partitions) {
  if (world_.source().PartitionsOf(topic) == partitions) return;
  world_.source().GrowTopic(topic, partitions);
  world_.trace().Tell("topic ", topic, " grows to ", partitions, " partitions");
}

void TopicChanges::Set(const std::string& topic, const std::string& name, int64_t value) {
  ModelSettings& settings = world_.source().topics().at(topic).settings;
  if (value == 0)
    settings.erase(name);
  else
    settings[name] = absl::StrCat(value);
  world_.trace().Tell("topic ", topic, " gets ", name, "=", world_.source().SettingOf(topic, name));
}

void TopicChanges::ChangeOne() {
  Random& random = world_.random();
  ModelCluster& source = world_.source();
  const int32_t most = source.partitions_max() - 1;
  const int64_t log = random.Between(0, std::ssize(source.logs()) - source.partitions_max() - 1);
  const std::string topic = source.NameOf(static_cast<int32_t>(log)).topic;
  if (!source.topics().contains(topic)) return Create(topic, static_cast<int32_t>(random.Between(1, most)));
  const int64_t value = random.Chance({1, 4}) ? 0 : random.Between(1, kDaysMax) * kDayMs;
  switch (random.Below(5)) {
    case 0: return Grow(topic, static_cast<int32_t>(random.Between(source.PartitionsOf(topic), most)));
    case 1: return Set(topic, kSegmentMs, value);
    case 2: return Set(topic, kMinInSync, 2);
    default: return Set(topic, kRetentionMs, value);
  }
}

void TopicChanges::ChangeAll() {
  ModelCluster& source = world_.source();
  may_keep_longer_ = false;
  for (int32_t log = 0; std::cmp_less(log, source.logs().size()); log += source.partitions_max()) {
    const std::string topic = source.NameOf(log).topic;
    if (!source.topics().contains(topic)) Create(topic, source.partitions_max());
    Grow(topic, source.partitions_max());
    Set(topic, kRetentionMs, 2 * kDaysMax * kDayMs);
    Set(topic, kSegmentMs, source.topics().at(topic).settings.contains(kSegmentMs) ? 0 : 2 * kDayMs);
  }
}

void TopicChanges::ShortenRetention() {
  for (const auto& [name, topic] : world_.source().topics())
    Set(name, kRetentionMs, world_.random().Between(1, kDaysMax) * kDayMs);
}

std::string TopicChanges::FindMissing() const {
  ModelCluster &source = world_.source(), &target = world_.target();
  for (const auto& [topic, original] : source.topics()) {
    if (!target.topics().contains(topic)) return absl::StrCat("the target lacks topic ", topic);
    if (target.PartitionsOf(topic) != source.PartitionsOf(topic))
      return absl::StrCat(topic, " has ", target.PartitionsOf(topic), " of ", source.PartitionsOf(topic),
                          " partitions");
    for (const auto& [name, inherited] : target.defaults()) {
      const std::string& wanted = name == kMinInSync ? inherited : source.SettingOf(topic, name);
      const std::string& there = target.SettingOf(topic, name);
      if (there == wanted || (name == kRetentionMs && may_keep_longer_ && std::stoll(there) > std::stoll(wanted)))
        continue;
      return absl::StrCat(topic, " has ", name, "=", there, " at the target, not ", wanted);
    }
  }
  return "";
}

std::string TopicChanges::FindUnnotedRetention() const {
  ModelCluster& target = world_.target();
  const GroupOffsets& notes = target.offsets(kOriginsGroup);
  for (const auto& [name, topic] : target.topics()) {
    const auto note = notes.find({name, 0});
    if (note == notes.end() ||
        ParseNote(note->second.metadata).given[kRetentionMs] != target.SettingOf(name, kRetentionMs))
      return absl::StrCat("no note says that a mirror has given ", name, " its retention");
  }
  return "";
}

}  // namespace slipstream::mirror_sim
