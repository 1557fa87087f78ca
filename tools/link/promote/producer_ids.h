// Keeps new producers of the target away from the producer ids that copied logs know. Each cluster counts its producers
// from 0. If a producer has an id that a log knows, the log's leader may take its first records for duplicates, and
// drop them. The ids that the target may have given out already need producer_reset.h, which costs offsets.
#pragma once

#include <absl/status/status.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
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

// The source keeps assigning producer ids while the link runs. The target's ids stay this far ahead, so topics that
// are promoted later need no reset.
inline constexpr int64_t kProducerIdDistance = 10'000'000;

struct ProducerIdFacts {
  int64_t highest = -1;  // in the copies, and within reach; -1: none
  int64_t promised =
      -1;                // since an earlier `promote --topic` the target gives out only higher ones; -1: there was none
  int64_t skipped = -1;  // by this cut-over so far
  bool link_goes_on = false;
};
// Returns the highest id to skip; nullopt: the target's ids are high enough. Pure.
std::optional<int64_t> PlanSkippedIds(const ProducerIdFacts& facts);

// Returns the brokers that would serve clients and are not alive, and the line about one. `self`: the link's broker.
std::vector<BrokerId> AbsentBrokers(const ClusterImage& image, BrokerId self);
std::string DescribeAbsentBroker(BrokerId broker);

// The target's ids that this process has taken, so that no producer has them.
class UsedUpIds {
 public:
  void Add(int64_t first, int64_t count) { ends_[first] = first + count; }
  bool Contains(int64_t id) const;

 private:
  std::map<int64_t, int64_t> ends_;  // of disjoint ranges, by their first ids
};

// Used on one thread, one call at a time.
class TargetProducerIds {
 public:
  // Asks as the broker of `config`. That and `used_up` outlive this. Ends with kCancelled once `is_stopping` returns
  // true.
  TargetProducerIds(asio::io_context& io, const KraftMemberConfig& config, UsedUpIds& used_up,
                    std::function<bool()> is_stopping)
      : io_(io), config_(config), used_up_(used_up), is_stopping_(std::move(is_stopping)) {}

  // Learns which ids the target gives out now. Uses up 1,000 of them, as the start of a broker does. `broker_epoch`: of
  // the broker's registration.
  asio::awaitable<absl::Status> FindNext(int64_t broker_epoch);
  bool knows_next() const { return first_ >= 0; }
  // Returns whether a new producer could get this id while a log still knows it. REQUIRES: FindNext has succeeded.
  bool IsWithinReach(int64_t id) const {
    SLIP_CHECK_GE(first_, 0);
    return id < first_ + kProducerIdsOutOfReach;
  }
  // Returns true if a producer of the target may have this id, now or later.
  bool MayBeGivenOut(int64_t id) const { return !used_up_.Contains(id) && (!knows_next() || IsWithinReach(id)); }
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
  UsedUpIds& used_up_;
  const std::function<bool()> is_stopping_;
  int64_t next_ = 0;    // the controller gives out none below
  int64_t first_ = -1;  // `next_` after the first FindNext; -1: there was none
  absl::Status failure_;
};

}  // namespace slipstream
