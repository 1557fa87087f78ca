// Carries requests between the processes of a simulation: late, or never, also those of a process that is dead.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "log/base/async_event.h"
#include "log/base/task_group.h"
#include "session/network.h"
#include "session/server/server.h"

namespace slipstream::kafka_sim {

using Ms = std::chrono::milliseconds;

inline constexpr char kListener[] = "PLAINTEXT";
inline constexpr uint16_t kPort = 9092;

asio::awaitable<void> Sleep(asio::io_context& io, Ms duration);

// A connection: what is under way in both directions.
struct Pipe {
  struct Request {
    std::vector<std::byte> frame;  // with its size
    std::chrono::steady_clock::time_point sent_at;
  };

  explicit Pipe(asio::io_context& io) : news(io.get_executor()) {}

  void Close() {
    is_closed = true;
    news.NotifyAll();
  }

  std::vector<std::byte> unfinished;  // the beginning of the next request
  std::deque<Request> requests;
  std::vector<std::byte> responses;
  bool is_closed = false;  // both sides notice it at once
  AsyncEvent news;
};

class SimNetwork;

// Draws how long a message takes, and whether it is lost. Each simulator has the faults that its rules allow for.
class Transit {
 public:
  virtual ~Transit() = default;

  // Both return when the message arrives. False: neither it nor a later one does. They may close `pipe`.
  virtual asio::awaitable<bool> CarryRequest(Pipe& pipe, const SimNetwork& network) = 0;
  virtual asio::awaitable<bool> CarryResponse(Pipe& pipe, const SimNetwork& network) = 0;
};

class SimNetwork {
 public:
  enum class Reach : uint8_t {
    kOpen,
    kRefused,  // connections are closed at their next request or response, and no new one opens
    kSilent,   // requests and responses wait, also those of a connection that was closed meanwhile
  };

  // What one run of a process sees of the network.
  class Host final : public Network {
   public:
    explicit Host(SimNetwork& network) : network_(network) {}

    // Called before and after a request of this host is handled.
    std::function<void()> on_request = [] {};
    std::function<bool()> has_died = [] { return false; };  // without Kill, as when its disk has crashed

    absl::StatusOr<std::unique_ptr<ByteStream>> Connect(const Endpoint& broker) override;
    // Takes connections to `name`, until Kill. `handler` outlives its requests.
    void Listen(const std::string& name, RequestHandler& handler);
    void SetReach(Reach reach);  // for the connections to this host
    // Closes all connections, for good. What has left this host may still arrive.
    void Kill();
    bool is_dead() const { return is_killed_ || has_died(); }
    bool is_serving() const { return serving_ > 0; }  // a request is in its handler

   private:
    friend class SimNetwork;
    SimNetwork& network_;
    RequestHandler* handler_ = nullptr;
    std::vector<std::weak_ptr<Pipe>> pipes_;
    Reach reach_ = Reach::kOpen;
    int serving_ = 0;
    bool is_killed_ = false;
  };

  // A request as it reaches its handler.
  struct Arrival {
    const Host* client = nullptr;
    const Pipe* pipe = nullptr;  // lives until the handler returns
    std::chrono::steady_clock::time_point sent_at;
    bool is_late = false;  // its connection was closed by then
  };

  // `transit` outlives this. There are no faults until SetFaults.
  SimNetwork(asio::io_context& io, Transit& transit)
      : io_(io), transit_(transit), serving_(io), reach_changed_(io.get_executor()) {}

  Host& AddHost() { return hosts_.emplace_back(*this); }  // it lives as long as the network
  void SetFaults(bool on) { has_faults_ = on; }
  bool has_faults() const { return has_faults_; }
  // The request that is handled now, until its handler waits for the first time.
  const Arrival& arrival() const { return arrival_; }
  // Returns once no request is on its way. REQUIRES: all hosts that have connected are dead, or have closed.
  asio::awaitable<void> AwaitEnd() { return serving_.WaitForAll(); }

 private:
  asio::awaitable<void> Serve(std::shared_ptr<Pipe> pipe, Host& client, Host& server);
  // Waits while `server` is silent. Returns false if it refuses connections.
  asio::awaitable<bool> AwaitReach(const Host& server);

  asio::io_context& io_;
  Transit& transit_;
  std::list<Host> hosts_;
  std::map<std::string, Host*> listening_;
  TaskGroup serving_;
  AsyncEvent reach_changed_;
  Arrival arrival_;
  bool has_faults_ = false;
};

}  // namespace slipstream::kafka_sim
