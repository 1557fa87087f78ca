// The kinds of requests that a model of a broker responds to, in the product's own messages.
#pragma once

#include <absl/status/status.h>

#include <vector>

#include "session/wire/codec.h"
#include "session/wire/messages/api_versions.h"

namespace slipstream::kafka_sim {

template <class... Requests>
struct RequestList {
  static void Offer(ApiVersionsResponse& response) {
    (response.api_keys.push_back({Requests::kApiKey, Requests::kVersionMin, Requests::kVersionMax}), ...);
  }

  // Decodes the request, calls `fill(request, response)`, and encodes the response. kUnimplemented: it is not listed.
  static absl::Status Respond(const RequestHeader& header, ByteSpan body, EncodedFrame& frame, const auto& fill) {
    absl::Status result = absl::UnimplementedError("the model lacks this request");
    const auto respond = [&](auto request) {
      result = DecodeRequestBody(body, header.version, request);
      if (!result.ok()) return;
      typename decltype(request)::Response response;
      fill(request, response);
      result = EncodeResponseInto(response, header.version, header.correlation_id, frame);
    };
    ((header.api_key == Requests::kApiKey ? respond(Requests()) : void()), ...);
    return result;
  }
};

}  // namespace slipstream::kafka_sim
