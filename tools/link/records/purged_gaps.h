// Decides whether a link may pass a gap without --on-gap. Kafka Streams purges its repartition topics every 30 seconds,
// so each restart of a link leaves a gap there, which no consumer will miss.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "log/base/async_event.h"
#include "session/admin/admin.h"
#include "tools/link/link_config.h"

namespace slipstream {

// Returns for each partition of a repartition topic the offset that all groups of its topic have reached. Leaves out a
// partition if one of them has no offset there. Pure.
std::map<TopicPartition, Offset> FindReadByAllGroups(const std::vector<FetchedOffsetsOfGroup>& groups);

// Used on one thread; calls may overlap, and then share their requests.
class PurgedGaps {
 public:
  // All outlive this. `copied_groups` returns the groups that the link has found so far.
  PurgedGaps(TaskGroup& tasks, const LinkConfig& config, const ClusterMetadata& source,
             const std::function<void(const FollowNotice&)>& notice,
             std::function<std::set<std::string>()> copied_groups)
      : config_(config),
        notice_(notice),
        copied_groups_(std::move(copied_groups)),
        source_(tasks, config.source.client, source, "source"),
        read_ended_(tasks.io().get_executor()) {}

  // Returns true, and says so, if the gap is in a repartition topic whose groups have all read past it. Groups that the
  // link does not copy count too. Returns false if the source refuses them. An error is worth another try.
  asio::awaitable<absl::StatusOr<bool>> Accept(const TopicPartition& partition, OffsetRange gap);

 private:
  asio::awaitable<absl::StatusOr<std::map<TopicPartition, Offset>>> ReadGroups();

  const LinkConfig& config_;
  const std::function<void(const FollowNotice&)>& notice_;
  const std::function<std::set<std::string>()> copied_groups_;
  Admin source_;
  AsyncEvent read_ended_;
  int64_t reads_begun_ = 0, reads_ended_ = 0;                 // one runs at a time
  absl::StatusOr<std::map<TopicPartition, Offset>> read_to_;  // the result of the last one
};

}  // namespace slipstream
