// A small model of a Kafka cluster: one broker, its topics, and the offsets of groups. It answers every request
// that a mirror sends, with the product's own messages.
//
// Each partition that may ever exist has a log from the start, at the same index in both clusters. Logs, offsets and
// events go by that index. With one topic it is the number of the partition.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/endpoint.h"
#include "session/wire/codec.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/find_coordinator.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_offsets.h"
#include "session/wire/messages/metadata.h"
#include "session/wire/messages/offset_commit.h"
#include "session/wire/messages/offset_fetch.h"
#include "session/wire/messages/offset_for_leader_epoch.h"
#include "session/wire/messages/produce.h"
#include "tests/sim/kafka/network.h"
#include "tests/sim/mirror/model_log.h"
#include "tests/sim/mirror/options.h"

namespace slipstream::mirror_sim {

using kafka_sim::SimNetwork;

inline constexpr char kTopic[] = "orders";

struct GroupOffset {
  Offset offset;
  std::string metadata;
  LeaderEpoch leader_epoch = {};
};

using ModelSettings = std::map<std::string, std::string>;

struct ModelTopic {
  Uuid id;
  int32_t first_log = 0, partitions = 0;
  ModelSettings settings;  // its own
};

class ModelCoordinator;

class ModelCluster final : private RequestHandler {
 public:
  // All of it outlives the cluster.
  struct Surroundings {
    asio::io_context& io;
    Random& random;
    SimNetwork& network;
    const MirrorOptions& options;
  };

  // What is reported as it happens.
  struct Events {
    std::function<void(int32_t partition, ByteSpan batch, const ModelLog::Appended& appended)> on_produced;
    std::function<void(const std::string& group, int32_t partition, const GroupOffset& offset)> on_committed;
    // A client learns where the log of a partition ends, also above its high watermark. May be empty.
    std::function<void(int32_t partition)> on_end_asked = nullptr;
  };

  // It has the topic kTopic. If there are tombstones it shows cleanup.policy=compact; else it shows no settings.
  ModelCluster(Surroundings around, std::string name, Age age, Events events);

  const Endpoint& endpoint() const { return endpoint_; }
  SimNetwork::Host& host() { return host_; }
  std::vector<ModelLog>& logs() { return logs_; }
  std::map<int32_t, GroupOffset>& offsets(const std::string& group) { return groups_[group]; }
  void DeleteGroup(const std::string& group) { groups_.erase(group); }
  std::set<std::string>& groups_with_members() { return groups_with_members_; }  // they refuse the commits of others
  // Adds a topic with as many partitions as kTopic, and its logs. Returns its first log.
  int32_t AddSecondTopic();

  // Removes kTopic, and divides the logs among this many topics. From now on clients may create and change them.
  void LetTopicsChange(int32_t topics);
  int32_t partitions_max() const { return partitions_max_; }                           // of each topic
  void AddTopic(const std::string& name, int32_t partitions, ModelSettings settings);  // REQUIRES: a log has its name
  std::map<std::string, ModelTopic>& topics() { return topics_; }
  ModelSettings& defaults() { return defaults_; }  // all settings that it knows
  const std::string& SettingOf(const std::string& topic, const std::string& name) const;
  TopicPartition NameOf(int32_t log) const;
  bool Has(int32_t log) const { return LogOf(NameOf(log)).has_value(); }
  std::optional<int32_t> LogOf(const TopicPartition& partition) const;  // nullopt: it does not exist now

  // Lets groups have members. `coordinator` outlives all requests.
  void set_coordinator(ModelCoordinator& coordinator) { coordinator_ = &coordinator; }

 private:
  enum class Tier { kLocal, kRemote, kRemoteAndWithheld };  // where the records are for a request

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte> body, WaitingClient& client,
                                       ServerResponse& response) override;
  // Returns the whole frame of the response; nullopt: it is a fetch that finds no records, and has waited for less than
  // it may.
  std::optional<std::vector<std::byte>> Answer(const RequestHeader& header, ByteSpan body, kafka_sim::Ms waited);
  template <class Request>
  std::vector<std::byte> AnswerTo(const RequestHeader& header, ByteSpan body);

  void Fill(const ApiVersionsRequest& request, ApiVersionsResponse& response);
  void Fill(const MetadataRequest& request, MetadataResponse& response);
  void Fill(const DescribeConfigsRequest& request, DescribeConfigsResponse& response);
  void Fill(const IncrementalAlterConfigsRequest& request, IncrementalAlterConfigsResponse& response);
  void Fill(const CreateTopicsRequest& request, CreateTopicsResponse& response);
  void Fill(const CreatePartitionsRequest& request, CreatePartitionsResponse& response);
  void Fill(const FetchRequest& request, FetchResponse& response);
  void Fill(const ProduceRequest& request, ProduceResponse& response);
  void Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response);
  void Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response);
  void Fill(const InitProducerIdRequest& request, InitProducerIdResponse& response);
  void Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response);
  void Fill(const ListGroupsRequest& request, ListGroupsResponse& response);
  void Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response);
  void Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response);
  // Returns the name of a topic that a request gives by its name or by its id; "": no topic has that id.
  std::string NameOf(const std::string& name, const Uuid& id) const;
  ModelLog* FindLog(const std::string& topic, int32_t partition);  // nullptr: it does not exist now

  const Surroundings around_;
  SimNetwork::Host& host_;
  const std::string name_;
  const Endpoint endpoint_;
  const Age age_;
  const Events events_;
  std::vector<ModelLog> logs_;
  int32_t partitions_max_;
  bool topics_change_ = false;
  std::map<std::string, ModelTopic> topics_;
  ModelSettings defaults_;
  std::map<std::string, std::map<int32_t, GroupOffset>> groups_;  // with their offsets
  std::set<std::string> groups_with_members_;
  ModelCoordinator* coordinator_ = nullptr;
  Tier tier_ = Tier::kLocal;
  int64_t next_producer_id_ = 1000;
  std::vector<std::vector<std::byte>> fetched_;  // records of the response that is made
};

}  // namespace slipstream::mirror_sim
