// Asks the source of a Follower for the settings of the copied topics and the offsets of their groups.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <string>
#include <vector>

#include "broker/description/source_describer.h"
#include "fetcher/partition_snapshot.h"
#include "fetcher/source/subscription.h"
#include "slipstream/follower.h"

namespace slipstream {

// Used on the control thread, one call at a time.
class SourceInquiry {
 public:
  using ListCopies = std::function<std::vector<PartitionSnapshot>()>;

  // `source` outlives this.
  SourceInquiry(asio::io_context& io, const ClientConfig& client, Subscription& source, ListCopies list_copies);

  // Sets the topics and offsets, all or none.
  asio::awaitable<absl::Status> Ask(Follower::Source& described);
  // Ends the requests of a running call. Stopping the subscription ends its wait for metadata.
  void Close() { tasks_.Cancel(); }

 private:
  // Returns the copied topics without their settings. An error: a copy may be of another topic than the source has now.
  absl::StatusOr<SourceDescription> ListTopics() const;

  Subscription& source_;
  const ListCopies list_copies_;
  SourceDescriber describer_;
  TaskGroup tasks_;
  std::vector<std::string> known_groups_;  // of the last call
};

}  // namespace slipstream
