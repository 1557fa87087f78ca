// The client's side of the SASL mechanisms that need no other server: PLAIN, SCRAM, and OAUTHBEARER with a token file.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <memory>
#include <string>

#include "session/security/sasl_exchange.h"
#include "session/security/security_config.h"

namespace slipstream {

class SaslClient : public SaslExchange {
 public:
  // `config` outlives this.
  explicit SaslClient(const SaslConfig& config) : config_(config) {}

  // kUnauthenticated: the token cannot be read from its file.
  absl::StatusOr<std::string> First() override;
  // kUnauthenticated: the broker does not know the password itself, or refuses ours.
  absl::StatusOr<std::string> Next(absl::string_view from_broker) override;
  bool done() const override { return bearer_ != nullptr ? bearer_->done() : done_; }

 private:
  absl::StatusOr<std::string> ProveScram(absl::string_view from_broker);
  absl::Status VerifyScram(absl::string_view from_broker) const;

  const SaslConfig& config_;
  bool done_ = false;
  std::shared_ptr<SaslExchange> bearer_;               // of OAUTHBEARER
  std::string nonce_, first_bare_, server_signature_;  // of SCRAM
};

}  // namespace slipstream
