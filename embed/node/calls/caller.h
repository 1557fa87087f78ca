// Finds the leader or the controller for a request, and asks again until there is a final response.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "embed/node/calls/key_turns.h"
#include "embed/node/transport/peers.h"

namespace slipstream::node {

Time DeadlineAfter(std::chrono::milliseconds timeout, Time now = Now());

// An idempotent producer with one batch under way. A sequence number never carries other content while a request with
// it may still be appended: after an unknown outcome the producer is replaced.
struct Producer {
  int64_t id = static_cast<int64_t>(Uuid::Random().high >> 1);
  int32_t next_sequence = 0;
  int64_t sends = 0;
};

// Used on the thread of `io`. Each response is final, and has the status for the user.
class Caller {
 public:
  Caller(asio::io_context& io, Peers::Config peers, const Whereabouts& whereabouts)
      : peers_(io, std::move(peers)), whereabouts_(whereabouts), turns_(io, std::chrono::milliseconds(50)) {}

  // For a request without effects. Calls `make` for each try.
  asio::awaitable<Response> Query(Replicas::Partition partition, std::function<Request(const Term&)> make,
                                  Time deadline);
  // Appends `batch` once, if the reads of `write` hold. It may be empty. `began_at`: of the first run.
  asio::awaitable<Response> Store(Write write, Bytes batch, Producer& producer, Time began_at, Time deadline);
  // Does the same with an idle producer, so that several can be under way. A first conflict waits for its turn.
  asio::awaitable<Response> Commit(Write write, Bytes batch, Time began_at, Time deadline);
  asio::awaitable<Response> Administer(Order order, Time deadline);

  void Close() {
    peers_.Close();
    turns_.Close();
  }

 private:
  struct Destination {
    Peer peer;
    Term term = {};  // of a leader
    bool operator==(const Destination&) const = default;
  };
  struct Plan {
    std::function<std::variant<Destination, Response>()> find;
    std::function<Request(const Term& term, bool is_repeated)> make;
    Time deadline;
    std::chrono::milliseconds pause_max{50};
    std::function<bool()> may_repeat = [] { return true; };  // after an unknown outcome
  };
  struct Tried {
    Response last;
    bool may_have_effect = false;  // a try has had an unknown outcome
  };

  asio::awaitable<Tried> Retry(const Plan& plan);
  std::variant<Destination, Response> FindLeader(const Replicas::Partition& partition, Time began_at) const;
  std::optional<Uuid> FindTopicId(const Order& order) const;  // of the topic that it creates or deletes
  Response GiveUp(const Status& last, bool may_have_effect) const;

  Peers peers_;
  const Whereabouts& whereabouts_;
  KeyTurns turns_;
  std::map<Replicas::Partition, std::vector<Producer>> idle_producers_;
};

}  // namespace slipstream::node
