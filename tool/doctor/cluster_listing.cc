#include "tool/doctor/cluster_listing.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "audit/missed_groups.h"
#include "fetcher/client/partition_reader.h"
#include "log/status.h"
#include "mirror/position/checkpoint_store.h"
#include "session/admin/ask_at_once.h"
#include "settings/printable.h"
#include "tool/output/amounts.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"

namespace slipstream {
namespace {

struct ClusterContents {
  PartitionReader::Offsets starts, ends;
  std::map<TopicPartition, int64_t> bytes;  // of those whose leaders show them
  absl::Status sizes_failure;               // why others are missing
  GroupsWithOffsets groups;
};

// A sum that is unknown as soon as one of its parts is.
struct KnownSum {
  void Add(std::optional<int64_t> part) {
    is_known = is_known && part.has_value();
    sum += part.value_or(0);
  }
  nlohmann::json AsJson() const { return is_known ? nlohmann::json(sum) : nlohmann::json(); }
  std::string AsText() const { return is_known ? absl::StrCat(sum) : "?"; }

  int64_t sum = 0;
  bool is_known = true;
};

asio::awaitable<absl::Status> AskContents(ClusterCheckup& checkup, const ClientConfig& client, Admin& admin,
                                          const std::vector<std::string>& topics, const TopicPatterns& groups,
                                          ClusterContents& contents) {
  std::vector<TopicPartition> partitions;
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  for (const std::string& topic : topics)
    for (const auto& [index, partition] : checkup.metadata().topics.at(topic).partitions) {
      partitions.push_back({topic, index});
      by_leader[partition.leader].push_back(partitions.back());
    }
  // Groups first, so that no offset is after its end.
  const Admin::GroupFilter is_chosen = [&groups](const ListedGroup& group) { return groups.Matches(group.group_id); };
  contents.groups = co_await admin.ReadGroups(is_chosen, std::set<std::string>());
  PartitionReader reader(checkup.io(), client, checkup.metadata(), "cluster");
  contents.starts = co_await reader.StartsOf(partitions);
  contents.ends = co_await reader.EndsOf(partitions);
  reader.Close();
  const auto ask_sizes = [&](BrokerId leader) -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(auto sizes, co_await admin.ReadLogSizes(leader, by_leader[leader]));
    if (sizes.empty())
      contents.sizes_failure.Update(absl::PermissionDeniedError(
          "a broker does not show them; DescribeLogDirs needs the permission DESCRIBE on the cluster"));
    contents.bytes.merge(sizes);
    co_return absl::OkStatus();
  };
  std::vector<BrokerId> leaders = admin.LiveBrokers();
  std::erase_if(leaders, [&](BrokerId broker) { return !by_leader.contains(broker); });
  const absl::Status asked = co_await AskAtOnce(checkup.io(), std::move(leaders), ask_sizes);
  contents.sizes_failure.Update(asked);  // the list does not fail for it, because hosted clusters show no sizes
  co_return contents.groups.incomplete;
}

// Returns the first error that hides a partition's offsets.
absl::Status PrintListedTopic(const std::string& name, const TopicMetadata& topic, const ClusterContents& contents,
                              bool json) {
  absl::Status failure;
  KnownSum offsets, bytes;
  for (const auto& [index, leader] : topic.partitions) {
    const TopicPartition partition{name, index};
    const absl::StatusOr<Offset>&start = contents.starts.at(partition), &end = contents.ends.at(partition);
    failure.Update(start.status());
    failure.Update(end.status());
    offsets.Add(start.ok() && end.ok() ? std::optional(*end - *start) : std::nullopt);
    const auto size = contents.bytes.find(partition);
    bytes.Add(size == contents.bytes.end() ? std::nullopt : std::optional(size->second));
  }
  if (json)
    PrintJsonLine({{"type", "topic"},
                   {"topic", name},
                   {"partitions", topic.partitions.size()},
                   {"offsets", offsets.AsJson()},
                   {"bytes", bytes.AsJson()}});
  else
    PrintTo(stdout, "topic {:>10} {:>14} {:>10}  {}\n", topic.partitions.size(), offsets.AsText(),
            bytes.is_known ? HumanBytes(static_cast<double>(bytes.sum)) : "?", Printable(name));
  return failure;
}

// Returns the groups that it has printed.
std::vector<std::string> PrintListedGroups(ClusterContents& contents, bool json) {
  std::vector<std::string> printed;
  std::ranges::sort(contents.groups.groups, {}, &FetchedOffsetsOfGroup::group_id);
  bool has_head = json;
  for (const FetchedOffsetsOfGroup& group : contents.groups.groups) {
    int64_t partitions = 0;
    KnownSum lag;
    for (const FetchedOffsetsOfTopic& topic : group.topics)
      for (const FetchedOffset& offset : topic.partitions) {
        const auto end = contents.ends.find({topic.name, offset.partition_index});
        if (end == contents.ends.end() || offset.committed_offset.value < 0) continue;
        ++partitions;
        lag.Add(end->second.ok() ? std::optional(std::max<int64_t>(*end->second - offset.committed_offset, 0))
                                 : std::nullopt);
      }
    if (partitions == 0) continue;
    printed.push_back(group.group_id);
    const bool is_ours = absl::StartsWith(group.group_id, kMirrorGroups);  // it keeps checkpoints, and reads nothing
    if (is_ours) lag.Add(std::nullopt);
    if (!std::exchange(has_head, true)) PrintTo(stdout, "\n{:>16} {:>14}\n", "partitions", "lag");
    if (json)
      PrintJsonLine({{"type", "group"}, {"group", group.group_id}, {"partitions", partitions}, {"lag", lag.AsJson()}});
    else
      PrintTo(stdout, "group {:>10} {:>14}  {}\n", partitions, is_ours ? "-" : lag.AsText(), Printable(group.group_id));
  }
  return printed;
}

}  // namespace

absl::Status ListCluster(const FollowConfig& config, const TopicChoice& choice, const TopicPatterns& groups,
                         bool json) {
  absl::Status failure;
  const ReportFinding report = ReportTroubles(failure);
  ClusterCheckup checkup(config, report, ClusterUse::kAny);
  if (!checkup.Find()) {
    failure.Update(CannotStart(absl::UnavailableError("the cluster names no broker")));
    return failure;
  }
  const std::vector<std::string> topics = ChooseTopics(checkup, choice);
  ClusterContents contents;
  const absl::Status asked = checkup.AskAdmin(
      [&](Admin& admin) { return AskContents(checkup, config.client, admin, topics, groups, contents); });
  if (!json) PrintTo(stdout, "{:>16} {:>14} {:>10}\n", "partitions", "offsets", "size");
  for (const std::string& topic : topics)
    failure.Update(PrintListedTopic(topic, checkup.metadata().topics.at(topic), contents, json));
  const std::vector<std::string> printed = PrintListedGroups(contents, json);
  if (!contents.sizes_failure.ok()) PrintTrouble(absl::StrCat("sizes are missing: ", contents.sizes_failure.message()));
  if (asked.ok() && !groups.MatchesAll())
    for (const std::string& sentence : ExplainMissedGroups(groups, printed, "in these topics")) PrintTrouble(sentence);
  failure.Update(Annotate(asked, "groups are missing from the list"));
  return failure;
}

}  // namespace slipstream
