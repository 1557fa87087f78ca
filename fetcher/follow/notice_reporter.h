// Passes a follower's notices on to its user.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <optional>
#include <string>

#include "fetcher/follow/notice_joiner.h"
#include "log/base/asio.h"

namespace slipstream {

// Used on the control thread.
class NoticeReporter {
 public:
  using Sink = std::function<void(const FollowNotice& notice)>;

  NoticeReporter(asio::io_context& io, Sink sink) : sink_(std::move(sink)), timer_(io) {}

  void Report(const FollowNotice& notice) { sink_(notice); }
  void ReportIfAny(const std::optional<FollowNotice>& notice) {
    if (notice) sink_(*notice);
  }
  // Reports an event of one partition after 200 ms, in one line with the equal events of other partitions. `detail` is
  // about this partition only.
  void Report(const TopicPartition& partition, const NoticeJoiner::Event& event, const std::string& detail = "",
              const std::optional<OffsetRange>& offsets = std::nullopt);
  // Reports at once all events that still wait for equal ones.
  void Flush();

 private:
  Sink sink_;
  NoticeJoiner joiner_;
  asio::steady_timer timer_;  // runs while joiner_ has events
};

}  // namespace slipstream
