#include "session/http/aws_signature.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "session/security/scram.h"

namespace slipstream {
namespace {

constexpr char kAwsAlgorithm[] = "AWS4-HMAC-SHA256";
constexpr size_t kAwsDateChars = 8;

std::string Sha256Hex(absl::string_view text) {
  return absl::BytesToHexString(ScramHash(SaslMechanism::kScramSha256, text));
}

// "20261225T214300Z"
std::string AwsTime(const AwsScope& scope) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(scope.now);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

std::array<std::string, 4> PartsOfScope(const AwsScope& scope) {
  return {AwsTime(scope).substr(0, kAwsDateChars), scope.region, scope.service, "aws4_request"};
}

std::string ScopeText(const AwsScope& scope) {
  const auto [date, region, service, end] = PartsOfScope(scope);
  return absl::StrCat(date, "/", region, "/", service, "/", end);
}

std::string AwsSignature(const AwsKeys& keys, const AwsScope& scope, const std::string& canonical_request) {
  std::string key = absl::StrCat("AWS4", keys.secret.Reveal());
  const auto mix = [&key](absl::string_view text) {
    std::string mixed = ScramHmac(SaslMechanism::kScramSha256, key, text);
    Wipe(key);
    key = std::move(mixed);
  };
  for (const std::string& part : PartsOfScope(scope)) mix(part);
  mix(absl::StrCat(kAwsAlgorithm, "\n", AwsTime(scope), "\n", ScopeText(scope), "\n", Sha256Hex(canonical_request)));
  return absl::BytesToHexString(key);
}

}  // namespace

NamedValues SignAwsQuery(const AwsKeys& keys, const AwsScope& scope, const std::string& host, NamedValues query,
                         std::chrono::seconds lifetime) {
  query.insert(query.end(), {{"X-Amz-Algorithm", kAwsAlgorithm},
                             {"X-Amz-Credential", absl::StrCat(keys.id, "/", ScopeText(scope))},
                             {"X-Amz-Date", AwsTime(scope)},
                             {"X-Amz-Expires", absl::StrCat(lifetime.count())},
                             {"X-Amz-SignedHeaders", "host"}});
  if (!keys.session_token.empty()) query.emplace_back("X-Amz-Security-Token", keys.session_token.Reveal());
  NamedValues sorted = query;
  std::ranges::sort(sorted);
  const std::string canonical =
      absl::StrCat("GET\n/\n", JoinQuery(sorted), "\nhost:", host, "\n\nhost\n", Sha256Hex(""));
  query.emplace_back("X-Amz-Signature", AwsSignature(keys, scope, canonical));
  return query;
}

void SignAwsRequest(const AwsKeys& keys, const AwsScope& scope, WebRequest& request) {
  const size_t host_at = request.url.find("://") + 3;
  const size_t path_at = std::min(request.url.find('/', host_at), request.url.size());
  request.headers.emplace_back("Host", request.url.substr(host_at, path_at - host_at));
  request.headers.emplace_back("X-Amz-Date", AwsTime(scope));
  if (!keys.session_token.empty()) request.headers.emplace_back("X-Amz-Security-Token", keys.session_token.Reveal());
  NamedValues sorted = request.headers;
  for (auto& [name, value] : sorted) absl::AsciiStrToLower(&name);
  std::ranges::sort(sorted);
  std::string lines, names;
  for (const auto& [name, value] : sorted) {
    absl::StrAppend(&lines, name, ":", value, "\n");
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
  }
  const std::string path = path_at == request.url.size() ? "/" : request.url.substr(path_at);
  const std::string canonical =
      absl::StrCat(request.method, "\n", path, "\n\n", lines, "\n", names, "\n", Sha256Hex(request.body));
  request.headers.emplace_back(
      "Authorization", absl::StrCat(kAwsAlgorithm, " Credential=", keys.id, "/", ScopeText(scope),
                                    ", SignedHeaders=", names, ", Signature=", AwsSignature(keys, scope, canonical)));
}

}  // namespace slipstream
