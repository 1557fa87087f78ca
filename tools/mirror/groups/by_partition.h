// A map from partitions to values, for the many that exist once for each group. It holds a topic's name only once.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "log/base/topic_partition.h"

namespace slipstream {

// A pointer to a value is valid until the next change of its topic.
template <class Value>
class ByPartition {
 public:
  using OfTopic = absl::btree_map<int32_t, Value>;

  // Returns nullptr if it has none.
  const Value* Find(const TopicPartition& name) const {
    const auto topic = topics_.find(name.topic);
    if (topic == topics_.end()) return nullptr;
    const auto found = topic->second.find(name.partition);
    return found == topic->second.end() ? nullptr : &found->second;
  }
  Value& operator[](const TopicPartition& name) { return topics_[name.topic][name.partition]; }
  void Erase(const TopicPartition& name) {
    const auto topic = topics_.find(name.topic);
    if (topic == topics_.end()) return;
    topic->second.erase(name.partition);
    if (topic->second.empty()) topics_.erase(topic);
  }

  size_t Count() const {
    size_t count = 0;
    for (const auto& [name, topic] : topics_) count += topic.size();
    return count;
  }
  bool empty() const { return topics_.empty(); }
  const std::map<std::string, OfTopic>& topics() const { return topics_; }
  std::map<std::string, OfTopic>& topics() { return topics_; }

 private:
  std::map<std::string, OfTopic> topics_;
};

}  // namespace slipstream
