// Carries requests between the processes of a simulation: late, or never, also those of a process that is dead.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "log/base/task_group.h"
#include "session/network.h"
#include "session/server/server.h"
#include "tests/sim/random.h"

namespace slipstream::link_sim {

using sim::Random;
using sim::Ratio;
using Ms = std::chrono::milliseconds;

inline constexpr char kListener[] = "PLAINTEXT";
inline constexpr uint16_t kPort = 9092;

asio::awaitable<void> Sleep(asio::io_context& io, Ms duration);

struct NetworkFaults {
  Ms delay_max{1};  // of each request and response, also after the faults
  Ratio slow;       // requests and responses that take up to `slow_max`
  Ms slow_max{0};
  Ratio lost;  // requests and responses; half of them silently, the others with their connection
};

class SimNetwork {
 public:
  SimNetwork(asio::io_context& io, Random& random, const NetworkFaults& faults)
      : io_(io), random_(random), faults_(faults), serving_(io) {}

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
    // Closes all connections, for good. What has left this host may still arrive.
    void Kill();
    bool is_dead() const { return is_killed_ || has_died(); }
    bool is_serving() const { return serving_ > 0; }  // a request is in its handler

   private:
    friend class SimNetwork;
    SimNetwork& network_;
    RequestHandler* handler_ = nullptr;
    std::vector<std::weak_ptr<class Pipe>> pipes_;
    int serving_ = 0;
    bool is_killed_ = false;
  };

  Host& AddHost() { return hosts_.emplace_back(*this); }  // it lives as long as the network
  void SetFaults(bool on) { has_faults_ = on; }
  // Returns once no request is on its way. REQUIRES: all hosts are dead.
  asio::awaitable<void> AwaitEnd() { return serving_.WaitForAll(); }

 private:
  asio::awaitable<void> Serve(std::shared_ptr<Pipe> pipe, Host& client, Host& server);
  // Returns false if the message is lost.
  asio::awaitable<bool> Carry(Pipe& pipe);

  asio::io_context& io_;
  Random& random_;
  const NetworkFaults faults_;
  std::list<Host> hosts_;
  std::map<std::string, Host*> listening_;
  TaskGroup serving_;
  bool has_faults_ = false;
};

}  // namespace slipstream::link_sim
