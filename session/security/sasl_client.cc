#include "session/security/sasl_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"
#include "log/io/file_io.h"
#include "session/login/oauth_login.h"
#include "session/security/scram.h"

namespace slipstream {
namespace {

constexpr uint64_t kTokenBytesMax = 1 << 20;
constexpr char kSaslHeader[] = "n,,";     // no channel binding, no other identity
constexpr char kHeaderBase64[] = "biws";  // the same in Base64

absl::StatusOr<std::unique_ptr<SaslExchange>> ExchangeForTokenFile(const SaslConfig& config) {
  absl::StatusOr<std::string> token = ReadUserFile(config.token_file, kTokenBytesMax);
  if (!token.ok())
    return absl::UnauthenticatedError(absl::StrCat("cannot read the OAUTHBEARER token: ", token.status().message()));
  std::unique_ptr<SaslExchange> exchange =
      MakeBearerExchange(absl::StripAsciiWhitespace(*token), config.token_extensions);
  Wipe(*token);
  return exchange;
}

}  // namespace

absl::StatusOr<std::string> SaslClient::First() {
  if (config_.mechanism == SaslMechanism::kOauthBearer) {
    SLIP_ASSIGN_OR_RETURN(bearer_, ExchangeForTokenFile(config_));
    return bearer_->First();
  }
  if (!UsesPassword(config_.mechanism))
    return absl::UnauthenticatedError(absl::StrCat(SaslMechanismName(config_.mechanism), " needs SaslConfig::login"));
  std::string message;
  if (config_.mechanism == SaslMechanism::kPlain) {
    const absl::string_view password = config_.password.Reveal();
    message.reserve(config_.username.size() + password.size() + 64);  // never moved, so that it can be wiped
    constexpr absl::string_view kZero("\0", 1);
    absl::StrAppend(&message, kZero, config_.username, kZero, password);
    return message;
  }
  nonce_ = MakeScramNonce();
  first_bare_ = absl::StrCat("n=", EscapeScramName(config_.username), ",r=", nonce_);
  return absl::StrCat(kSaslHeader, first_bare_);
}

absl::StatusOr<std::string> SaslClient::Next(absl::string_view from_broker) {
  if (config_.mechanism == SaslMechanism::kPlain) {
    done_ = true;
    return "";
  }
  if (bearer_ != nullptr) return bearer_->Next(from_broker);
  if (server_signature_.empty()) return ProveScram(from_broker);
  SLIP_RETURN_IF_ERROR(VerifyScram(from_broker));
  done_ = true;
  return "";
}

absl::StatusOr<std::string> SaslClient::ProveScram(absl::string_view from_broker) {
  SLIP_ASSIGN_OR_RETURN(const std::string nonce, ScramAttribute(from_broker, 'r'));
  SLIP_ASSIGN_OR_RETURN(const std::string salt_base64, ScramAttribute(from_broker, 's'));
  SLIP_ASSIGN_OR_RETURN(const std::string count, ScramAttribute(from_broker, 'i'));
  if (!absl::StartsWith(nonce, nonce_) || nonce.size() == nonce_.size())
    return absl::DataLossError("SCRAM: the broker's nonce does not begin with the client's nonce");
  std::string salt;
  if (!absl::Base64Unescape(salt_base64, &salt) || salt.empty())
    return absl::DataLossError("SCRAM: the broker's salt is not Base64");
  int32_t iterations = 0;
  if (!absl::SimpleAtoi(count, &iterations) || iterations < kScramIterationsMin || iterations > kScramIterationsMax)
    return absl::DataLossError(absl::StrCat("SCRAM: the broker requests '", absl::CEscape(count),
                                            "' iterations, but only ", kScramIterationsMin, " to ", kScramIterationsMax,
                                            " are allowed"));
  const SaslMechanism mechanism = config_.mechanism;
  ScramKeys keys = MakeScramKeys(mechanism, config_.password, salt, iterations);
  const std::string without_proof = absl::StrCat("c=", kHeaderBase64, ",r=", nonce);
  const std::string signed_text = absl::StrCat(first_bare_, ",", from_broker, ",", without_proof);
  server_signature_ = ScramHmac(mechanism, keys.server_key, signed_text);
  const std::string proof = Xor(std::move(keys.client_key), ScramHmac(mechanism, keys.stored_key, signed_text));
  return absl::StrCat(without_proof, ",p=", absl::Base64Escape(proof));
}

absl::Status SaslClient::VerifyScram(absl::string_view from_broker) const {
  if (const absl::StatusOr<std::string> error = ScramAttribute(from_broker, 'e'); error.ok())
    return absl::UnauthenticatedError(absl::StrCat("the broker refuses the password: ", absl::CEscape(*error)));
  SLIP_ASSIGN_OR_RETURN(const std::string signature, ScramAttribute(from_broker, 'v'));
  std::string binary;
  if (!absl::Base64Unescape(signature, &binary) || binary != server_signature_)
    return absl::UnauthenticatedError("the server's SCRAM signature is wrong, so it may not be the real broker");
  return absl::OkStatus();
}

}  // namespace slipstream
