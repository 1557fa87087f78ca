#include "broker/groups/group_offsets.h"

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <optional>
#include <utility>

#include "log/base/status.h"
#include "log/dir/meta_properties.h"

namespace slipstream {
namespace {

constexpr int64_t kMinute = 60'000;

// Consumers commit every few seconds, also where nothing has changed. So times are rounded up to a minute.
Timestamp RoundUp(Timestamp time) { return {(time.value + kMinute - 1) / kMinute * kMinute}; }

// Reads the text that the first releases wrote: a line for each commit, with GROUP, TOPIC, PARTITION, OFFSET, LEADER
// EPOCH and METADATA. The last line for a partition counts; with offset -1 there is none.
absl::StatusOr<std::map<std::string, GroupOffsets::OfGroup>> ReadOldOffsets(absl::string_view content) {
  std::map<std::string, GroupOffsets::OfGroup> groups;
  content = content.substr(0, content.rfind('\n') + 1);  // a crash may have left half a line
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(content, '\n')) {
    ++number;
    if (line.empty() || line.front() == '#') continue;
    const std::vector<absl::string_view> words = absl::StrSplit(line, '\t');
    std::string group;
    TopicPartition partition;
    GroupOffset committed;
    const bool is_right =
        words.size() == 6 && absl::CUnescape(words[0], &group) && absl::SimpleAtoi(words[2], &partition.partition) &&
        absl::SimpleAtoi(words[3], &committed.offset.value) &&
        absl::SimpleAtoi(words[4], &committed.leader_epoch.value) && absl::CUnescape(words[5], &committed.metadata);
    if (!is_right)
      return absl::DataLossError(
          absl::StrCat("line ", number, ": '", line,
                       "' does not have the format shown in the file's first line; correct the line or remove it"));
    partition.topic = std::string(words[1]);
    if (committed.offset < Offset{0}) {
      groups[group].erase(partition);
    } else {
      groups[group][partition] = std::move(committed);
    }
  }
  return groups;
}

}  // namespace

absl::StatusOr<GroupOffsets::States> GroupOffsets::States::Open(StateBackend& backend) {
  SLIP_ASSIGN_OR_RETURN(auto groups, decltype(States::groups)::Open(backend, "groups"));
  SLIP_ASSIGN_OR_RETURN(auto offsets, decltype(States::offsets)::Open(backend, "group-offsets"));
  return States{std::move(groups), std::move(offsets)};
}

absl::StatusOr<std::unique_ptr<GroupOffsets>> GroupOffsets::Open(FileIo& io, const std::filesystem::path& log_dir,
                                                                 Clock& clock) {
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> meta, ReadMetaProperties(io, log_dir));
  const std::string cluster = meta ? meta->cluster_id : "";
  SLIP_ASSIGN_OR_RETURN(
      std::unique_ptr<HeapBackend> backend,
      HeapBackend::Open(io, log_dir / kFile, {.clock = [&clock] { return clock.WallTime(); }, .log_dirs = {}},
                        [&](absl::string_view old, HeapBackend& into) { return TakeOver(old, cluster, into); }));
  SLIP_ASSIGN_OR_RETURN(States states, States::Open(*backend));
  std::unique_ptr<GroupOffsets> offsets(new GroupOffsets(std::move(backend), std::move(states), cluster));
  SLIP_RETURN_IF_ERROR(Annotate(offsets->Check(), (log_dir / kFile).native()));
  return offsets;
}

absl::Status GroupOffsets::TakeOver(absl::string_view old, const std::string& cluster, HeapBackend& into) {
  SLIP_ASSIGN_OR_RETURN(const auto groups, ReadOldOffsets(old));
  SLIP_ASSIGN_OR_RETURN(const States states, States::Open(into));
  StateBatch batch;
  for (const auto& [group, offsets] : groups) {
    if (!offsets.empty()) states.groups.Put(batch, cluster, group, into.Now());
    for (const auto& [partition, committed] : offsets) states.offsets.Put(batch, cluster, group, partition, committed);
  }
  return into.Apply(batch);
}

// Decodes everything once, so that later reads cannot fail.
absl::Status GroupOffsets::Check() const {
  SLIP_ASSIGN_OR_RETURN(const auto groups, states_.groups.All(cluster_));
  for (const auto& [group, gone_since] : groups)
    SLIP_RETURN_IF_ERROR(
        states_.offsets.ForEach(cluster_, group, [](const TopicPartition&, const GroupOffset&) { return true; }));
  return absl::OkStatus();
}

