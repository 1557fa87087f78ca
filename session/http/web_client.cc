#include "session/http/web_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <memory>

#include "log/base/status.h"
#include "session/http/curl_handle.h"

namespace slipstream {
namespace {

constexpr size_t kQuotedBytesMax = 300;

struct LimitedBody {
  std::string& text;
  size_t bytes_max;
};

size_t AppendToBody(char* bytes, size_t /*always one*/, size_t count, void* into) {
  const LimitedBody& body = *static_cast<LimitedBody*>(into);
  if (body.text.size() + count > body.bytes_max) return 0;
  body.text.append(bytes, count);
  return count;
}

int StopIfAsked(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stop)->load() ? 1 : 0;
}

}  // namespace

absl::StatusOr<WebResponse> SendWebRequest(const WebRequest& request, const std::atomic<bool>& stop) {
  return WebSession().Send(request, stop);
}

WebSession::WebSession() = default;
WebSession::~WebSession() = default;

absl::StatusOr<WebResponse> WebSession::Send(const WebRequest& request, const std::atomic<bool>& stop) {
  std::unique_ptr<CurlHandle> handle = std::move(handle_);  // an error closes it
  if (handle == nullptr) {
    SLIP_ASSIGN_OR_RETURN(handle, CurlHandle::Open());
  }
  SLIP_RETURN_IF_ERROR(handle->Prepare(request.method, request.url, request.headers, request.trusted_certificates));
  if (!request.own_certificate.empty()) SLIP_RETURN_IF_ERROR(handle->Present(request.own_certificate));

  WebResponse response;
  LimitedBody body{response.body, request.response_bytes_max};
  const auto set = [&](CURLoption option, auto value) { return handle->Set(option, value); };
  if (request.method != "GET") set(CURLOPT_POSTFIELDS, request.body.c_str());
  if (request.proxy) {
    set(CURLOPT_PROXY, request.proxy->c_str());
    set(CURLOPT_NOPROXY, "");  // the environment does not count then
  }
  handle->WipePlaintext();
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout.count()));
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, StopIfAsked);
  set(CURLOPT_XFERINFODATA, &stop);
  set(CURLOPT_WRITEFUNCTION, AppendToBody);
  set(CURLOPT_WRITEDATA, &body);

  const CURLcode code = handle->Perform();
  if (code == CURLE_WRITE_ERROR)
    return absl::UnavailableError(absl::StrCat("the response has more than ", request.response_bytes_max, " bytes"));
  SLIP_RETURN_IF_ERROR(handle->StatusOf(code));
  response.status = handle->response_status();
  response.retry_after = handle->retry_after();

  handle->Clear();
  handle_ = std::move(handle);
  return response;
}

std::string EscapeForUrl(absl::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("-._~", c))
      escaped += c;
    else
      absl::StrAppend(&escaped, "%", absl::AsciiStrToUpper(absl::BytesToHexString({&c, 1})));
  }
  return escaped;
}

std::string JoinQuery(const NamedValues& values) {
  std::string query;
  for (const auto& [name, value] : values)
    absl::StrAppend(&query, query.empty() ? "" : "&", EscapeForUrl(name), "=", EscapeForUrl(value));
  return query;
}

std::string QuoteServer(absl::string_view text, absl::string_view secret) {
  std::string quoted(text);
  if (!secret.empty()) absl::StrReplaceAll({{secret, "(secret)"}, {EscapeForUrl(secret), "(secret)"}}, &quoted);
  std::ranges::replace_if(
      quoted, [](unsigned char c) { return !absl::ascii_isprint(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&quoted);
  return quoted.size() <= kQuotedBytesMax ? quoted : quoted.substr(0, kQuotedBytesMax) + "...";
}

}  // namespace slipstream
