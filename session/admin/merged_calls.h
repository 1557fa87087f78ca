// Turns questions that arise together into one call.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "log/base/asio.h"
#include "log/base/async_event.h"

namespace slipstream {

// Used on one thread; calls may overlap.
template <class Value>
class MergedCalls {
 public:
  using Results = std::map<std::string, absl::StatusOr<Value>>;
  // Returns a result for each key.
  using AskAll = std::function<asio::awaitable<Results>(std::set<std::string> keys)>;

  MergedCalls(asio::io_context& io, AskAll ask_all) : io_(io), ask_all_(std::move(ask_all)) {}

  // The first caller lets the coroutines run that are ready, and then asks for the keys of all that have joined. Nobody
  // joins a call that has begun, so no result is older than its question.
  asio::awaitable<absl::StatusOr<Value>> Ask(std::string key) {
    const bool is_first = next_ == nullptr;
    if (is_first) next_ = std::make_shared<Call>(io_);
    const std::shared_ptr<Call> call = next_;
    call->keys.insert(key);
    if (is_first) {
      co_await LetOthersRun();
      next_ = nullptr;
      call->results = co_await ask_all_(std::move(call->keys));
      call->ended.NotifyAll();
    }
    while (!call->results) co_await call->ended.Wait();
    co_return call->results->at(key);
  }

 private:
  struct Call {
    explicit Call(asio::io_context& io) : ended(io.get_executor()) {}
    std::set<std::string> keys;
    std::optional<Results> results;
    AsyncEvent ended;
  };

  asio::io_context& io_;
  const AskAll ask_all_;
  std::shared_ptr<Call> next_;  // nullptr: nobody has asked since the last call began
};

}  // namespace slipstream
