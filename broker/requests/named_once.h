// Finds what a request names more than once. Clients do not do that, but a small request could then cause a lot of work
// or a huge response.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/status.h>
#include <absl/strings/str_cat.h>

#include <cstddef>
#include <type_traits>
#include <vector>

#include "broker/requests/api_error.h"

namespace slipstream {

// Returns for each item how often the request names it: the number stands at its first place, and 0 at the others.
// `key_of(item)`: a name that may refer to the item.
template <class Item, class KeyOf>
std::vector<size_t> CountNamed(const std::vector<Item>& items, const KeyOf& key_of) {
  std::vector<size_t> counts(items.size());
  absl::flat_hash_map<std::decay_t<decltype(key_of(items.front()))>, size_t> first;
  for (size_t i = 0; i < items.size(); ++i) ++counts[first.try_emplace(key_of(items[i]), i).first->second];
  return counts;
}

template <class Item>
struct NamedItem {
  const Item& item;
  ApiError refusal;  // Kafka refuses to change what a request names twice; else OK
};

// Returns each item once, in the order of the request.
template <class Item, class KeyOf>
std::vector<NamedItem<Item>> EachOnce(const std::vector<Item>& items, const KeyOf& key_of) {
  const std::vector<size_t> counts = CountNamed(items, key_of);
  const ApiError named_twice{KafkaError::kInvalidRequest, "named twice in the request"};
  std::vector<NamedItem<Item>> once;
  for (size_t i = 0; i < items.size(); ++i)
    if (counts[i] > 0) once.push_back({items[i], counts[i] > 1 ? named_twice : ApiError()});
  return once;
}

inline constexpr auto NameKey = [](const auto& item) { return absl::string_view(item.name); };

// kFailedPrecondition: two of the settings have the same name.
template <class Config>
absl::Status CheckNamedOnce(const std::vector<Config>& configs) {
  for (const auto& [config, refusal] : EachOnce(configs, NameKey))
    if (!refusal.ok()) return absl::FailedPreconditionError(absl::StrCat("the request names ", config.name, " twice"));
  return absl::OkStatus();
}

}  // namespace slipstream
