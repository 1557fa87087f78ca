// The rules of a link, as tests/sim/README.md lists them. They look at the models, and at the link's file.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/link/model_cluster.h"
#include "tests/sim/link/options.h"
#include "tests/sim/link/workload.h"

namespace slipstream::link_sim {

// What a promote has to deliver, as things stood when it was started.
struct Promise {
  std::optional<std::string> topic;  // of --topic
  bool without_source = false;
  std::map<TopicPartition, Offset> ends, group_offsets;
  std::set<TopicPartition> heard_of;  // by the link

  bool Covers(const std::string& name) const { return !topic || name == *topic; }
};

class LinkChecks {
 public:
  // `has_begun`: whether the topic's cut-over has passed its point of no return. All outlive this.
  LinkChecks(sim::Trace& trace, const LinkOptions& options, ModelCluster& source, ModelCluster& target,
             const Workload& workload, std::function<bool(const std::string& topic)> has_begun);

  void OnNotice(const std::string& line);
  void OnPowerCut() { copied_.clear(); }  // the followers may have to give records up
  // While a promote runs, other brokers may join the ISR of its topics.
  void OnPromoteStarts(const Promise& promise);
  void OnPromoteEnds() { promoted_now_.reset(); }
  // Notes in `promise` what the source has now.
  void TakeStock(Promise& promise) const;
  // Checks a promote that has ended with 0. `lines`: of all its tries.
  void CheckDelivered(const Promise& promise, const std::vector<std::string>& lines);
  // Checks the promote that has ended the link.
  void CheckGone(const std::vector<std::string>& lines);
  // Checks that copies keep their settings until the point of no return.
  void CheckUnchanged();
  // Returns what is still wrong after the faults and the writes have ended; nullopt: nothing is.
  std::optional<sim::Violation> FindUnsettled();
  // Returns true if a partition can get no leader before a broker of the model returns.
  bool WaitsForBroker() const;

 private:
  void OnPartition(const TopicPartition& name);
  void OnCopied(const TopicPartition& name, ByteSpan batch);
  bool IsCopy(const std::string& topic) const;
  std::vector<TopicPartition> SourcePartitions() const;
  void CheckHandedOver(const TopicPartition& name, Offset end);
  void CheckSettings(const Promise& promise, const std::string& topic, const std::vector<std::string>& lines);
  void CheckProducerIds(const TopicPartition& name, const ModelLog& log);
  void CheckRunningProducers(const TopicPartition& name, const ModelLog& log);
  std::optional<sim::Violation> CheckReplicas(const TopicPartition& name, size_t least, size_t most) const;

  sim::Trace& trace_;
  const LinkOptions& options_;
  ModelCluster& source_;
  ModelCluster& target_;
  const Workload& workload_;
  const std::function<bool(const std::string&)> has_begun_;
  std::optional<Promise> promoted_now_;
  std::set<TopicPartition> was_alone_;          // the link has been the whole ISR once
  std::set<TopicPartition> guarded_;            // the same, since the last promote
  std::map<TopicPartition, Offset> copied_;     // the highest log end offset of a follower
  std::map<TopicPartition, Offset> delivered_;  // by a promote
};

}  // namespace slipstream::link_sim
