// A source whose records never change, such as a restore point. A Consumer reads it as a cluster of one broker.
#pragma once

#include <absl/status/status.h>

#include <memory>

#include "session/client/cluster_metadata.h"
#include "session/leader_endpoint.h"

namespace slipstream {

// Thread-safe.
class FixedSource {
 public:
  virtual ~FixedSource() = default;

  virtual const ClusterMetadata& metadata() const = 0;
  virtual Offset StartOf(const TopicPartition& partition) const = 0;
  // Returns the broker, which this must outlive. It serves fetches only, by topic id, as with read_committed. All
  // transactions have ended. A partition's high watermark falls to the end of its last batch when that is delivered.
  // The endpoint is used on the thread of `io` only. A partition moves to another endpoint by a fetch at its offset.
  virtual std::unique_ptr<LeaderEndpoint> Connect(asio::io_context& io) = 0;
  // Returns why the partition's next records cannot be read; OK: no fetch has met such records.
  virtual absl::Status FailureOf(const TopicPartition& partition) const = 0;
  // Returns true if the partition lacks records, or a fetch has passed lost ones.
  virtual bool HasHole(const TopicPartition& partition) const = 0;
};

}  // namespace slipstream
