// Keeps new producers of the target away from the producer ids that copied logs know. Each cluster counts its producers
// from 0. If a new producer gets an id that a log knows, the log's leader takes its first records for duplicates, and
// drops them.
#pragma once

#include <absl/status/status.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/base/check.h"
#include "tools/kraft/cluster_image.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/member_config.h"

namespace slipstream {

// The target does not skip ids this far above its next one. The controller gives out 1,000 ids a request, and `lead`
// uses ids up to 2^62: to skip them all would take forever. A log forgets a producer one day after its last record
// (producer.id.expiration.ms), so the target would have to start 50 million producers within a day, 579 a second, to
// reach such an id in time.
//
// This gives up one guarantee, and only for copies that know ids beyond this distance. A replica that copies such a log
// again from the beginning knows also the producers of long ago, for up to 10 minutes
// (producer.id.expiration.check.interval.ms). If it becomes the leader in this time, it can drop the first records of a
// new producer that has the id of one of them.
inline constexpr int64_t kProducerIdsOutOfReach = 50'000'000;

// While a link goes on, its source gives out further ids. The target's stay this far ahead of them, so that a producer
// which has moved can later write to topics that are promoted after it.
inline constexpr int64_t kProducerIdDistance = 10'000'000;
inline constexpr char kDistanceIsUsedUp[] =
    "the source's producer ids have reached the target's. So all producers that run at the target now, also those that "
    "have moved, need a restart or a new transactional.id before they write to topics that are promoted from now on";

struct ProducerIdFacts {
  int64_t highest = -1;  // in the copies, and within reach; -1: none
  int64_t promised =
      -1;                // since an earlier `promote --topic` the target gives out only higher ones; -1: there was none
  int64_t skipped = -1;  // by this cut-over so far
  bool link_goes_on = false;
};
struct ProducerIdPlan {
  std::optional<int64_t> skip_to;  // nullopt: the target's ids are high enough
  bool is_distance_used_up = false;
  bool operator==(const ProducerIdPlan&) const = default;
};
ProducerIdPlan PlanSkippedIds(const ProducerIdFacts& facts);  // pure

// Returns an error if a broker of the target may later give out producer ids that the copied logs know: one that is cut
// off keeps its block of ids. One that was shut down, or starts again, gets a new block. `self`: the link's broker.
absl::Status CheckNoneIsCutOff(const ClusterImage& image, BrokerId self);
// Returns the brokers that would serve clients and are not alive, and the line that says what to do about one.
std::vector<BrokerId> AbsentBrokers(const ClusterImage& image, BrokerId self);
std::string DescribeAbsentBroker(BrokerId broker);

// Used on one thread, one call at a time.
class TargetProducerIds {
 public:
  // Asks as the broker of `config`, which outlives this. Ends with kCancelled once `is_stopping` returns true.
  TargetProducerIds(asio::io_context& io, const KraftMemberConfig& config, std::function<bool()> is_stopping)
      : io_(io), config_(config), is_stopping_(std::move(is_stopping)) {}

  // Learns which ids the target gives out now. Uses up 1,000 of them, as the start of a broker does. `broker_epoch`: of
  // the broker's registration.
  asio::awaitable<absl::Status> FindNext(int64_t broker_epoch);
  bool knows_next() const { return first_ >= 0; }
  // Returns whether a new producer could get this id while a log still knows it. REQUIRES: FindNext has succeeded.
  bool IsWithinReach(int64_t id) const {
    SLIP_CHECK_GE(first_, 0);
    return id < first_ + kProducerIdsOutOfReach;
  }
  // Lets the controller give out only ids above `highest`, which is at most kProducerIdDistance beyond reach.
  asio::awaitable<absl::Status> SkipAtController(int64_t broker_epoch, int64_t highest);
  // Uses up the broker's block of lower ids. Fails at once when `is_gone` returns true.
  asio::awaitable<absl::Status> SkipAtBroker(BrokerId id, Endpoint broker, int64_t highest,
                                             std::function<bool()> is_gone = nullptr);

 private:
  asio::awaitable<absl::Status> TakeBlock(ControllerConnection& controller, int64_t broker_epoch);
  asio::awaitable<void> TakeBlocks(int64_t broker_epoch, int64_t highest);

  asio::io_context& io_;
  const KraftMemberConfig& config_;
  const std::function<bool()> is_stopping_;
  int64_t next_ = 0;    // the controller gives out none below
  int64_t first_ = -1;  // `next_` after the first FindNext; -1: there was none
  absl::Status failure_;
};

}  // namespace slipstream
