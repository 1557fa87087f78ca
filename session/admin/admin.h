// Asks a cluster about its topics, settings, ACLs, groups and producers, and changes them. Finds the broker that a
// request has to go to, and replaces requests that an old cluster lacks.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "log/base/task_group.h"
#include "log/record/record_batch.h"
#include "session/admin/broker_connections.h"
#include "session/admin/merged_calls.h"
#include "session/client/cluster_client.h"
#include "session/wire/messages/create_acls.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/describe_acls.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/describe_producers.h"
#include "session/wire/messages/elect_leaders.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_transactions.h"
#include "session/wire/messages/metadata.h"
#include "session/wire/messages/offset_commit.h"
#include "session/wire/messages/offset_fetch.h"

namespace slipstream {

struct RefusedPartition {
  TopicPartition partition;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> why;  // in the cluster's words
};

struct GroupsOfCluster {
  std::vector<std::string> ids;
  absl::Status incomplete;  // why groups may be missing; OK: none is
};

struct GroupsWithOffsets {
  std::vector<FetchedOffsetsOfGroup> groups;
  absl::Status incomplete;  // why groups may be missing; OK: none is
};

using TransactionsByProducer = std::map<int64_t, ListedTransaction>;

// Returns true if the coordinator has decided the end, which may be missing in some partitions yet.
inline bool IsEnding(const ListedTransaction& transaction) { return transaction.state.starts_with("Prepare"); }

// Returns true if a cluster has no groups, or refuses them to this client. It then counts as one without notes.
inline bool IsWithoutGroups(const absl::Status& why) {
  return absl::IsPermissionDenied(why) || absl::IsFailedPrecondition(why) || absl::IsUnimplemented(why);
}

// Used on one thread; calls may overlap. An error that IsRetriable is worth another try, and kUnimplemented means that
// the cluster lacks the request. The error code of a single topic or partition is part of the result.
//
// A large change is divided among requests, so after an error a part of it may be done.
class Admin {
 public:
  template <class T>
  using Result = asio::awaitable<absl::StatusOr<T>>;
  using Connect = std::function<Result<std::shared_ptr<Connection>>()>;
  using SettingChanges = std::map<std::string, std::vector<IncrementalAlterableConfig>>;  // by topic
  using GroupFilter = std::function<absl::StatusOr<bool>(const ListedGroup&)>;

  // `metadata` outlives this, and its owner keeps it fresh. `cluster`: "source" or "target", for messages. `any_broker`
  // connects for requests that need no particular broker; nullptr: the first broker that responds gets them.
  Admin(asio::io_context& io, ClientConfig config, const ClusterMetadata& metadata, std::string cluster,
        Connect any_broker = nullptr);
  // Cancelling `owner` closes it. The two may be destroyed in any order.
  Admin(TaskGroup& owner, ClientConfig config, const ClusterMetadata& metadata, std::string cluster);
  // Prefers the broker that the client's metadata came from, because others may not know its newest topics yet. Such
  // calls must not overlap with those of `client`.
  Admin(asio::io_context& io, ClientConfig config, ClusterClient& client, std::string cluster);

  asio::io_context& io() const { return io_; }
  const ClusterMetadata& metadata() const { return metadata_; }
  std::vector<BrokerId> LiveBrokers() const;
  Result<std::shared_ptr<Connection>> ConnectTo(BrokerId broker) { return brokers_.To(broker); }
  Result<bool> Offers(ApiKey request);
  void Close() { brokers_.Close(); }

