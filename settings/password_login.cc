#include "settings/password_login.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <filesystem>
#include <mutex>
#include <set>
#include <utility>

#include "log/base/status.h"
#include "log/io/file_io.h"
#include "session/login/login.h"
#include "session/login/login_settings.h"
#include "session/security/sasl_client.h"
#include "session/security/watched_exchange.h"
#include "settings/config_providers.h"

namespace slipstream {
namespace {

constexpr uint64_t kPasswordFileBytesMax = 1 << 20;
constexpr char kNeedsRestart[] = "a new password needs a restart";

// Which brokers accept the password. Thread-safe.
class PasswordVerdicts {
 public:
  void Accept(const std::string& broker) {
    const std::scoped_lock lock(mutex_);
    accepted_once_.insert(broker);
    refusing_.erase(broker);
  }
  // Returns true if the broker has accepted a login before.
  bool Refuse(const std::string& broker) {
    const std::scoped_lock lock(mutex_);
    if (!accepted_once_.empty()) refusing_.insert(broker);  // else the command ends with this error
    return accepted_once_.contains(broker);
  }
  // Returns "" if none refuses it.
  std::string RefusingBroker() const {
    const std::scoped_lock lock(mutex_);
    return refusing_.empty() ? "" : *refusing_.begin();
  }
  void ForgetRefusals() {
    const std::scoped_lock lock(mutex_);
    refusing_.clear();
  }

 private:
  mutable std::mutex mutex_;
  std::set<std::string> accepted_once_, refusing_;
};

class PasswordExchange final : public WatchedExchange {
 public:
  PasswordExchange(SaslConfig sasl, std::shared_ptr<PasswordVerdicts> verdicts)
      : sasl_(std::move(sasl)), client_(sasl_), verdicts_(std::move(verdicts)) {}

  absl::StatusOr<std::string> First() override { return client_.First(); }
  absl::StatusOr<std::string> Next(absl::string_view from_broker) override { return client_.Next(from_broker); }
  bool done() const override { return client_.done(); }
  void OnAccepted(const std::string& broker) override { verdicts_->Accept(broker); }
  bool OnRefused(const std::string& broker) override { return verdicts_->Refuse(broker); }

 private:
  const SaslConfig sasl_;
  SaslClient client_;
  const std::shared_ptr<PasswordVerdicts> verdicts_;
};

using WrittenLogin = std::map<std::string, std::string>;

// Returns the settings of the login that the file has now, with their references replaced.
absl::StatusOr<WrittenLogin> ReadLoginAgain(const PasswordFile& file, SaslMechanism mechanism) {
  std::error_code missing;
  if (file.path.empty() || std::filesystem::is_other(file.path, missing))  // a pipe cannot be read twice
    return absl::FailedPreconditionError(kNeedsRestart);
  SLIP_ASSIGN_OR_RETURN(const std::string content, ReadUserFile(file.path, kPasswordFileBytesMax));
  SLIP_ASSIGN_OR_RETURN(std::vector<PropertyLine> lines, ParseJavaProperties(content));
  const ConfigProviders providers(lines);
  const auto is_wanted = [mechanism](absl::string_view name) {
    if (name == "sasl.jaas.config") return true;
    if (UsesPassword(mechanism)) return name == "sasl.username" || name == "sasl.password";
    return absl::StartsWith(name, "sasl.oauthbearer.") || absl::StartsWith(name, "https.ca.");
  };
  WrittenLogin login = {{"sasl.mechanism", std::string(SaslMechanismName(mechanism))}};
  for (const std::string& prefix : file.prefixes)
    for (const PropertyLine& line : lines)
      if (absl::string_view name = line.key; absl::ConsumePrefix(&name, prefix) && is_wanted(name))
        login[std::string(name)] = line.value;
  if (!file.own_jaas_key.empty() && std::ranges::count(lines, file.own_jaas_key, &PropertyLine::key) > 0)
    login.erase("sasl.username");
  for (auto& [name, value] : login) {
    absl::StatusOr<std::string> replaced = providers.Replace(value);
    if (!replaced.ok()) return absl::InvalidArgumentError(absl::StrCat(name, " ", replaced.status().message()));
    value = *std::move(replaced);
  }
  for (const auto& [name, value] : file.written_elsewhere)
    if (is_wanted(name)) login[name] = value;
  return login;
}

// Returns the login that the file has now. An error says why there is no other one than `refused`.
absl::StatusOr<SaslConfig> ReadNewPassword(const PasswordFile& file, const SaslConfig& refused) {
  SLIP_ASSIGN_OR_RETURN(WrittenLogin login, ReadLoginAgain(file, refused.mechanism));
  if (file.written_elsewhere.contains(login.contains("sasl.username") ? "sasl.password" : "sasl.jaas.config"))
    return absl::FailedPreconditionError(kNeedsRestart);
  SLIP_ASSIGN_OR_RETURN(SaslConfig read, ReadSaslConfig(SecurityProperties(login)));
  if (read == refused) return absl::FailedPreconditionError(absl::StrCat(file.path, " has no new password yet"));
  return read;
}

// Fetches tokens with a client's secret. Once that has worked, a refusal makes it try the secret that the file has now.
class RenewedTokenClient {
 public:
  RenewedTokenClient(LoginSource client, PasswordFile file) : client_(std::move(client)), file_(std::move(file)) {}

