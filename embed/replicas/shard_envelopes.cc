// ReplicaShard: the requests that nodes send each other.
#include <memory>
#include <optional>
#include <utility>

#include "embed/replicas/shard.h"
#include "log/base/status.h"
#include "session/wire/messages/envelope.h"

namespace slipstream {

void ReplicaShard::ServeEnvelopes(EnvelopeHandler handle) {
  requests_->Serve(Served<EnvelopeRequest>(),
                   [this, handle = std::move(handle)](ClientRequest& from) { return ServeEnvelope(handle, from); });
}

asio::awaitable<absl::Status> ReplicaShard::ServeEnvelope(const EnvelopeHandler& handle, ClientRequest& from) {
  EnvelopeRequest request;
  SLIP_CO_RETURN_IF_ERROR(from.Decode(request));

  // What is posted runs only while this thread does, and so while this coroutine exists.
  EnvelopeResponse response;
  AsyncEvent responded(control_.io().get_executor());
  const auto respond = [this, &response, &responded](std::vector<std::byte> data) {
    control_.Post([&response, &responded, data = std::move(data)]() mutable {
      response.response_data = std::move(data);
      responded.NotifyAll();
    });
  };
  SLIP_CO_RETURN_IF_ERROR(handle(request.request_data, respond));
  while (!response.response_data) co_await responded.Wait();
  co_return from.Respond(response);
}

}  // namespace slipstream
