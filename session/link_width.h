// Decides how many connections a client has to one broker. Pure: times are arguments.
//
// A connection carries one socket buffer per round trip, and Kafka's brokers have buffers of 100 KB by default: 2 to 6
// MB/s at 80 ms. A client cannot change them, but each further connection gets its own.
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
  // The time that the connections waited for the link while they had more to carry, added up. Waiting for memory, a
  // disk or a quota does not count.
  std::chrono::nanoseconds waited{};
  bool is_refused = false;  // an added connection has failed, while the first ones work
};

class LinkWidth {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr size_t kConnectionsMax = 16;
  // A step adds this many connections, so 8 logins per second: hosted brokers throttle or refuse bursts.
  static constexpr size_t kStepConnections = 2;
  static constexpr std::chrono::milliseconds kStepPause{250};

  // Returns true if the round trip is long enough for socket buffers to limit a connection: 5 ms.
  static bool IsLong(std::chrono::nanoseconds round_trip);
  // Returns the most connections to each broker of a cluster: kConnectionsMax for one, 8 for three, and at least 4.
  static size_t ConnectionsMax(size_t brokers);

  LinkWidth() : LinkWidth(1) {}
  explicit LinkWidth(size_t connections_min) : connections_min_(connections_min), connections_(connections_min) {}

  // Returns how many connections there should be now. Call it at any pace, also while nothing is copied.
  size_t Decide(const LinkLoad& load, TimePoint now);
  size_t connections() const { return connections_; }
  bool is_widened() const { return connections_ > connections_min_; }

 private:
  struct Window {
    TimePoint began;
    uint64_t bytes = 0;
    std::chrono::nanoseconds waited{};
  };

  void Measure(const LinkLoad& load, TimePoint now);
  void Become(size_t connections, TimePoint next_step_at);

  size_t connections_min_, connections_;
  std::optional<Window> window_;
  double rate_ = 0;                 // bytes per second in the last whole window
  double rate_per_connection_ = 0;  // when the link was last the limit
  bool is_limit_ = false;           // in the last whole window
  TimePoint next_step_at_, widens_from_, needed_at_;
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
