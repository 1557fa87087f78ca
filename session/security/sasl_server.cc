#include "session/security/sasl_server.h"

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "session/security/scram.h"
#include "session/wire/messages/sasl_authenticate.h"
#include "session/wire/messages/sasl_handshake.h"

namespace slipstream {
namespace {

// Takes as long for a wrong text as for the right one.
bool SameText(absl::string_view a, absl::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

// Returns a name that a client has sent, for a line in the log.
std::string Named(absl::string_view name) {
  constexpr size_t kShown = 100;
  return absl::StrCat("'", absl::CEscape(name.substr(0, kShown)), name.size() > kShown ? "...'" : "'");
}

}  // namespace

absl::StatusOr<bool> SaslServer::Handle(const RequestHeader& header, ByteSpan body, EncodedFrame& frame) {
  if (header.api_key == ApiKey::kSaslHandshake) {
    SLIP_RETURN_IF_ERROR(Begin(header, body, frame));
    return true;
  }
  if (header.api_key == ApiKey::kSaslAuthenticate && mechanism_) {
    SLIP_RETURN_IF_ERROR(Authenticate(header, body, frame));
    return true;
  }
  if (config_.mechanisms.empty() || header.api_key == ApiKey::kApiVersions) return false;
  if (!authenticated_ || mechanism_)
    return absl::UnauthenticatedError(
        absl::StrCat(ApiKeyName(header.api_key), " request received before the client has authenticated"));
  if (std::chrono::steady_clock::now() > valid_until_)
    return absl::UnauthenticatedError("the client has not authenticated again within connections.max.reauth.ms");
  return false;
}

absl::Status SaslServer::Begin(const RequestHeader& header, ByteSpan body, EncodedFrame& frame) {
  SaslHandshakeRequest request;
  SLIP_RETURN_IF_ERROR(DecodeRequestBody(body, header.version, request));
  SaslHandshakeResponse response;
  for (const SaslMechanism mechanism : config_.mechanisms) {
    response.mechanisms.emplace_back(SaslMechanismName(mechanism));
    if (response.mechanisms.back() == request.mechanism) mechanism_ = mechanism;
  }
  if (config_.mechanisms.empty()) {
    response.error_code = KafkaError::kIllegalSaslState;
  } else if (!mechanism_) {
    response.error_code = KafkaError::kUnsupportedSaslMechanism;
    refusal_ = absl::UnauthenticatedError(
        absl::StrCat("the client requested SASL mechanism ", Named(request.mechanism), ", which is not enabled"));
  }
  nonce_.clear();
  return EncodeResponseInto(response, header.version, header.correlation_id, frame);
}

absl::Status SaslServer::Authenticate(const RequestHeader& header, ByteSpan body, EncodedFrame& frame) {
  SaslAuthenticateRequest request;
  SLIP_RETURN_IF_ERROR(DecodeRequestBody(body, header.version, request));
  const absl::string_view message = AsText(request.auth_bytes);
  absl::StatusOr<Step> step = *mechanism_ == SaslMechanism::kPlain ? CheckPlain(message)
                              : nonce_.empty()                     ? AnswerScram(message)
                                                                   : CheckScram(message);
  Wipe(request.auth_bytes);
  SaslAuthenticateResponse response;
  if (absl::IsDataLoss(step.status())) {
    response.error_code = KafkaError::kSaslAuthenticationFailed;
    response.error_message = absl::StrCat("Authentication failed: ", step.status().message());
    refusal_ = absl::UnauthenticatedError(step.status().message());
    step = Step{.response = "", .refused = ""};
  } else if (!step.ok()) {
    return step.status();
  } else if (!step->refused.empty()) {
    response.error_code = KafkaError::kSaslAuthenticationFailed;
    response.error_message = "Authentication failed: invalid credentials";
    refusal_ = absl::UnauthenticatedError(absl::StrCat("wrong password or unknown user ", Named(step->refused)));
  } else if (step->done && authenticated_ && user_ != authenticated_user_) {
    step = Step{.response = "", .refused = ""};
    response.error_code = KafkaError::kSaslAuthenticationFailed;
    response.error_message = "Authentication failed: the connection belongs to another user";
    refusal_ = absl::UnauthenticatedError(
        absl::StrCat("user ", Named(user_), " tried to re-authenticate on a connection that belongs to user ",
                     Named(authenticated_user_)));
  }
  const ByteSpan bytes = AsBytes(step->response);
  response.auth_bytes.assign(bytes.begin(), bytes.end());
  if (step->done) {
    authenticated_ = true;
    authenticated_user_ = user_;
    mechanism_.reset();
    response.session_lifetime_ms = config_.session_lifetime.count();
    if (config_.session_lifetime.count() > 0)
      valid_until_ = std::chrono::steady_clock::now() + config_.session_lifetime;
  }
  return EncodeResponseInto(response, header.version, header.correlation_id, frame);
}

SaslServer::Step SaslServer::CheckPlain(absl::string_view message) {
  // Identity to act as, user, password.
  const std::vector<absl::string_view> parts = absl::StrSplit(message, absl::MaxSplits('\0', 3));
  if (parts.size() != 3 || parts[1].empty()) return {.response = "", .refused = "?"};
  user_ = std::string(parts[1]);
  const auto known = config_.users.find(user_);
  const bool right = known != config_.users.end() && SameText(known->second.Reveal(), parts[2]) &&
                     (parts[0].empty() || parts[0] == user_);
  return {.response = "", .refused = right ? "" : user_, .done = right};
}

absl::StatusOr<ScramCredential> SaslServer::FindCredential(const std::string& user) const {
  if (config_.find_credential) return config_.find_credential(*mechanism_, user);
  const auto known = config_.users.find(user);
  // An unknown user gets a response too, and fails with the next message.
  if (known == config_.users.end()) return config_.credentials->OfUnknown(*mechanism_, user);
  return config_.credentials->Of(*mechanism_, user, known->second);
}

absl::StatusOr<SaslServer::Step> SaslServer::AnswerScram(absl::string_view message) {
  absl::string_view bare = message;
  // "n": the client knows no channel binding; "y": it takes us for a server without.
  if (!absl::ConsumePrefix(&bare, "n,") && !absl::ConsumePrefix(&bare, "y,"))
    return absl::DataLossError("SCRAM: channel binding is not supported");
  const size_t identity_end = bare.find(',');
  if (identity_end == absl::string_view::npos) return absl::DataLossError("SCRAM: the first message is too short");
  bare.remove_prefix(identity_end + 1);
  SLIP_ASSIGN_OR_RETURN(const std::string name, ScramAttribute(bare, 'n'));
  SLIP_ASSIGN_OR_RETURN(user_, UnescapeScramName(name));
  SLIP_ASSIGN_OR_RETURN(const std::string client_nonce, ScramAttribute(bare, 'r'));
  nonce_ = client_nonce + MakeScramNonce();
  absl::StatusOr<ScramCredential> credential = FindCredential(user_);
  if (absl::IsNotFound(credential.status())) return Step{.response = "", .refused = user_};
  if (!credential.ok()) return credential.status();
  credential_ = *std::move(credential);
  Step step{.response =
                absl::StrCat("r=", nonce_, ",s=", absl::Base64Escape(credential_.salt), ",i=", credential_.iterations),
            .refused = ""};
  signed_begin_ = absl::StrCat(bare, ",", step.response, ",");
  return step;
}

absl::StatusOr<SaslServer::Step> SaslServer::CheckScram(absl::string_view message) const {
  SLIP_ASSIGN_OR_RETURN(const std::string nonce, ScramAttribute(message, 'r'));
  SLIP_ASSIGN_OR_RETURN(const std::string proof_base64, ScramAttribute(message, 'p'));
  if (nonce != nonce_) return absl::DataLossError("SCRAM: the client's nonce has changed");
  const std::string signed_text = absl::StrCat(signed_begin_, message.substr(0, message.rfind(",p=")));
  const std::string signature = ScramHmac(*mechanism_, credential_.stored_key, signed_text);
  std::string proof;
  const bool whole = absl::Base64Unescape(proof_base64, &proof) && proof.size() == signature.size();
  if (!whole || !SameText(ScramHash(*mechanism_, Xor(proof, signature)), credential_.stored_key))
    return Step{.response = "", .refused = user_};
  return Step{
      .response = absl::StrCat("v=", absl::Base64Escape(ScramHmac(*mechanism_, credential_.server_key, signed_text))),
      .refused = "",
      .done = true};
}

}  // namespace slipstream
