#include "session/login/msk_login.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "session/http/aws_credentials.h"
#include "session/http/json_fields.h"
#include "session/login/oauth_login.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kMskSignatureLifetime{900};
constexpr char kMskAgent[] = "slipstream/" SLIPSTREAM_VERSION;

NamedValues SignConnect(const AwsKeys& keys, const std::string& region, const std::string& host,
                        std::chrono::system_clock::time_point now) {
  NamedValues query = SignAwsQuery(keys, {"kafka-cluster", region, now}, host, {{"Action", "kafka-cluster:Connect"}},
                                   kMskSignatureLifetime);
  query.emplace_back("User-Agent", kMskAgent);
  return query;
}

// The broker responds with the id of the request, or with an error.
class MskExchange final : public SaslExchange {
 public:
  explicit MskExchange(Secret document) : document_(std::move(document)) {}

  absl::StatusOr<std::string> First() override { return std::string(document_.Reveal()); }
  absl::StatusOr<std::string> Next(absl::string_view) override {
    done_ = true;
    return "";
  }
  bool done() const override { return done_; }

 private:
  const Secret document_;
  bool done_ = false;
};

absl::StatusOr<AwsCredentials> FindMskKeys(const MskClient& client, const std::string& region,
                                           const AwsOutside& outside) {
  if (client.role.arn.empty()) return FindAwsCredentials(client.profile, outside);
  AwsCredentials own{.keys = client.keys_for_role, .origin = "sasl.jaas.config"};
  if (own.keys.id.empty()) {
    SLIP_ASSIGN_OR_RETURN(own, FindAwsCredentials(client.profile, outside));
  }
  AwsRole role = client.role;
  if (role.region.empty()) role.region = region;
  return AssumeRole(role, own, WithSettingsOfProfile(client.profile, outside));
}

absl::StatusOr<Credential> FetchMskKeys(const MskClient& client, const AwsOutside& outside) {
  const auto began = std::chrono::system_clock::now();
  const std::string own_region = FindAwsRegion(client.profile, outside);
  SLIP_ASSIGN_OR_RETURN(const AwsCredentials found, FindMskKeys(client, own_region, outside));
  Credential credential{.description = absl::StrCat("the AWS keys of ", found.origin), .lifetime = {}, .begin = {}};
  if (found.expires_at) {
    if (*found.expires_at <= began)
      return absl::UnauthenticatedError(
          absl::StrCat(credential.description, " have expired, or this machine's clock is ahead"));
    credential.lifetime = std::chrono::duration_cast<std::chrono::milliseconds>(*found.expires_at - began);
  }
  credential.begin = [keys = found.keys, own_region, is_bearer = client.is_bearer](
                         const std::string& host) -> absl::StatusOr<std::unique_ptr<SaslExchange>> {
    std::string region = RegionOfMskHost(host);
    if (region.empty()) region = own_region;
    if (region.empty())
      return absl::UnauthenticatedError(
          "the broker's host name contains no AWS region: set AWS_REGION in the environment");
    const auto now = std::chrono::system_clock::now();
    if (is_bearer) return MakeBearerExchange(MskBearerToken(keys, region, now), {});
    return std::make_unique<MskExchange>(Secret(MskDocument(keys, region, host, now)));
  };
  return credential;
}

// "eu-west-1", "us-gov-west-1"
bool IsAwsRegion(absl::string_view label) {
  const std::vector<absl::string_view> parts = absl::StrSplit(label, '-');
  return parts.size() >= 3 && !parts.back().empty() && std::ranges::all_of(parts.back(), absl::ascii_isdigit) &&
         std::ranges::all_of(parts.front(), absl::ascii_islower);
}

}  // namespace

LoginSource MskLogin(MskClient client) {
  return {
      .kind = "keys",
      .advice = "check that their IAM policy allows kafka-cluster:Connect for this cluster, and this machine's clock",
      .fetch = [client = std::move(client)](
                   const std::atomic<bool>& stop) { return FetchMskKeys(client, SystemAwsOutside(stop)); },
      .how_to_allow =
          "Amazon MSK ignores ACLs for IAM logins: grant the permission in the IAM policy of the role or user"};
}

std::string RegionOfMskHost(absl::string_view host) {
  const std::string name = absl::AsciiStrToLower(host);
  if (!absl::StrContains(name, ".amazonaws.") && !absl::StrContains(name, ".api.aws")) return "";
  const std::vector<absl::string_view> labels = absl::StrSplit(name, '.');
  const auto region = std::find_if(labels.rbegin(), labels.rend(), IsAwsRegion);  // a cluster may have such a name too
  return region == labels.rend() ? "" : std::string(*region);
}

std::string MskBearerToken(const AwsKeys& keys, const std::string& region, std::chrono::system_clock::time_point now) {
  const std::string host = absl::StrCat("kafka.", region, ".", AwsDomainOf(region));
  return absl::WebSafeBase64Escape(
      absl::StrCat("https://", host, "/?", JoinQuery(SignConnect(keys, region, host, now))));
}

std::string MskDocument(const AwsKeys& keys, const std::string& region, const std::string& host,
                        std::chrono::system_clock::time_point now) {
  NamedValues fields = SignConnect(keys, region, host, now);
  for (auto& [name, value] : fields) absl::AsciiStrToLower(&name);
  fields.insert(fields.end(), {{"version", "2020_10_22"}, {"host", host}});
  return WriteJsonFields(fields);
}

}  // namespace slipstream
