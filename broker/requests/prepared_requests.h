// What a network thread does for Produce and Fetch: it decodes the request, checks the batches, and later encodes the
// response. It uses no state of the broker for that.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "broker/requests/produce_checks.h"
#include "session/server/server.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/produce.h"

namespace slipstream {

template <class Request>
struct PreparedExchange : PreparedRequest {
  absl::Status Decode(const RequestHeader& header, ByteSpan body) {
    version = header.version;
    correlation_id = header.correlation_id;
    return DecodeRequestBody(body, version, request);
  }
  absl::Status Finish(ServerResponse& encoded) override {
    return response ? EncodeResponseInto(*response, version, correlation_id, encoded.frame) : absl::OkStatus();
  }

  int16_t version = 0;
  int32_t correlation_id = 0;
  Request request;
  std::optional<typename Request::Response> response;  // the handler sets it; nullopt: there is none to encode
};

using PreparedFetch = PreparedExchange<FetchRequest>;

struct PreparedProduce final : PreparedExchange<ProduceRequest> {
  std::vector<ProduceVerdict> for_any_topic;  // of the first batches, mostly of all
  std::chrono::nanoseconds check_time{0};     // for the client's quota
};

// Returns nullptr for other requests, and for invalid ones: their handler reports the error. Any thread.
asio::awaitable<std::unique_ptr<PreparedRequest>> PrepareRequest(const RequestHeader& header, ByteSpan body);

}  // namespace slipstream
