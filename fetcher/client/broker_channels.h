// The connections of a Consumer to one broker: one, or as many as a long link needs.
#pragma once

#include <memory>
#include <vector>

#include "fetcher/client/fetch_channel.h"
#include "session/link_width.h"

namespace slipstream {

// Used on the thread of its Consumer, which outlives it.
class BrokerChannels : public std::enable_shared_from_this<BrokerChannels> {
 public:
  // REQUIRES: the metadata has the broker.
  BrokerChannels(Consumer& consumer, BrokerId broker);

  // Returns the channel that new cursors begin in.
  FetchChannel& first() const { return *channels_.front(); }
  bool Has(const FetchChannel* channel) const;
  // Returns the most that one channel may ask for, so that the responses of all fit into the Consumer's memory.
  int32_t ResponseBytes(int32_t at_most) const;

  // `waited`: see LinkLoad.
  void OnResponse(const FetchChannel& channel, size_t bytes, std::chrono::nanoseconds waited);
  // Closes an added channel that has failed. The first one takes its cursors, and reports a broker that is down.
  void OnFailure(FetchChannel& channel);
  void Close();

 private:
  void Open();
  // Adds and closes channels, and spreads the cursors that are behind over them. Ends at Close.
  static asio::awaitable<void> Tend(std::shared_ptr<BrokerChannels> self);
  void Spread();

  Consumer& consumer_;
  const BrokerId broker_;
  std::vector<std::shared_ptr<FetchChannel>> channels_;
  LinkWidth width_;
  LinkLoad load_;
  InterruptibleSleep pause_;
  bool is_tended_ = false, closed_ = false;
};

}  // namespace slipstream
