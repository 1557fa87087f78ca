// What the users of both clusters do: topics that appear and grow at the source, with records, transactions and a
// group; and topics of other people at the target.
#pragma once

#include <map>
#include <set>
#include <string>

#include "log/record/control_record.h"
#include "tests/sim/link/model_cluster.h"
#include "tests/sim/link/options.h"

namespace slipstream::link_sim {

inline constexpr char kReaders[] = "readers";  // the group

class Workload {
 public:
  // Creates the first topics and records. All outlive it. REQUIRES: the clusters have their brokers.
  Workload(World& world, const LinkOptions& options, ModelCluster& source, ModelCluster& target);

  void Produce();  // one batch, or the end of a transaction
  void ChangeTopics();
  void CreateForeignTopic(size_t topics_max);  // unless there are that many
  // Adds a third partition to a foreign topic if its partition 0 lacks replicas right now, which is the worst moment.
  void GrowIfShort(const std::string& topic);
  // Lets the topic's producers commit, if the source is up, and write no more.
  void StopWriting(const std::string& topic);

  const std::map<std::string, size_t>& foreign_topics() const { return foreign_; }  // with their numbers of replicas
  uint64_t records() const { return records_; }

  const std::vector<int64_t>& target_producers() const { return target_producers_; }  // from before the link

 private:
  void AddTopic();
  std::string PickTopic();
  int64_t ProducerOf(const std::string& topic) const;
  void EndTransaction(const std::string& topic, ControlType how);

  World& world_;
  const LinkOptions& options_;
  ModelCluster& source_;
  ModelCluster& target_;
  std::vector<int64_t> target_producers_;
  std::map<TopicPartition, int32_t> sequences_;  // the next ones
  std::set<std::string> stopped_;
  std::map<std::string, size_t> foreign_;
  int32_t topics_ = 0;
  uint64_t records_ = 0;
};

}  // namespace slipstream::link_sim
