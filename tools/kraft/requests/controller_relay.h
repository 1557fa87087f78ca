// Passes requests of clients on to the controller, each in an envelope that names the client (KIP-590): the controller
// decides what the client may do.
#pragma once

#include <absl/status/status.h>

#include <string>
#include <vector>

#include "log/base/asio.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "session/server/authorizer.h"
#include "session/wire/codec.h"
#include "tools/kraft/controller_connection.h"

namespace slipstream {

// Used on one thread.
class ControllerRelay {
 public:
  // `controllers`: some of them. Cancelling `owner` ends running calls.
  ControllerRelay(TaskGroup& owner, std::vector<Endpoint> controllers, ClientConfig client)
      : tasks_(owner), controllers_(std::move(controllers)), client_(std::move(client)) {}

  // Fills `frame` with the controller's response. Tries again for some seconds while no controller is active.
  // kUnavailable: none was, and the controller may have handled the request or not.
  asio::awaitable<absl::Status> Forward(const RequestHeader& header, ByteSpan body, const ClientIdentity& client,
                                        const std::string& cluster_id, EncodedFrame& frame);
  // The same with a request that this broker makes for a client.
  template <class Request>
  asio::awaitable<absl::Status> Call(const Request& request, const ClientIdentity& client,
                                     const std::string& cluster_id, typename Request::Response& response) {
    EncodedFrame asked, answered;
    SLIP_CO_RETURN_IF_ERROR(EncodeRequestInto(request, Request::kVersionMax, 0, client_.client_id, asked));
    SLIP_CO_RETURN_IF_ERROR(co_await Send(ByteSpan(asked.bytes).subspan(kSizeBytes), client, cluster_id, answered));
    co_return DecodeResponse(ByteSpan(answered.bytes).subspan(kSizeBytes), Request::kVersionMax, 0, response);
  }

 private:
  static constexpr size_t kSizeBytes = 4;  // before a frame

  // `asked`: a frame without its size. `frame` gets the response with its size.
  asio::awaitable<absl::Status> Send(ByteSpan asked, const ClientIdentity& client, const std::string& cluster_id,
                                     EncodedFrame& frame);

  TaskGroup tasks_;
  const std::vector<Endpoint> controllers_;
  const ClientConfig client_;
};

}  // namespace slipstream
