// A model of a Kafka broker: its responses about topics, logs, settings and the offsets of groups. A simulator's
// subclass says where the logs and the other brokers are, and adds the requests that only it needs.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "session/server/server.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/find_coordinator.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_offsets.h"
#include "session/wire/messages/metadata.h"
#include "session/wire/messages/offset_commit.h"
#include "session/wire/messages/offset_fetch.h"
#include "session/wire/messages/offset_for_leader_epoch.h"
#include "tests/sim/kafka/cluster_state.h"
#include "tests/sim/kafka/model_log.h"

namespace slipstream::kafka_sim {

class ModelBroker : public RequestHandler {
 protected:
  // `state` outlives this. `fetch_limit`: of each partition, so that a copy takes several responses.
  ModelBroker(ClusterState& state, BrokerId id, ModelLog::ReadLimit fetch_limit)
      : state_(state), id_(id), fetch_limit_(fetch_limit) {}

  virtual std::vector<MetadataResponseBroker> ListBrokers() const = 0;  // that clients may use
  virtual MetadataResponseBroker FindCoordinator() const = 0;           // of all groups; kNoLeader: there is none
  virtual const ModelLog& LogOf(const TopicPartition& name) const = 0;  // REQUIRES: this broker leads it
  virtual bool is_registered() const { return true; }                   // else it leads and coordinates nothing
  virtual void OnCommitted(const std::string& /*group*/, const TopicPartition& /*name*/) {}
  // Returns what ListOffsets finds for any timestamp but kLatestTimestamp; -1: nothing.
  virtual Offset OffsetAt(const ModelLog& log, Timestamp timestamp) const;
  // Fills in one partition of a fetch response.
  virtual void Read(const FetchRequest& request, const TopicPartition& name, const FetchPartition& from,
                    PartitionData& data);

  void Fill(const MetadataRequest& request, MetadataResponse& response);
  void Fill(const DescribeConfigsRequest& request, DescribeConfigsResponse& response);
  void Fill(const FetchRequest& request, FetchResponse& response);  // its records last until the next fetch
  void Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response);
  void Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response);
  void Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response);
  void Fill(const ListGroupsRequest& request, ListGroupsResponse& response);
  void Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response);
  void Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response);

  bool HasNews(const FetchRequest& request);  // false: the fetch should wait
  KafkaError CheckCoordinates() const;
  std::vector<std::byte>& AddFetchMemory() { return fetched_.emplace_back(); }  // for the records of a partition
  ClusterState& state() const { return state_; }
  BrokerId id() const { return id_; }

 private:
  KafkaError CheckLeads(const TopicPartition& name, LeaderEpoch epoch) const;
  EpochEndOffset EndOfEpoch(const TopicPartition& name, LeaderEpoch epoch) const;

  ClusterState& state_;
  const BrokerId id_;
  const ModelLog::ReadLimit fetch_limit_;
  std::deque<std::vector<std::byte>> fetched_;  // the records of the last response
};

}  // namespace slipstream::kafka_sim
