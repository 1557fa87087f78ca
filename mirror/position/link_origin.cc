#include "mirror/position/link_origin.h"

#include <absl/strings/str_split.h>
#include <absl/strings/string_view.h>

#include <vector>

namespace slipstream {

asio::awaitable<absl::StatusOr<TopicOwners>> ReadCopiesByLinks(Admin& cluster, std::string origin) {
  const absl::StatusOr<std::vector<FetchedOffsetsOfTopic>> topics = co_await cluster.ReadOffsets(kSettingsGroup);
  TopicOwners copies;
  if (IsWithoutGroups(topics.status())) co_return copies;
  if (!topics.ok()) co_return topics.status();
  for (const FetchedOffsetsOfTopic& topic : *topics) {
    for (const FetchedOffset& offset : topic.partitions) {
      const std::string metadata = offset.metadata.value_or("");
      for (const absl::string_view line : absl::StrSplit(metadata, '\n')) {
        const std::vector<std::string> words = absl::StrSplit(line, ' ');
        if (words.size() >= 4 && words[0] == kOriginLine && words[1] == origin) copies[topic.name] = words[2];
      }
    }
  }
  co_return copies;
}

}  // namespace slipstream
