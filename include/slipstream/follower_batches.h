// A Follower without log dirs, for systems that import a Kafka cluster into storage of their own. Part of follower.h.
//
//   options.batches.positions = LoadPositions();
//   options.batches.on_batches = [](slipstream::BatchDelivery delivery) {
//     if (delivery.kind == slipstream::BatchDelivery::Kind::kTruncation) DropFrom(delivery.next_offset);
//     StoreTogether(delivery.topic, delivery.index, delivery.batches, delivery.position);
//   };
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace slipstream {

// The next step of one partition. The steps of a partition come in order.
struct BatchDelivery {
  // Only kRecords has batches. kGap and kNewTopic come only if gap.policy is not `stop`, which is its default.
  enum class Kind {
    kRecords,
    kTruncation,  // the source has lost the records from next_offset on; other records will have their offsets
    kGap,         // the source deleted the records below next_offset before all of them were delivered
    kNewTopic,    // the topic was created again, or has other records: this partition begins again
  };
  Kind kind = Kind::kRecords;
  std::string topic;
  int32_t index = 0;
  // Whole batches in Kafka's format (magic 2) with valid CRCs; no record comes twice. Empty: only the position is new.
  std::span<const std::byte> batches;
  int64_t next_offset = 0;      // where the partition continues
  int64_t high_watermark = -1;  // of the leader; -1: unknown
  // One line of at most 700 ASCII characters, which replaces the partition's last one. Store it with the batches or
  // after them: a Follower that starts with it continues after this delivery.
  std::string position;
  // Keeps `batches` valid, on any thread and also after Close.
  std::shared_ptr<const void> memory;
  // What `memory` counts for buffer_bytes: more than the batches, and once for deliveries that share a response.
  size_t memory_bytes = 0;
};

struct DeliveryOptions {
  // Called on the thread of on_event, under the same rules. It may keep the delivery, such as for an upload.
  std::function<void(BatchDelivery delivery)> on_batches;
  // The last stored position of each partition. One without begins at its log start. "orders-3 offset=100" begins
  // there, and trusts that the topic is the right one.
  std::vector<std::string> positions;
  // True: without aborted records and markers, and only up to the first open transaction. False: all batches.
  bool read_committed = true;
  // No fetch begins while deliveries hold this much, so memory stays below it plus one response per connection.
  size_t buffer_bytes = size_t{64} << 20;
};

}  // namespace slipstream
