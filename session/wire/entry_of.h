// For messages that list partitions under their topics.
#pragma once

#include <string>
#include <vector>

namespace slipstream {

// Returns the entry of `topic` in a list that is filled topic by topic: the last one, or a new one.
template <class Topic>
Topic& EntryOf(const std::string& topic, std::vector<Topic>& topics, std::string Topic::*name = &Topic::name) {
  if (topics.empty() || topics.back().*name != topic) topics.emplace_back().*name = topic;
  return topics.back();
}

}  // namespace slipstream
