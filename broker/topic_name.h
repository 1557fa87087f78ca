// Checks that the names of new and existing topics differ in Kafka's metrics too, which have underscores for dots.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace slipstream {

// Returns the topic's name as Kafka's metrics have it.
inline std::string MetricName(std::string topic) {
  std::ranges::replace(topic, '.', '_');
  return topic;
}

// Returns kInvalidArgument if metrics could not tell the topic from one of `others`, an ordered set of names or a map
// by name. Follows only beginnings that other topics have, so their number hardly matters.
template <class Topics>
absl::Status CheckMetricName(absl::string_view name, const Topics& others) {
  const auto name_of = [](const auto& topic) -> const std::string& {
    if constexpr (requires { topic.first; })
      return topic.first;
    else
      return topic;
  };
  std::vector<std::string> beginnings = {""};  // as far as `at`, and others have them
  for (size_t at = 0; !beginnings.empty();) {
    const size_t end = std::min(name.find_first_of("._", at), name.size());
    std::vector<std::string> longer;
    for (std::string& beginning : beginnings) {
      absl::StrAppend(&beginning, name.substr(at, end - at));
      if (end == name.size()) {
        if (beginning != name && others.contains(beginning))
          return absl::InvalidArgumentError(
              absl::StrCat("topic ", name, " collides with topic ", beginning,
                           ": metric names treat '.' and '_' as the same; choose another name"));
        continue;
      }
      for (const char separator : {'.', '_'}) {
        std::string next = beginning + separator;
        const auto other = others.lower_bound(next);
        if (other != others.end() && name_of(*other).starts_with(next)) longer.push_back(std::move(next));
      }
    }
    beginnings = std::move(longer);
    at = end + 1;
  }
  return absl::OkStatus();
}

}  // namespace slipstream
