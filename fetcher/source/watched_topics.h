// What is known about the selected topics of a source, and what each new metadata changes about them. Pure.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/source/missing_topics.h"
#include "fetcher/source/repeated_finding.h"
#include "session/client/cluster_metadata.h"

namespace slipstream {

// Any state becomes kListed or kMayBeNew when the metadata has the topic. Otherwise:
//
//   Remember -> kUnasked ---+---> kUnlisted <-> kForbidden
//     kListed, kMayBeNew ---+         |
//                                     +---> deleted, and not watched any more
enum class TopicState : uint8_t {
  kListed,
  kUnasked,  // an earlier run has copied it, and this one has neither seen it nor asked for it by name
  kUnlisted,
  kForbidden,
  kMayBeNew,  // it is listed with another id. A broker with stale metadata may be showing an older topic
};

struct WatchedTopic {
  TopicState state = TopicState::kUnasked;
  Uuid id;                 // zero: unknown, or the source has none
  size_t partitions = 0;   // when it was last listed; 0: this run has not seen it
  Uuid new_id;             // with kMayBeNew
  RepeatedFinding is_new;  // likewise
};

struct TopicEvent {
  enum class Kind : uint8_t {
    // After these four the topic is listed, and may have partitions that the command does not know.
    kAdded,  // also when it is listed again
    kGrown,
    kGotId,  // it had none, as before an upgrade of the source
    kRecreated,

    kMayBeNew,
    kForbidden,
    // After these two the topic is not watched any more.
    kDeleted,
    kDeselected,
  };
  Kind kind;
  std::string topic;

  bool is_listed() const { return kind <= Kind::kRecreated; }
  bool operator==(const TopicEvent&) const = default;
};

// Plain data. Each call adds at most one event for a topic.
class WatchedTopics {
 public:
  using Selects = absl::FunctionRef<bool(const std::string& name, const TopicMetadata& topic)>;

  // Watches a topic that an earlier run has copied. Only the first call for a name counts.
  void Remember(const std::string& name, const Uuid& id);
  // With `doubts_new_ids`, another id counts once it has been listed for kNewTopicMin. With one broker it counts at
  // once, because no other can be asked.
  void Compare(const ClusterMetadata& metadata, Selects selects, bool doubts_new_ids, Clock::TimePoint now,
               std::vector<TopicEvent>& events);
  // Takes what brokers say when they are asked by name. `asked`: they have responded about all topics in kUnasked.
  void TakeFates(absl::FunctionRef<TopicFate(const std::string&)> fate_of, bool asked, std::vector<TopicEvent>& events);

  const std::map<std::string, WatchedTopic>& all() const { return topics_; }
  std::set<std::string> In(std::initializer_list<TopicState> states) const;
  // Returns false while a topic is kUnasked or kMayBeNew.
  bool is_settled() const { return is_settled_; }

 private:
  void Settle();

  std::map<std::string, WatchedTopic> topics_;
  std::set<std::string> remembered_;
  bool is_settled_ = true;
};

}  // namespace slipstream
