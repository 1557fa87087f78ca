#include "mirror/groups/group_listing.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/status.h"
#include "mirror/position/position_store.h"
#include "session/admin/committed_offsets.h"
#include "session/wire/messages/list_groups.h"

namespace slipstream {
namespace {

constexpr char kOffsetsOfGroups[] = "__consumer_offsets";

}  // namespace

GroupListing::GroupListing(asio::io_context& io, const MirrorConfig& config, const ClusterMetadata& source,
                           const ClusterMetadata& target)
    : config_(config),
      source_(source),
      target_(target),
      source_brokers_(io, config.source.client, source),
      target_brokers_(io, config.target.client, target),
      coordinators_(io, config.source.client, source, "source") {}

absl::StatusOr<bool> GroupListing::IsWanted(const std::string& group) const {
  if (absl::StartsWith(group, kMirrorGroups)) return false;  // each cluster has its own
  SLIP_ASSIGN_OR_RETURN(const bool is_included, config_.groups.Matches(group));
  SLIP_ASSIGN_OR_RETURN(const bool is_excluded, config_.groups_exclude.Matches(group));
  return is_included && !is_excluded;
}

void GroupListing::BeginPass() {
  std::erase_if(expected_, [this](const std::string& id) { return !IsWanted(id).value_or(false); });  // after a reload
  unlisted_ = expected_;
}

void GroupListing::Close() {
  source_brokers_.Close();
  target_brokers_.Close();
  coordinators_.Close();
}

asio::awaitable<absl::StatusOr<std::vector<std::string>>> GroupListing::List(BrokerConnections& brokers,
                                                                             BrokerId broker, std::string cluster) {
  const absl::StatusOr<std::shared_ptr<Connection>> connection = co_await brokers.To(broker);
  if (!connection.ok()) co_return Annotate(connection.status(), cluster);
  ListGroupsResponse listed;
  const absl::Status called = co_await (*connection)->Call(ListGroupsRequest{}, listed);
  if (!called.ok()) co_return Annotate(called, cluster);
  if (listed.error_code != KafkaError::kNone)
    co_return absl::UnavailableError(
        absl::StrCat("the ", cluster, " lists no groups: ", KafkaErrorName(listed.error_code)));
  std::vector<std::string> ids;
  for (const ListedGroup& group : listed.groups) {
    if (group.protocol_type != "consumer" && !group.protocol_type.empty()) continue;
    const absl::StatusOr<bool> wanted = IsWanted(group.group_id);
    if (!wanted.ok()) co_return wanted.status();
    if (*wanted) ids.push_back(group.group_id);
  }
  co_return ids;
}

asio::awaitable<absl::StatusOr<std::vector<std::string>>> GroupListing::AtSource(BrokerId broker) {
  absl::StatusOr<std::vector<std::string>> ids = co_await List(source_brokers_, broker, "source");
  if (!ids.ok()) co_return ids;
  for (const std::string& id : *ids) {
    expected_.insert(id);
    unlisted_.erase(id);
  }
  co_return ids;
}

// Brokers that do not respond are asked again in the next pass, and hold nothing up: the groups may not need them.
asio::awaitable<void> GroupListing::ExpectThoseOfTarget() {
  std::vector<BrokerId> brokers;
  for (const auto& [id, endpoint] : target_.brokers) brokers.push_back(id);
  has_asked_target_ = true;
  for (const BrokerId broker : brokers) {
    const absl::StatusOr<std::vector<std::string>> ids = co_await List(target_brokers_, broker, "target");
    if (MayPass(ids.status())) has_asked_target_ = false;
    if (!ids.ok()) continue;
    for (const std::string& id : *ids)
      if (expected_.insert(id).second) unlisted_.insert(id);
  }
}

absl::Status GroupListing::CheckCoordinators() const {
  const auto offsets = source_.topics.find(kOffsetsOfGroups);
  if (offsets == source_.topics.end()) return absl::OkStatus();
  for (const auto& [number, partition] : offsets->second.partitions)
    if (partition.leader < BrokerId{0})
      return absl::UnavailableError(absl::StrCat(kOffsetsOfGroups, "-", number,
                                                 " of the source has no leader, so its groups have no coordinator"));
  return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::vector<FetchedOffsetsOfGroup>>> GroupListing::FetchUnlisted() {
  SLIP_CO_RETURN_IF_ERROR(CheckCoordinators());
  // Asking for a coordinator would make a source without groups create this topic.
  if (!has_asked_target_ && config_.commit_group_offsets && source_.topics.contains(kOffsetsOfGroups))
    co_await ExpectThoseOfTarget();
  std::vector<FetchedOffsetsOfGroup> groups;
  for (const std::string& id : unlisted_) {
    absl::StatusOr<FetchedOffsetsOfGroup> group = co_await FetchByName(id);
    if (MayPass(group.status()) || absl::IsCancelled(group.status())) co_return group.status();
    if (group.ok() && !group->topics.empty())
      groups.push_back(*std::move(group));
    else
      expected_.erase(id);
  }
  co_return groups;
}

asio::awaitable<absl::StatusOr<FetchedOffsetsOfGroup>> GroupListing::FetchByName(std::string group) {
  const absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await coordinators_.Of(group);
  if (!coordinator.ok()) co_return coordinator.status();
  std::vector<std::string> one = {group};
  absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> groups =
      co_await FetchCommittedOffsets(**coordinator, std::move(one));
  if (!groups.ok()) co_return Annotate(groups.status(), "source");
  if (groups->empty()) co_return absl::UnavailableError(absl::StrCat("the source sends no offsets of group ", group));
  if (const KafkaError error = groups->front().error_code; error != KafkaError::kNone)
    co_return coordinators_.Refused(group, absl::StrCat("reading the offsets of group ", group), error);
  co_return std::move(groups->front());
}

}  // namespace slipstream
