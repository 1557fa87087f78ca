#include "embed/replicas/embedder_channel.h"

#include <memory>

#include "embed/replicas/conversions.h"
#include "log/base/async_event.h"

namespace slipstream {

asio::awaitable<absl::StatusOr<std::vector<IsrDecision>>> EmbedderChannel::AlterIsrs(
    std::vector<IsrProposal> proposals) {
  struct Waiting {
    explicit Waiting(asio::io_context& io) : event(io.get_executor()) {}
    AsyncEvent event;
    bool returned = false;
  };
  const auto waiting = std::make_shared<Waiting>(control_.io());
  std::vector<Replicas::IsrChange> changes;
  for (const IsrProposal& proposal : proposals) changes.push_back(ToIsrChange(proposal));
  // Only this coroutine owns `waiting`: its timer must not be destroyed on another thread.
  callbacks_.PostNews([this, weak = std::weak_ptr(waiting), changes = std::move(changes)] {
    ask_(changes);
    control_.Post([weak] {
      const std::shared_ptr<Waiting> still = weak.lock();
      if (still == nullptr) return;
      still->returned = true;
      still->event.NotifyAll();
    });
  });
  while (!waiting->returned) co_await waiting->event.Wait();
  co_return std::vector<IsrDecision>(proposals.size(), IsrDecision{.error = KafkaError::kRequestTimedOut});
}

}  // namespace slipstream
