// Admin: groups, their coordinators and committed offsets.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "log/status.h"
#include "session/admin/admin.h"
#include "session/admin/request_parts.h"
#include "session/coordinator.h"

namespace slipstream {
namespace {

constexpr size_t kGroupsPerRequest = 200;
constexpr int16_t kOffsetFetchOfSeveralGroups = 8;  // Kafka 3.0
constexpr int16_t kOffsetCommitWithRetention = 4;   // the last version that has it
constexpr std::chrono::milliseconds kKeptOffsetsTime = std::chrono::hours(24 * 365 * 10);

asio::awaitable<absl::Status> FetchCommittedOffsets(Connection& coordinator, std::vector<std::string> ids,
                                                    std::vector<FetchedOffsetsOfGroup>& groups) {
  const bool takes_several =
      coordinator.VersionFor(ApiKey::kOffsetFetch, kOffsetFetchOfSeveralGroups, OffsetFetchRequest::kVersionMax).ok();
  for (std::vector<std::string>& some : DivideAmongRequests(std::move(ids), takes_several ? kGroupsPerRequest : 1)) {
    OffsetFetchRequest request;
    if (takes_several) {
      for (std::string& id : some) request.groups.push_back({.group_id = std::move(id)});
    } else {
      request.group_id = some.front();
    }
    OffsetFetchResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await coordinator.Call(request, response));
    if (!takes_several) response.groups.push_back({request.group_id, std::move(response.topics), response.error_code});
    // Kafka sends no offsets for a group that it does not know. Other servers send this error.
    for (FetchedOffsetsOfGroup& group : response.groups)
      if (group.error_code == KafkaError::kGroupIdNotFound) group = {group.group_id, {}, KafkaError::kNone};
    std::ranges::move(response.groups, std::back_inserter(groups));
  }
  co_return absl::OkStatus();
}

}  // namespace

Admin::Result<std::shared_ptr<Connection>> Admin::CoordinatorOf(std::string group) {
  if (!coordinators_.contains(group)) {
    SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> any, co_await AnyBroker());
    const absl::StatusOr<Coordinator> found = co_await LookUpCoordinator(any, CoordinatorType::kGroup, group);
    if (!found.ok()) co_return Annotate(found.status(), cluster_);
    if (found->error_code == KafkaError::kInvalidRequest)
      co_return absl::UnimplementedError(absl::StrCat("the ", cluster_, " has no consumer groups"));
    SLIP_CO_RETURN_IF_ERROR(Refusal(absl::StrCat("no coordinator for group ", group), found->error_code));
    coordinators_[group] = found->node_id;
  }
  absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await brokers_.To(coordinators_.at(group));
  if (!coordinator.ok()) ForgetCoordinator(group);
  co_return coordinator;
}

absl::Status Admin::GroupRefusal(const std::string& group, absl::string_view what, KafkaError error) {
  if (error == KafkaError::kNotCoordinator || error == KafkaError::kCoordinatorNotAvailable) ForgetCoordinator(group);
  return Refusal(what, error);
}

Admin::Result<std::vector<std::string>> Admin::ListGroups(BrokerId coordinator, const GroupFilter& is_wanted) {
  const ListGroupsRequest request;
  ListGroupsResponse response;
  const absl::Status called = co_await CallVia(brokers_.To(coordinator), request, response);
  if (!called.ok()) co_return Annotate(called, cluster_);
  SLIP_CO_RETURN_IF_ERROR(Refusal("listing groups", response.error_code));
  std::vector<std::string> ids;
  for (const ListedGroup& group : response.groups) {
    SLIP_CO_ASSIGN_OR_RETURN(const bool wanted, is_wanted(group));
    if (wanted) ids.push_back(group.group_id);
  }
  co_return ids;
}

asio::awaitable<absl::Status> Admin::ReadGroupsAt(BrokerId coordinator, const GroupFilter& is_wanted,
                                                  std::vector<FetchedOffsetsOfGroup>& groups) {
  SLIP_CO_ASSIGN_OR_RETURN(std::vector<std::string> ids, co_await ListGroups(coordinator, is_wanted));
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await brokers_.To(coordinator));
  const absl::Status fetched = co_await FetchCommittedOffsets(*broker, std::move(ids), groups);
  co_return Annotate(fetched, cluster_);
}

