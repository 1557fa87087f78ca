// Decides how many connections a client has to one broker. Pure: times are arguments.
//
// A connection carries one socket buffer per round trip, and Kafka's brokers have buffers of 100 KB by default: 2 to 6
// MB/s at 80 ms. A client cannot change them, but each further connection gets its own. Packet loss
// limits each connection by itself too.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace slipstream {

// What the connections to one broker have done since the last Decide.
struct LinkLoad {
  std::chrono::nanoseconds round_trip{};  // 0: unknown
  size_t brokers = 1;                     // that the client copies from or to; they share its memory
  size_t partitions = 0;                  // that have more to carry now; each uses one connection at a time
  uint64_t bytes = 0;
  // The time that the connections waited for the network while they had more to carry, in sum. Waiting for memory, a
  // disk or a quota does not count.
  std::chrono::nanoseconds waited{};
  bool is_refused = false;  // an added connection has failed, while the first ones work
  // Slow connections may have packet loss, or share a slow network. A client that fits requests to their rate may try
  // more of them, if each then gets this many bytes per second even from a slow network. 0: it tries none.
  double trial_rate_min = 0;
  bool is_sending = false;  // the client produces to the broker; false: it fetches
};

class LinkWidth {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr size_t kConnectionsMax = 16;
  // With its default buffers, a broker receives a quarter of what it can send on a connection. And a connection that
  // sends needs no buffer for responses with records. So a client that sends gets this many times the connections.
  static constexpr size_t kSendingFactor = 4;
  // A step adds this many connections, so 8 logins per second: hosted brokers throttle or refuse bursts.
  static constexpr size_t kStepConnections = 2;
  static constexpr std::chrono::milliseconds kStepPause{250};

  // Returns true if the round trip is long enough for socket buffers to limit a connection: 5 ms.
  static bool IsLong(std::chrono::nanoseconds round_trip);
  // Returns the most connections to each broker of a cluster: kConnectionsMax for one, 8 for three, and at least 4.
  static size_t ConnectionsMax(size_t brokers);
  // Returns that bound for a client that sends: 64 for one broker, 32 for three, and at least 4.
  static size_t SendingConnectionsMax(size_t brokers);

  LinkWidth() : LinkWidth(1) {}
  explicit LinkWidth(size_t connections_min) : connections_min_(connections_min), connections_(connections_min) {}

  // Returns how many connections there should be now. Call it at any pace, also while nothing is copied.
  size_t Decide(const LinkLoad& load, TimePoint now);
  size_t connections() const { return connections_; }
  bool is_widened() const { return connections_ > connections_min_; }
  // Returns how much one response may hold, so that a slow connection ends it within seconds.
  int32_t FitResponse(int32_t at_most) const;

 private:
  struct Window {
    TimePoint began;
    uint64_t bytes = 0;
    std::chrono::nanoseconds waited{};
    size_t connections = 0;  // at its start
  };

  // More connections, which stay if the rate grows.
  struct Trial {
    size_t before = 0, wanted = 0;  // connections
    double rate_before = 0;         // of all
  };

  void Measure(const LinkLoad& load, TimePoint now);
  void TryMore(const LinkLoad& load, TimePoint now);
  void Become(size_t connections, TimePoint next_step_at);

  size_t connections_min_, connections_;
  std::optional<Window> window_;
  double rate_ = 0;                 // bytes per second in the last whole window
  double rate_per_connection_ = 0;  // when the network was last the limit
  bool is_limit_ = false;           // in the last whole window
  TimePoint next_step_at_, widens_from_, needed_at_;
  std::chrono::duration<double> sample_time_{};  // that a connection needs to show its rate
  Window sample_;                                // of the present connections, while they waited for the network
  std::optional<Trial> trial_;
  TimePoint tries_from_;
  int failed_trials_ = 0;  // in a row
};

struct ConnectionLoad {
  size_t partitions = 0;  // that have more to carry; all of them if the connection is not wanted any more
  bool is_open = true;
};
struct PartitionTransfer {
  size_t from = 0, to = 0;  // numbers of connections
};

// Returns the fewest transfers, one per partition, that empty the connections beyond `width` and even out the open
// ones among the others. The first connection counts as open. No connection both gives and takes.
std::vector<PartitionTransfer> PlanTransfers(std::span<const ConnectionLoad> loads, size_t width);

}  // namespace slipstream
