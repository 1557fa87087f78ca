#include "tests/sim/mirror/model_coordinator.h"

#include "log/base/check.h"
#include "log/io/file_io.h"
#include "session/wire/codec.h"

namespace slipstream::mirror_sim {
namespace {

template <class Request>
struct MemberCall {
  MemberCall(const RequestHeader& request_header, ByteSpan body) : header(request_header) {
    SLIP_CHECK(DecodeRequestBody(body, header.version, request).ok());
  }

  std::vector<std::byte> Respond(sim::Trace& trace) const {
    if (response.error_code != KafkaError::kNone || Request::kApiKey != ApiKey::kHeartbeat)
      trace.Tell(header.client_id.value_or(""), " sent a ", Request::kName, ": ", KafkaErrorName(response.error_code));
    return Join(EncodeResponse(response, header.version, header.correlation_id));
  }

  const RequestHeader& header;
  Request request;
  typename Request::Response response;
};

}  // namespace

// It gets no request about offsets, so it opens no file.
ModelCoordinator::ModelCoordinator(sim::Trace& trace, std::chrono::milliseconds first_rebalance_delay)
    : trace_(trace), groups_(SystemFileIo(), {}, delayed_, [](const std::string&) {}) {
  groups_.SetTimeouts({.initial_rebalance_delay = first_rebalance_delay});
}

asio::awaitable<std::optional<std::vector<std::byte>>> ModelCoordinator::Answer(const RequestHeader& header,
                                                                                ByteSpan body) {
  WaitingClient& client = *this;
  std::optional<std::vector<std::byte>> frame;
  if (header.api_key == ApiKey::kJoinGroup) {
    MemberCall<JoinGroupRequest> call(header, body);
    co_await groups_.Handle(call.request, header, client, call.response);
    frame = call.Respond(trace_);
  } else if (header.api_key == ApiKey::kSyncGroup) {
    MemberCall<SyncGroupRequest> call(header, body);
    co_await groups_.Handle(call.request, client, call.response);
    frame = call.Respond(trace_);
  } else if (header.api_key == ApiKey::kHeartbeat) {
    MemberCall<HeartbeatRequest> call(header, body);
    groups_.Handle(call.request, call.response);
    frame = call.Respond(trace_);
  } else if (header.api_key == ApiKey::kLeaveGroup) {
    MemberCall<LeaveGroupRequest> call(header, body);
    groups_.Handle(call.request, call.response);
    frame = call.Respond(trace_);
  }
  co_return frame;
}

}  // namespace slipstream::mirror_sim
