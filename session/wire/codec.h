// Encodes messages into frames and decodes them. A frame is a size, a header and a body; the layout of each message is
// in session/wire/messages/. The templates are compiled once per message (messages/*.cc): include this header and the
// messages you use.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/check.h"
#include "session/wire/api_key.h"

namespace slipstream {

// Record batches that belong into a frame but were not copied into it.
struct Splice {
  size_t offset = 0;    // they go before this byte of EncodedFrame::bytes
  size_t index = 0;     // of their Records among all records fields of the message, in wire order, empty ones counted
  uint64_t length = 0;  // never 0
  ByteSpan bytes;       // empty: external (Records::external_bytes); the sender supplies them, for example from a file
};

struct EncodedFrame {
  std::vector<std::byte> bytes;  // begins with the size, which counts the spliced bytes too
  std::vector<Splice> splices;   // in order of `offset`

  uint64_t TotalSize() const;  // bytes on the wire
};

// Returns the whole frame in one piece, with the splices copied in. REQUIRES: none is external.
std::vector<std::byte> Join(const EncodedFrame& frame);

// Reuse the frame's memory. kInvalidArgument: a string, an array or the frame is longer than the protocol allows;
// `frame` then holds anything. REQUIRES (all four): M::kVersionMin <= version <= M::kVersionMax.
template <class M>
absl::Status EncodeRequestInto(const M& request, int16_t version, int32_t correlation_id, absl::string_view client_id,
                               EncodedFrame& frame);
template <class M>
absl::Status EncodeResponseInto(const M& response, int16_t version, int32_t correlation_id, EncodedFrame& frame);

// For messages whose strings are known. REQUIRES: they are as short as the protocol wants them.
template <class M>
EncodedFrame EncodeRequest(const M& request, int16_t version, int32_t correlation_id, absl::string_view client_id) {
  EncodedFrame frame;
  SLIP_CHECK(EncodeRequestInto(request, version, correlation_id, client_id, frame).ok());
  return frame;
}
template <class M>
EncodedFrame EncodeResponse(const M& response, int16_t version, int32_t correlation_id) {
  EncodedFrame frame;
  SLIP_CHECK(EncodeResponseInto(response, version, correlation_id, frame).ok());
  return frame;
}

struct RequestHeader {
  ApiKey api_key{};
  int16_t version = 0;
  int32_t correlation_id = 0;
  std::optional<std::string> client_id;
};

// Reads the header of a request frame, which follows the size; the cursor is then at the body. kUnimplemented: an
// unknown API, whose header cannot be read; Kafka then closes the connection.
absl::StatusOr<RequestHeader> DecodeRequestHeader(ByteCursor& cursor);

// Encode a request of another client, whose body is not looked into, and the response to it: after its size it begins
// with `expected_correlation_id`, and leaves with `correlation_id`. kDataLoss: it begins with another one.
// kInvalidArgument: the frame would be longer than the protocol allows.
absl::Status ForwardRequestInto(const RequestHeader& header, ByteSpan body, EncodedFrame& frame);
absl::Status ForwardResponseInto(ByteSpan received, int32_t expected_correlation_id, int32_t correlation_id,
                                 EncodedFrame& frame);

// Decode a message into `out`, whose strings and arrays keep their memory: a response of the same shape as the last one
// costs no allocation. Records point into the bytes given: keep those as long. kDataLoss names message, field and byte;
// kUnimplemented a version outside M's range; after an error `out` holds anything. Bytes after the last field are
// ignored in a request, as Kafka does, and an error in a response.
template <class M>
absl::Status DecodeRequestBody(ByteSpan body, int16_t version, M& out);
// `frame` starts after the size. An ApiVersions response with UNSUPPORTED_VERSION is decoded as version 0, whatever the
// request's version was, and none has a flexible header: the client does not know the broker's versions yet.
template <class M>
absl::Status DecodeResponse(ByteSpan frame, int16_t version, int32_t expected_correlation_id, M& out);

}  // namespace slipstream
