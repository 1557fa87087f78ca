// The client's side of a SASL mechanism: which messages it sends, and what it makes of the broker's.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <string>

namespace slipstream {

// One authentication. Call First, then Next with each message of the broker until done(). Neither blocks.
class SaslExchange {
 public:
  virtual ~SaslExchange() = default;

  // Returns the first message. It may hold a secret: wipe it once it is sent.
  virtual absl::StatusOr<std::string> First() = 0;
  // Returns the message that follows one of the broker's. kUnauthenticated: one side refuses the other; kDataLoss: the
  // broker does not keep to the mechanism.
  virtual absl::StatusOr<std::string> Next(absl::string_view from_broker) = 0;
  // Returns true if the broker has the last word, and has said it.
  virtual bool done() const = 0;
};

}  // namespace slipstream
