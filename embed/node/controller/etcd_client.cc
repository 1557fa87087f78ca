#include "embed/node/controller/etcd_client.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <utility>

#include "log/base/parse_json.h"
#include "log/base/status.h"
#include "log/io/file_io.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kEtcdCallTime{1'500};
constexpr size_t kEtcdResponseBytesMax = 32 << 20, kPemBytesMax = 4 << 20;
constexpr int kHttpOk = 200, kHttpUnauthorized = 401, kHttpNotFound = 404;

absl::StatusOr<std::string> ReadPem(const std::filesystem::path& file) {
  return file.empty() ? std::string() : ReadUserFile(file, kPemBytesMax);
}

}  // namespace

std::string TextAt(const nlohmann::json& json, const std::string& path) {
  const nlohmann::json::json_pointer pointer(path);
  return json.contains(pointer) && json[pointer].is_string() ? json[pointer].get<std::string>() : "";
}

absl::Status EtcdClient::Check(const Node::Etcd& etcd) {
  if (etcd.urls.empty()) return absl::InvalidArgumentError("etcd has no URL");
  const bool has_tls = !etcd.tls.ca.empty() || !etcd.tls.certificate.empty();
  for (const std::string& url : etcd.urls) {
    if (url.contains('@')) return absl::InvalidArgumentError("a URL of etcd has a login; pass it as user and password");
    if (url.contains(',') || !(url.starts_with("https://") || url.starts_with("http://")))
      return absl::InvalidArgumentError(absl::StrCat("etcd: '", url, "' is not one URL such as https://etcd-1:2379"));
    if (has_tls && url.starts_with("http://"))
      return absl::InvalidArgumentError(absl::StrCat("etcd has files for TLS, but ", url, " is not https://"));
  }
  for (const std::filesystem::path& file : {etcd.tls.ca, etcd.tls.certificate, etcd.tls.key})
    if (const auto pem = ReadPem(file); !pem.ok())
      return absl::InvalidArgumentError(absl::StrCat("etcd: ", pem.status().message()));
  return absl::OkStatus();
}

EtcdClient::EtcdClient(const Node::Etcd& etcd)
    : urls_(etcd.urls), tls_(etcd.tls), user_(etcd.user), password_(etcd.password) {}

absl::StatusOr<nlohmann::json> EtcdClient::Call(const std::string& method, const nlohmann::json& request) {
  for (size_t left = urls_.size();; --left) {
    absl::StatusOr<nlohmann::json> response = CallLoggedIn(method, request);
    if (response.ok()) return response;

    const absl::Status error = Annotate(response.status(), absl::StrCat("etcd at ", urls_[member_]));
    if (absl::IsNotFound(error)) return error;  // all members agree on that
    member_ = (member_ + 1) % urls_.size();
    if (left == 1) return error;
  }
}

absl::StatusOr<nlohmann::json> EtcdClient::CallLoggedIn(const std::string& method, const nlohmann::json& request) {
  if (user_.empty() || !token_.empty()) {
    absl::StatusOr<nlohmann::json> response = Post(method, request);
    if (response.ok() || user_.empty()) return response;

    token_ = {};  // it expires, and ends with each change of a user or role
    if (!absl::IsUnauthenticated(response.status())) return response;
  }

  const nlohmann::json login = {{"name", user_}, {"password", std::string(password_.Reveal())}};
  SLIP_ASSIGN_OR_RETURN(const nlohmann::json granted, Post("auth/authenticate", login));
  token_ = Secret(TextAt(granted, "/token"));
  return Post(method, request);
}

absl::StatusOr<nlohmann::json> EtcdClient::Post(const std::string& method, const nlohmann::json& request) {
  WebRequest web{.method = "POST",
                 .url = absl::StrCat(absl::StripSuffix(urls_[member_], "/"), "/v3/", method),
                 .headers = {{"Content-Type", "application/json"}},
                 .body = request.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace),
                 .proxy = "",
                 .timeout = kEtcdCallTime,
                 .response_bytes_max = kEtcdResponseBytesMax};
  if (!token_.empty()) web.headers.emplace_back("Authorization", token_.Reveal());
  SLIP_ASSIGN_OR_RETURN(web.trusted_certificates, ReadPem(tls_.ca));
  if (!tls_.certificate.empty()) {
    SLIP_ASSIGN_OR_RETURN(const std::string certificate, ReadPem(tls_.certificate));
    SLIP_ASSIGN_OR_RETURN(const std::string key, ReadPem(tls_.key));
    web.own_certificate = Secret(absl::StrCat(certificate, "\n", key));
  }

  SLIP_ASSIGN_OR_RETURN(const WebResponse response, session_.Send(web, never_stop_));
  nlohmann::json json = ParseJsonOrNull(response.body);
  // A method that streams reports its errors with status 200.
  if (response.status == kHttpOk && json.is_object() && !json.contains("error")) return json;

  const std::string said = TextAt(json, "/message");
  const std::string why = absl::StrCat("status ", response.status, ": ",
                                       QuoteServer(said.empty() ? response.body : said, password_.Reveal()));
  if (response.status == kHttpUnauthorized) return absl::UnauthenticatedError(why);
  return response.status == kHttpNotFound && !said.empty() ? absl::NotFoundError(why) : absl::UnavailableError(why);
}

}  // namespace slipstream::node
