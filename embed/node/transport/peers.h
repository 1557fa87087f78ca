// Carries requests to the nodes, this one included.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "embed/node/transport/awaited.h"
#include "embed/node/transport/routes.h"
#include "session/client/connection.h"

namespace slipstream::node {

using Serve = std::function<void(Request request, Respond respond)>;  // any thread may call it; it does not wait

// Serves the data of an Envelope request: passes each request to `serve`, and calls `done` once all have ended.
absl::Status ServeEnvelope(ByteSpan data, const Serve& serve, std::function<void(Bytes)> done);

// A port serves one request of a connection at a time. So this keeps several connections to each node, and requests
// that come together share an Envelope. Used on the thread of `io`.
class Peers {
 public:
  struct Config {
    BrokerId self;
    std::string cluster_id;
    ClientConfig client;
    Serve serve_here;
  };
  Peers(asio::io_context& io, Config config);

  // Sends a request, and waits for the response until `deadline`, or until `is_wanted` returns false.
  asio::awaitable<Response> Ask(Peer to, Request request, Time deadline, std::function<bool()> is_wanted);
  void Close();  // ends all requests, also later ones

  bool is_closed() const { return is_closed_; }

 private:
  struct Letter {
    std::string request;  // encoded
    Respond respond;
  };
  struct Line {
    std::map<int64_t, Letter> waiting;  // by their numbers
    std::vector<std::shared_ptr<Connection>> idle;
    size_t senders = 0;
    bool is_sender_starting = false;
  };

  void Send(const Peer& to, Line& line, int64_t number, Request request, Respond respond);
  void AddSender(const Peer& to, Line& line);  // if letters wait for one
  asio::awaitable<void> SendWaiting(Peer to, Line& line);
  asio::awaitable<void> Exchange(Peer to, Line& line, std::vector<Letter> letters);
  asio::awaitable<absl::Status> Connect(const Peer& to, Line& line, std::shared_ptr<Connection>& connection);

  asio::io_context& io_;
  Config config_;
  std::map<std::pair<BrokerId, Endpoint>, Line> lines_;
  std::set<std::shared_ptr<Connection>> busy_;
  int64_t last_number_ = 0;
  bool is_closed_ = false;
};

}  // namespace slipstream::node