// No broker lists the groups of a partition without a leader, and none reports an error.
absl::Status Admin::CheckCoordinators() const {
  const auto offsets = metadata_.topics.find("__consumer_offsets");
  if (offsets == metadata_.topics.end()) return absl::OkStatus();
  for (const auto& [number, partition] : offsets->second.partitions)
    if (partition.leader < BrokerId{0})
      return absl::UnavailableError(absl::StrCat(offsets->first, "-", number, " of the ", cluster_,
                                                 " has no leader, so its groups have no coordinator"));
  return absl::OkStatus();
}

asio::awaitable<GroupsWithOffsets> Admin::ReadGroups(const GroupFilter& is_wanted, std::set<std::string> known) {
  GroupsWithOffsets found;
  // An error that may pass wins, so that the caller tries again.
  const auto note = [&found](const absl::Status& result) {
    if (!result.ok() && !IsRetriable(found.incomplete)) found.incomplete = result;
  };
  const std::vector<BrokerId> brokers = LiveBrokers();
  for (const BrokerId broker : brokers) note(co_await ReadGroupsAt(broker, is_wanted, found.groups));
  note(CheckCoordinators());
  for (const FetchedOffsetsOfGroup& group : found.groups) known.erase(group.group_id);
  for (const std::string& group : known) {
    if (IsRetriable(found.incomplete)) break;
    if (!is_wanted({.group_id = group}).value_or(false)) continue;
    absl::StatusOr<std::vector<FetchedOffsetsOfTopic>> offsets = co_await ReadOffsets(group);
    if (IsRetriable(offsets.status()) || absl::IsCancelled(offsets.status())) note(offsets.status());
    if (offsets.ok() && !offsets->empty()) found.groups.push_back({group, *std::move(offsets)});
  }
  co_return found;
}

Admin::Result<std::vector<FetchedOffsetsOfTopic>> Admin::ReadOffsets(std::string group) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> coordinator, co_await CoordinatorOf(group));
  std::vector<std::string> one = {group};
  std::vector<FetchedOffsetsOfGroup> groups;
  const absl::Status fetched = co_await FetchCommittedOffsets(*coordinator, std::move(one), groups);
  if (!fetched.ok()) co_return Annotate(fetched, cluster_);
  if (groups.empty())
    co_return absl::UnavailableError(absl::StrCat("the ", cluster_, " sends no offsets of group ", group));
  SLIP_CO_RETURN_IF_ERROR(GroupRefusal(group, absl::StrCat("reading group ", group), groups.front().error_code));
  co_return std::move(groups.front().topics);
}

Admin::Result<std::vector<RefusedPartition>> Admin::CommitOffsets(std::string group,
                                                                  std::vector<OffsetCommitTopic> offsets, bool keep) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> coordinator, co_await CoordinatorOf(group));
  OffsetCommitRequest request;
  request.group_id = std::move(group);
  request.topics = std::move(offsets);
  int16_t version = OffsetCommitRequest::kVersionMax;
  if (keep &&
      coordinator->VersionFor(ApiKey::kOffsetCommit, OffsetCommitRequest::kVersionMin, kOffsetCommitWithRetention)
          .ok()) {
    request.retention_time_ms = kKeptOffsetsTime.count();
    version = kOffsetCommitWithRetention;
  }
  OffsetCommitResponse response;
  BufferPool frames{1};
  ReceivedFrame frame;
  const absl::Status called = co_await coordinator->Call(request, response, frames, frame, version);
  if (!called.ok()) co_return Annotate(called, cluster_);
  std::vector<RefusedPartition> refused;
  for (const CommittedOffsetsOfTopic& topic : response.topics)
    for (const CommittedOffset& result : topic.partitions)
      if (result.error_code != KafkaError::kNone)
        refused.push_back({{topic.name, result.partition_index}, result.error_code, std::nullopt});
  co_return refused;
}

}  // namespace slipstream