  // --- topics, settings and ACLs (admin_topics.cc)
  // Asks one broker for topics by name, and creates none. A list of all topics would hide the forbidden ones.
  Result<ClusterMetadata> LookUpTopics(BrokerId broker, std::set<std::string> topics);
  // Returns the topics with the operations that this client may do with them, and creates none.
  Result<std::vector<MetadataResponseTopic>> DescribeTopicRights(std::vector<std::string> topics);
  // Both count against the quota controller_mutation_rate, also with `only_check`. Topics that exceed it get
  // THROTTLING_QUOTA_EXCEEDED. While awaits_quota() they get it without a request, unless they are only checked.
  // A replication factor of -1 is the brokers' default, also before Kafka 2.4.
  Result<std::vector<CreatableTopicResult>> CreateTopics(std::vector<CreatableTopic> topics, bool only_check = false);
  Result<std::vector<CreatePartitionsTopicResult>> CreatePartitions(std::vector<CreatePartitionsTopic> topics,
                                                                    bool only_check = false);
  bool awaits_quota() const { return std::chrono::steady_clock::now() < quota_returns_at_; }
  // Asks for the settings in `names`. Without names it asks for all, and for their synonyms, which tell the value that
  // a setting would have without the topic's own. Some brokers send all in any case.
  Result<std::vector<DescribeConfigsResult>> DescribeSettings(std::vector<std::string> topics);
  Result<std::vector<DescribeConfigsResult>> DescribeSettings(std::vector<std::string> topics,
                                                              std::span<const char* const> names);
  // Sets or deletes these settings. All others stay, also before Kafka 2.3.
  Result<std::vector<AlterConfigsResourceResponse>> ChangeSettings(SettingChanges changes, bool only_check = false);
  // An empty list cancels the partition's reassignment.
  Result<std::vector<RefusedPartition>> Reassign(std::map<TopicPartition, std::vector<BrokerId>> replicas);
  Result<std::vector<RefusedPartition>> ElectLeaders(ElectionType type, std::vector<TopicPartition> partitions);
  // Moves log start offsets forward. The leader deletes at once, and waits up to 5 seconds for its followers.
  Result<std::vector<RefusedPartition>> DeleteRecords(BrokerId leader, std::map<TopicPartition, Offset> starts);
  // For all three, kUnimplemented: the cluster has no authorizer.
  Result<std::vector<DescribeAclsResource>> DescribeAcls(AclResourceType type);
  Result<std::vector<DescribeAclsResource>> DescribeTopicAcls() { return DescribeAcls(AclResourceType::kTopic); }
  Result<std::vector<absl::Status>> CreateAcls(std::vector<AclCreation> acls);
  asio::awaitable<absl::Status> DeleteAcls(std::vector<AclCreation> acls);  // OK also for those that are not there

  // --- groups (admin_groups.cc)
  bool ShowsOffsetsTopic() const { return metadata_.topics.contains("__consumer_offsets"); }
  // Returns true if nothing shows that the cluster ever had a group. It may then have no coordinator, so a failed
  // request for a group by name is no sign that groups are missing. `knows_a_group`: the caller has seen one there.
  bool MayNeverHaveHadGroups(bool knows_a_group) const { return !knows_a_group && !ShowsOffsetsTopic(); }
  // Calls of CoordinatorOf and ReadOffsets that begin together share their requests. None waits for the coordinator of
  // another group.
  Result<std::shared_ptr<Connection>> CoordinatorOf(std::string group);
  void ForgetCoordinator(const std::string& group) { coordinators_.erase(group); }
  // Returns what a coordinator's error code means, and forgets a coordinator that has moved. `what` was refused.
  absl::Status GroupRefusal(const std::string& group, absl::string_view what, KafkaError error);
  Result<std::vector<std::string>> ListGroups(BrokerId coordinator, const GroupFilter& is_wanted);
  asio::awaitable<GroupsOfCluster> ListGroups(const GroupFilter& is_wanted);  // asks all brokers at once
  // Returns those that this client may not read; with `describe`, those that it may not describe.
  Result<std::vector<std::string>> FindForbiddenGroups(std::vector<std::string> groups, bool describe);
  // Reads the offsets of all wanted groups. No broker lists a group whose coordinator is changing, so the `known` ones
  // are also asked for by name.
  asio::awaitable<GroupsWithOffsets> ReadGroups(const GroupFilter& is_wanted, std::set<std::string> known);
  // Calls ReadGroups with the groups that the user has `named` too, which may never have existed. If that fails and
  // MayNeverHaveHadGroups, it reads only the listed groups.
  asio::awaitable<GroupsWithOffsets> ReadGroupsAndNamed(const GroupFilter& is_wanted, std::set<std::string> known,
                                                        std::set<std::string> named);
  // The three steps of ReadGroups, for a caller that uses each broker's groups as they arrive.
  asio::awaitable<absl::Status> ReadGroupsAt(BrokerId coordinator, const GroupFilter& is_wanted,
                                             std::vector<FetchedOffsetsOfGroup>& groups);
  absl::Status CheckCoordinators() const;
  asio::awaitable<GroupsWithOffsets> ReadUnlistedGroups(const GroupFilter& is_wanted, std::set<std::string> groups);
  Result<std::vector<FetchedOffsetsOfTopic>> ReadOffsets(std::string group);
  // `keep`: asks for ten years instead of offsets.retention.minutes. Without it, many calls that overlap are spread
  // over several connections, and keep no order.
  Result<std::vector<RefusedPartition>> CommitOffsets(std::string group, std::vector<OffsetCommitTopic> offsets,
                                                      bool keep = false);

