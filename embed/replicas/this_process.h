// A thread of the embedder that waits for its request. It has no connection that could close.
#pragma once

#include <functional>

#include "session/server/server.h"

namespace slipstream {

class ThisProcess final : public WaitingClient {
 public:
  void Watch(std::function<void()> /*left*/) override {}
  void Unwatch() override {}
};

}  // namespace slipstream
