#include "backup/topic_moments.h"

#include <algorithm>

#include "backup/topic_history.h"
#include "log/status.h"

namespace slipstream {

absl::StatusOr<const TopicAtMoment*> TopicMoments::At(const std::string& topic, size_t moment) {
  if (!read_.contains(moment)) {
    SLIP_ASSIGN_OR_RETURN(Moment whole, ReadMoment(catalog_, history_.moments[moment]));
    std::map<std::string, TopicAtMoment>& topics = read_[moment];
    for (auto& [name, mark] : whole.marks) {
      if (!topics_.contains(name.topic)) continue;
      const auto [of_topic, is_first] = topics.try_emplace(name.topic);
      if (is_first) of_topic->second.described = whole.source.topics[name.topic];
      of_topic->second.marks[name.partition] = std::move(mark);
    }
  }
  const auto found = read_.at(moment).find(topic);
  return found == read_.at(moment).end() ? nullptr : &found->second;
}

// Goes back in steps that double until a moment passes, and then halves the distance to the last one that did not.
TopicMoments::Found TopicMoments::FindLast(const std::string& topic, size_t end, const Test& passes) {
  std::optional<size_t> passed;
  for (size_t step = 1; end > (passed ? *passed + 1 : 0); step *= 2) {
    const size_t moment = passed ? *passed + (end - *passed) / 2 : end - std::min(step, end);
    SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const then, At(topic, moment));
    if (passes(then))
      passed = moment;
    else
      end = moment;
  }
  return passed;
}

TopicMoments::Found TopicMoments::FindLastWith(const std::string& topic, size_t end) {
  SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> found,
                        FindLast(topic, end, [](const TopicAtMoment* then) { return then != nullptr; }));
  if (end == 0 || found == end - 1) return found;
  const auto deleted = FindDeletedTopics(history_, history_.moments[std::min(end, history_.moments.size() - 1)].entry);
  if (!deleted.contains(topic)) return found;
  SLIP_ASSIGN_OR_RETURN(const MomentSummary* const last,
                        LastMomentBefore(catalog_, history_, topic, deleted.at(topic)));
  const size_t index = last == nullptr ? end : static_cast<size_t>(last - history_.moments.data());
  return index < end ? std::max(found, std::optional(index)) : found;
}

TopicMoments::Found TopicMoments::FindBeforeLife(const std::string& topic, size_t moment) {
  SLIP_ASSIGN_OR_RETURN(const TopicAtMoment* const life, At(topic, moment));
  return FindLast(topic, moment, [life](const TopicAtMoment* then) {
    return then == nullptr || then->described.id != life->described.id;
  });
}

}  // namespace slipstream