  // --- producers and brokers (admin.cc)
  // `broker`: -1 is any. kAborted: the broker has no ids yet.
  Result<ProducerStamp> NewProducerId(BrokerId broker);
  // Returns one transaction for each of `producers`. Its state is empty if no broker tells it: this client may not
  // DESCRIBE it, the cluster has forgotten it, or its coordinator is older than Kafka 3.0.
  Result<TransactionsByProducer> ListTransactions(std::vector<int64_t> producers);
  Result<std::vector<DescribeProducersTopicResponse>> DescribeProducers(BrokerId replica,
                                                                        std::vector<TopicPartition> partitions);
  Result<KafkaError> AbortTransaction(BrokerId leader, TopicPartition partition, ProducerStamp producer,
                                      int32_t coordinator_epoch);
  asio::awaitable<absl::Status> UnregisterBroker(BrokerId broker);
  // Returns the broker's response about these settings, with its errors and the settings whose values it hides.
  Result<DescribeConfigsResponse> DescribeBrokerConfigs(BrokerId broker, std::vector<std::string> names);
  // Returns the values of those settings that the broker shows to this client.
  Result<std::map<std::string, std::string>> DescribeBroker(BrokerId broker, std::vector<std::string> names);
  // Returns the bytes on the broker's disks, for those partitions that it shows.
  Result<std::map<TopicPartition, int64_t>> ReadLogSizes(BrokerId broker, std::vector<TopicPartition> partitions);

 private:
  using Coordinators = MergedCalls<BrokerId>;
  using OffsetsOfGroups = MergedCalls<std::vector<FetchedOffsetsOfTopic>>;

  Result<std::shared_ptr<Connection>> AnyBroker();
  template <class Request>
  asio::awaitable<absl::Status> CallController(const Request& request, typename Request::Response& response);
  // Sends CreateTopics or CreatePartitions. `list`: where the response has its results.
  template <class Request, class TopicResult>
  Result<std::vector<TopicResult>> CreateWithinQuota(Request request,
                                                     std::vector<TopicResult> Request::Response::*list);
  // Returns kUnavailable if the error may pass, kPermissionDenied for a group, else kFailedPrecondition.
  absl::Status Refusal(absl::string_view what, KafkaError error, const std::optional<std::string>& why = {}) const;
  Result<int16_t> DefaultReplicationFactor();
  Result<std::vector<AlterConfigsResourceResponse>> ReplaceSettings(SettingChanges changes, bool only_check);
  asio::awaitable<Coordinators::Results> FindCoordinators(std::set<std::string> groups);
  Result<BrokerId> FindCoordinator(const std::string& group);
  asio::awaitable<OffsetsOfGroups::Results> ReadOffsetsAt(BrokerId coordinator, std::set<std::string> groups);
  // Returns the connection that the next commit takes, and counts it there.
  size_t TakeCommitLane(BrokerId coordinator, bool keeps_order);

  asio::io_context& io_;
  const ClusterMetadata& metadata_;
  const std::string cluster_;
  const int32_t timeout_ms_;
  const Connect any_broker_;
  BrokerConnections brokers_;
  std::map<std::string, BrokerId> coordinators_;  // by group
  Coordinators coordinator_calls_;
  std::map<BrokerId, OffsetsOfGroups> offset_calls_;
  std::map<BrokerId, std::vector<size_t>> commits_;  // under way, on each connection
  BrokerId first_choice_;                            // of AnyBroker: the last one that has responded
  std::chrono::steady_clock::time_point quota_returns_at_;
  std::optional<TaskGroup> group_;  // a child of the owner
};

}  // namespace slipstream
