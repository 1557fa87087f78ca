// Which copies this broker leads, and which of them a cut-over has taken from the link.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "broker/topic_catalog.h"
#include "tools/kraft/cluster_image.h"
#include "tools/link/linked_topics.h"
#include "tools/link/promote/chosen_topics.h"

namespace slipstream {

// Used on the thread of the catalog. Topics and partitions have the target's names.
class CopyLeadership {
 public:
  // All outlive this. `failback`: see LinkConfig. `source_cluster` returns its id; empty: not known yet.
  CopyLeadership(BrokerId self, const ClusterImage& image, TopicCatalog& catalog, const LinkedTopics& linked,
                 bool failback, std::function<std::string()> source_cluster)
      : self_(self),
        image_(image),
        catalog_(catalog),
        linked_(linked),
        failback_(failback),
        source_cluster_(std::move(source_cluster)) {}

  HostedPartition* Led(const TopicPartition& target) const;  // nullptr: this broker does not lead it
  // Returns true if the controller has this broker as the only member of the ISR.
  bool IsAloneInIsr(const TopicPartition& target) const;

  // False also for a topic that the link has given back to the target's brokers, as somebody had written to it.
  bool IsLinked(const std::string& topic) const { return linked_.Find(topic) != nullptr; }
  bool WasTakenOver(const std::string& topic) const { return linked_.WasTakenOver(topic); }  // by a failback
  LinkState StateOf(const std::string& topic) const { return linked_.StateOf(topic); }
  // Returns true for a copy that no cut-over has stopped. Only this broker may be in the ISR of its partitions.
  bool IsCopying(const std::string& topic) const { return IsLinked(topic) && !IsHeld(topic); }
  // Returns true if a cut-over has stopped the topic, for now or for good.
  bool IsHeld(const std::string& topic) const {
    return is_ending() || paused_.Has(topic) || linked_.IsPromoted(topic) || IsFinished(topic);
  }
  // Returns true for a topic that an earlier link in this log dir has ended with. Only a failback continues it.
  bool IsFinished(const std::string& topic) const;
  // Returns true if a link in this log dir has ended with the topic, unless it is known to have had another source.
  bool WasFinishedFromSource(const std::string& topic) const;
  // Returns true while a cut-over of all topics runs, and after it.
  bool is_ending() const { return paused_.all || given_away_.all || linked_.has_cut_over_begun(); }

  const ChosenCopies& paused() const { return paused_; }
  void Pause(ChosenCopies copies) { paused_ = std::move(copies); }
  ChosenCopies EndPause() { return std::exchange(paused_, {}); }  // returns those that were paused
  const ChosenCopies& given_away() const { return given_away_; }
  void GiveAway(const ChosenCopies& copies);  // REQUIRES: their cut-over has begun
  void ForgetUnlinked();                      // among those given away

 private:
  const BrokerId self_;
  const ClusterImage& image_;
  TopicCatalog& catalog_;
  const LinkedTopics& linked_;
  const bool failback_;
  const std::function<std::string()> source_cluster_;
  ChosenCopies paused_, given_away_;
};

}  // namespace slipstream