absl::Status GroupOffsets::Commit(const std::string& group, const OfGroup& offsets, bool has_members) {
  StateBatch batch;
  for (const auto& [partition, wanted] : offsets) {
    if (wanted.offset == Offset{-1}) {  // other negative ones are kept: KafkaJS commits -2 for "earliest"
      states_.offsets.Delete(batch, cluster_, group, partition);
      continue;
    }
    GroupOffset committed = wanted;
    committed.expires_at = RoundUp(committed.expires_at);
    SLIP_RETURN_IF_ERROR(
        states_.offsets.PutChanged(batch, cluster_, group, partition, committed, committed.expires_at));
  }
  const Timestamp gone_since = has_members ? kHasMembers : RoundUp(backend_->Now());
  SLIP_ASSIGN_OR_RETURN(const std::optional<Timestamp> known, states_.groups.Get(cluster_, group));
  if (known != gone_since) states_.groups.Put(batch, cluster_, group, gone_since);
  return backend_->Apply(batch);
}

template <class IsOld>
bool GroupOffsets::Forget(StateBatch& batch, const std::string& group, IsOld is_old) const {
  bool keeps_some = false;
  for (const auto& [partition, committed] : Of(group)) {
    if (is_old(partition, committed)) {
      states_.offsets.Delete(batch, cluster_, group, partition);
    } else {
      keeps_some = true;
    }
  }
  if (!keeps_some) states_.groups.Delete(batch, cluster_, group);
  return keeps_some;
}

absl::Status GroupOffsets::Forget(const std::vector<std::string>& groups,
                                  absl::FunctionRef<bool(const TopicPartition&)> is_old) {
  StateBatch batch;
  for (const std::string& group : groups)
    Forget(batch, group, [&](const TopicPartition& partition, const GroupOffset&) { return is_old(partition); });
  return backend_->Apply(batch);
}

absl::Status GroupOffsets::ForgetExpired(std::chrono::milliseconds retention,
                                         absl::FunctionRef<bool(const std::string& group)> has_members) {
  const Timestamp now = backend_->Now();
  StateBatch batch;
  std::vector<std::string> expired;
  SLIP_RETURN_IF_ERROR(states_.groups.ForEach(cluster_, [&](const std::string& group, Timestamp gone_since) {
    if (has_members(group)) {
      if (gone_since != kHasMembers) states_.groups.Put(batch, cluster_, group, kHasMembers);
    } else if (gone_since == kHasMembers) {
      states_.groups.Put(batch, cluster_, group, now);
    } else if (now.value - gone_since.value >= retention.count()) {
      expired.push_back(group);
    }
    return true;
  }));
  for (const std::string& group : expired) {
    const auto has_no_time = [](const TopicPartition&, const GroupOffset& committed) {
      return committed.expires_at == kNeverExpires;
    };
    const bool keeps_some = Forget(batch, group, has_no_time);
    if (keeps_some) states_.groups.Put(batch, cluster_, group, now);  // to look again later
  }
  return backend_->Apply(batch);
}

bool GroupOffsets::Has(const std::string& group) const {
  bool has = false;
  states_.offsets
      .ForEach(cluster_, group,
               [&](const TopicPartition&, const GroupOffset&) {
                 has = true;
                 return false;
               })
      .IgnoreError();
  return has;
}

std::optional<GroupOffset> GroupOffsets::Find(const std::string& group, const TopicPartition& partition) const {
  return states_.offsets.Get(cluster_, group, partition).value_or(std::nullopt);
}

GroupOffsets::OfGroup GroupOffsets::Of(const std::string& group) const {
  OfGroup offsets;
  const auto add = [&](const TopicPartition& partition, const GroupOffset& committed) {
    offsets.emplace_hint(offsets.end(), partition, committed);
    return true;
  };
  states_.offsets.ForEach(cluster_, group, add).IgnoreError();
  return offsets;
}

std::vector<std::string> GroupOffsets::groups() const {
  std::vector<std::string> groups;
  const auto add = [&](const std::string& group, Timestamp) {
    if (Has(group)) groups.push_back(group);
    return true;
  };
  states_.groups.ForEach(cluster_, add).IgnoreError();
  return groups;
}

}  // namespace slipstream
