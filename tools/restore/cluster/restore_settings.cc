#include "tools/restore/cluster/restore_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <limits>

#include "log/deletion_settings.h"

namespace slipstream {
namespace {

constexpr char kInSyncReplicasMin[] = "min.insync.replicas";
constexpr uint64_t kDefaultBatchBytesMax = 1'048'588;
// Kafka has the first two from 3.6 on, and the last one before 4.0.
constexpr std::array<const char*, 3> kTimestampLimits = {
    "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"};

int64_t NumberIn(const DescribedSettings& settings, const std::string& name) {
  const auto found = settings.find(name);
  int64_t number = 0;
  return found != settings.end() && absl::SimpleAtoi(found->second.value.value_or(""), &number) ? number : 0;
}

// With more than its replicas a topic takes no record.
void LimitInSyncReplicas(const DescribedSettings& present, int16_t replicas, SettingValues& wanted) {
  int64_t in_sync = NumberIn(present, kInSyncReplicasMin);
  if (wanted.contains(kInSyncReplicasMin) && !absl::SimpleAtoi(wanted.at(kInSyncReplicasMin), &in_sync)) return;
  if (replicas > 0 && in_sync > replicas) wanted[kInSyncReplicasMin] = absl::StrCat(replicas);
}

std::vector<IncrementalAlterableConfig> ChangesToward(const SettingValues& wanted, const DescribedSettings& present) {
  std::vector<IncrementalAlterableConfig> changes;
  for (const auto& [name, value] : wanted)
    if (const auto found = present.find(name);
        found == present.end() || found->second.value != value || !found->second.is_own)
      changes.push_back({name, ConfigOperation::kSet, value});
  return changes;
}

}  // namespace

SettingValues SettingsToCreateWith(const RestoredTopic& topic) {
  SettingValues settings = {{"message.timestamp.type", "CreateTime"}};
  for (const auto& [name, value] : topic.settings)
    if (DecidesAboutDeletion(name) || name == kMaxMessageBytes) settings[name] = value;
  if (topic.batch_bytes_max <= kDefaultBatchBytesMax) return settings;
  // The source may have lowered its limit after it took a batch.
  uint64_t bytes = 0;
  if (!settings.contains(kMaxMessageBytes) || !absl::SimpleAtoi(settings.at(kMaxMessageBytes), &bytes)) bytes = 0;
  settings[kMaxMessageBytes] =
      absl::StrCat(std::min<uint64_t>(std::max(bytes, topic.batch_bytes_max), std::numeric_limits<int32_t>::max()));
  return settings;
}

std::vector<IncrementalAlterableConfig> ChangesBeforeRecords(const RestoredTopic& topic,
                                                             const DescribedSettings& present, int16_t replicas) {
  SettingValues wanted = SettingsToCreateWith(topic);
  constexpr int64_t kNoLimit = std::numeric_limits<int64_t>::max();
  for (const char* name : kTimestampLimits)
    if (present.contains(name) && NumberIn(present, name) < kNoLimit) wanted[name] = absl::StrCat(kNoLimit);
  const auto limit = static_cast<uint64_t>(NumberIn(present, kMaxMessageBytes));
  if (limit > 0 && limit < topic.batch_bytes_max && topic.batch_bytes_max <= kDefaultBatchBytesMax)
    wanted[kMaxMessageBytes] = absl::StrCat(kDefaultBatchBytesMax);
  else if (limit >= topic.batch_bytes_max)
    wanted.erase(kMaxMessageBytes);
  LimitInSyncReplicas(present, replicas, wanted);
  return ChangesToward(wanted, present);
}

std::vector<IncrementalAlterableConfig> ChangesAfterRecords(const RestoredTopic& topic,
                                                            const DescribedSettings& present, int16_t replicas) {
  SettingValues wanted = topic.settings;
  LimitInSyncReplicas(present, replicas, wanted);
  std::vector<IncrementalAlterableConfig> changes = ChangesToward(wanted, present);
  std::vector<std::string> passing = {"message.timestamp.type", kMaxMessageBytes};
  passing.insert(passing.end(), kTimestampLimits.begin(), kTimestampLimits.end());
  for (const std::string& name : passing)
    if (const auto found = present.find(name); !wanted.contains(name) && found != present.end() && found->second.is_own)
      changes.push_back({name, ConfigOperation::kDelete, std::nullopt});
  return changes;
}

}  // namespace slipstream
