#include "tools/kraft/requests/controller_relay.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <boost/asio/ip/address.hpp>

#include <chrono>
#include <utility>

#include "log/base/status.h"
#include "session/client/backoff.h"
#include "session/wire/encoder.h"
#include "session/wire/messages/envelope.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kTryAgain{200};
constexpr std::chrono::seconds kTryMax{10};

// How Kafka's brokers write a client's name for the controller: a version, then the fields.
struct Principal {
  static constexpr int16_t kVersion = 0;

  std::string type, name;
  bool token_authenticated = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Type", m.type);
    visitor.Field("Name", m.name);
    visitor.Field("TokenAuthenticated", m.token_authenticated);
  }
};

absl::StatusOr<std::vector<std::byte>> EncodePrincipal(absl::string_view principal) {
  absl::ConsumePrefix(&principal, "User:");
  EncodedFrame encoded;
  AppendBigEndian(encoded.bytes, Principal::kVersion);
  wire_internal::Encoder encoder(encoded, Principal::kVersion, /*flexible=*/true);
  encoder.Struct(Principal{.type = "User", .name = std::string(principal)});
  SLIP_RETURN_IF_ERROR(encoder.Finish("principal"));
  return std::move(encoded.bytes);
}

std::vector<std::byte> AddressBytes(const std::string& host) {
  boost::system::error_code error;
  const asio::ip::address address = asio::ip::make_address(host, error);
  const auto in_bytes = [](const auto& numbers) {
    const ByteSpan bytes = std::as_bytes(std::span(numbers));
    return std::vector<std::byte>(bytes.begin(), bytes.end());
  };
  return address.is_v6() ? in_bytes(address.to_v6().to_bytes()) : in_bytes(address.to_v4().to_bytes());
}

absl::StatusOr<EnvelopeRequest> MakeEnvelope(ByteSpan request, const ClientIdentity& client) {
  SLIP_ASSIGN_OR_RETURN(std::vector<std::byte> principal, EncodePrincipal(client.principal));
  return EnvelopeRequest{.request_data = {request.begin(), request.end()},
                         .request_principal = std::move(principal),
                         .client_host_address = AddressBytes(client.host)};
}

}  // namespace

asio::awaitable<absl::Status> ControllerRelay::Forward(const RequestHeader& header, ByteSpan body,
                                                       const ClientIdentity& client, const std::string& cluster_id,
                                                       EncodedFrame& frame) {
  EncodedFrame request;
  SLIP_CO_RETURN_IF_ERROR(ForwardRequestInto(header, body, request));
  co_return co_await Send(ByteSpan(request.bytes).subspan(kSizeBytes), client, cluster_id, frame);
}

asio::awaitable<absl::Status> ControllerRelay::Send(ByteSpan asked, const ClientIdentity& client,
                                                    const std::string& cluster_id, EncodedFrame& frame) {
  SLIP_CO_ASSIGN_OR_RETURN(const EnvelopeRequest request, MakeEnvelope(asked, client));
  EnvelopeResponse response;
  ControllerConnection controller(tasks_.io(), controllers_, client_, cluster_id);
  TaskGroup call(tasks_);
  call.CloseOnCancel(controller);
  const auto end = std::chrono::steady_clock::now() + kTryMax;
  InterruptibleSleep pause(call);
  absl::Status sent = absl::CancelledError("closed");
  while (!tasks_.cancelled()) {
    sent = co_await controller.Call(request, response);
    if (sent.ok() && response.error_code == KafkaError::kNotController) {
      controller.Drop();
      sent = absl::UnavailableError("no controller is active");
    }
    const bool may_pass = absl::IsUnavailable(sent) || absl::IsDeadlineExceeded(sent);
    if (!may_pass || std::chrono::steady_clock::now() > end) break;
    co_await pause.For(kTryAgain);
  }
  if (!sent.ok()) co_return sent;
  if (response.error_code != KafkaError::kNone || !response.response_data)
    co_return absl::FailedPreconditionError(absl::StrCat(
        "the controller refuses client requests that this broker forwards: ", KafkaErrorName(response.error_code)));
  frame.splices.clear();
  frame.bytes.assign(kSizeBytes, std::byte{0});
  frame.bytes.insert(frame.bytes.end(), response.response_data->begin(), response.response_data->end());
  WriteBigEndian(std::span(frame.bytes), 0, static_cast<int32_t>(response.response_data->size()));
  co_return absl::OkStatus();
}

}  // namespace slipstream
