// Keeps the controller's replies until their nodes ask for them.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "embed/node/transport/awaited.h"
#include "embed/node/transport/messages.h"

namespace slipstream::node {

// Used on one thread. It may lose replies, which the protocol of Cluster allows.
class ReplyBoxes {
 public:
  ~ReplyBoxes() {
    for (auto& [peer, box] : boxes_)
      if (box.respond) box.respond(NotDone("the controller has resigned"));
  }

  void Await(uint64_t peer, Respond respond, Time now) {
    Box& box = boxes_[peer];
    if (box.respond) box.respond({});  // that request was given up
    box.respond = std::move(respond);
    box.asked_at = now;
  }

  void Add(Cluster::Reply reply, Time now) {
    Box& box = boxes_.try_emplace(reply.peer, now).first->second;
    if (box.replies.size() < kRepliesMax) box.replies.push_back(std::move(reply.bytes));
  }

  // Responds where there are replies, or a request has waited for long enough.
  void Deliver(Time now) {
    for (auto& [peer, box] : boxes_)
      if (box.respond && (!box.replies.empty() || now >= box.asked_at + kWaitMax))
        std::exchange(box.respond, nullptr)({.replies = std::exchange(box.replies, {})});
    std::erase_if(boxes_, [now](const auto& entry) { return now >= entry.second.asked_at + kKeptMax; });
  }

 private:
  static constexpr size_t kRepliesMax = 16;
  static constexpr std::chrono::seconds kWaitMax{1}, kKeptMax{60};

  struct Box {
    Time asked_at = {};
    Respond respond = {};  // empty: no request waits
    std::vector<Bytes> replies = {};
  };
  std::map<uint64_t, Box> boxes_;
};

}  // namespace slipstream::node
