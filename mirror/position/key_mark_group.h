// Keeps a mirror's key marks in the target, like its checkpoints: as metadata of committed offsets.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/client/key_marks.h"
#include "log/status.h"
#include "mirror/mirror_config.h"
#include "session/admin/admin.h"
#include "session/wire/entry_of.h"

namespace slipstream {

class KeyMarkGroup final : public KeyMarkStore {
 public:
  static constexpr char kGroup[] = "slipstream-mirror-state";

  // All outlive this.
  KeyMarkGroup(asio::io_context& io, const MirrorConfig& config, const ClusterMetadata& source,
               const ClusterMetadata& target)
      : names_(config.names), source_(source), target_(io, config.target.client, target, "target") {}

  asio::awaitable<absl::StatusOr<KeyMarks>> Read() override {
    SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target_.ReadOffsets(kGroup));
    KeyMarks marks;
    std::map<std::string, std::vector<std::string>> sources;  // by the names of copies; no rule can be inverted
    for (const auto& [name, topic] : source_.topics)
      if (names_.IsRenamedByRule(name)) sources[names_.Of(name)].push_back(name);
    for (const FetchedOffsetsOfTopic& topic : topics) {
      if (const std::optional<std::string> name = names_.WithoutPrefix(topic.name))
        sources[topic.name].push_back(*name);
      for (const std::string& name : sources[topic.name])
        for (const FetchedOffset& stored : topic.partitions)
          marks[{name, stored.partition_index}] = ParseKeyMark(stored.metadata.value_or(""));
    }
    co_return marks;
  }

  asio::awaitable<absl::Status> Write(KeyMarks changed) override {
    absl::Status result;
    for (auto mark = changed.begin(); mark != changed.end();) {
      std::vector<OffsetCommitTopic> offsets;
      for (size_t count = 0; mark != changed.end() && count < kMarksPerRequest; ++mark, ++count)
        EntryOf(names_.Of(mark->first.topic), offsets)
            .partitions.push_back({mark->first.partition, Offset{0}, LeaderEpoch{-1}, PrintKeyMark(mark->second)});
      SLIP_CO_ASSIGN_OR_RETURN(const auto refused,
                               co_await target_.CommitOffsets(kGroup, std::move(offsets), /*keep=*/true));
      if (!refused.empty()) result = target_.GroupRefusal(kGroup, "storing warnings about keys", refused.front().error);
    }
    co_return result;
  }

  void Close() override { target_.Close(); }

 private:
  static constexpr size_t kMarksPerRequest = 1'000;  // the coordinator writes a request as one batch

  const TopicRenaming& names_;  // KeepNamesOfCopies may change them at the start
  const ClusterMetadata& source_;
  Admin target_;
};

}  // namespace slipstream