  absl::StatusOr<Credential> operator()(const std::atomic<bool>& stop) {
    absl::StatusOr<Credential> token = client_.fetch(stop);
    has_worked_ = has_worked_ || token.ok();
    if (!has_worked_ || !absl::IsUnauthenticated(token.status())) return token;
    absl::StatusOr<WrittenLogin> login = ReadLoginAgain(file_, SaslMechanism::kOauthBearer);
    if (!login.ok()) return token;
    const absl::StatusOr<SaslConfig> read = ReadSaslConfig(SecurityProperties(*login));
    for (auto& [name, value] : *login) Wipe(value);
    if (!read.ok() || read->login == nullptr) return token;
    absl::StatusOr<Credential> renewed = read->login->source().fetch(stop);
    if (!renewed.ok()) return token;
    client_ = read->login->source();
    return renewed;
  }

 private:
  LoginSource client_;
  PasswordFile file_;
  bool has_worked_ = false;
};

absl::StatusOr<Credential> FetchPassword(const PasswordFile& file, const std::shared_ptr<PasswordVerdicts>& verdicts,
                                         SaslConfig& sasl) {
  if (const std::string broker = verdicts->RefusingBroker(); !broker.empty()) {
    absl::StatusOr<SaslConfig> read = ReadNewPassword(file, sasl);
    if (!read.ok())
      return absl::UnauthenticatedError(
          absl::StrCat("broker ", broker, " refuses user '", sasl.username, "', and ", read.status().message()));
    sasl = *std::move(read);
    verdicts->ForgetRefusals();
  }
  const auto begin = [sasl, verdicts](const std::string&) -> absl::StatusOr<std::unique_ptr<SaslExchange>> {
    return std::make_unique<PasswordExchange>(sasl, verdicts);
  };
  return Credential{.description = absl::StrCat("user '", sasl.username, "'"), .lifetime = {}, .begin = begin};
}

}  // namespace

void RenewRefusedPassword(SecurityConfig& security, PasswordFile file) {
  if (!security.uses_sasl()) return;
  if (security.sasl.mechanism == SaslMechanism::kOauthBearer && security.sasl.login != nullptr) {
    LoginSource source = security.sasl.login->source();
    source.fetch = RenewedTokenClient(source, std::move(file));
    security.sasl.login = std::make_shared<Login>(std::move(source));
    return;
  }
  if (!UsesPassword(security.sasl.mechanism)) return;
  auto fetch = [file = std::move(file), verdicts = std::make_shared<PasswordVerdicts>(),
                sasl = security.sasl](const std::atomic<bool>&) mutable { return FetchPassword(file, verdicts, sasl); };
  security.sasl.login = std::make_shared<Login>(
      LoginSource{.kind = "password", .advice = "check sasl.username and sasl.password", .fetch = std::move(fetch)});
}

}  // namespace slipstream
