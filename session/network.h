// What connections are made of. A simulation replaces TCP here, and runs everything above it as it is.
#pragma once

#include <absl/status/statusor.h>

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>

#include <cstddef>
#include <memory>
#include <span>
#include <tuple>

#include "log/base/asio.h"
#include "session/endpoint.h"

namespace slipstream {

// The bytes between a client and a broker. Used by coroutines of one thread: one that reads beside one that writes.
class ByteStream {
 public:
  using IoResult = std::tuple<boost::system::error_code, size_t>;  // as of Asio's own reads and writes

  virtual ~ByteStream() = default;
  // Fills the buffer. The size is smaller only after an error.
  virtual asio::awaitable<IoResult> Read(std::span<std::byte> bytes) = 0;
  // Writes all pieces.
  virtual asio::awaitable<IoResult> Write(std::span<const asio::const_buffer> pieces) = 0;
  // Ends running calls with an error.
  virtual void Close() = 0;
};

// Used on the threads of its connections.
class Network {
 public:
  virtual ~Network() = default;
  virtual absl::StatusOr<std::unique_ptr<ByteStream>> Connect(const Endpoint& broker) = 0;
};

}  // namespace slipstream
