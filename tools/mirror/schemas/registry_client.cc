#include "tools/mirror/schemas/registry_client.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <thread>
#include <vector>

#include "audit/shell_quote.h"
#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "session/http/json_fields.h"
#include "tools/mirror/schemas/registry_json.h"

namespace slipstream {
namespace {

constexpr char kRegistryContentType[] = "application/vnd.schemaregistry.v1+json";
constexpr size_t kRegistryResponseBytesMax = 16 << 20;
constexpr size_t kRegistryListItemsMax = 1'000'000;
constexpr int kRegistryIsBusy = 429;
constexpr std::chrono::milliseconds kRegistryTimeout{30'000};
constexpr std::chrono::milliseconds kRegistryBackoffMin{50}, kRegistryBackoffMax{5'000};
// How long one request is tried again, from its first failure on.
constexpr std::chrono::milliseconds kBusyRegistryPatience{120'000}, kFailingRegistryPatience{2'000};

std::string PathOfSubject(const std::string& subject) { return "/subjects/" + EscapeForUrl(subject); }

std::string PathOfVersion(const SubjectVersion& version) {
  return absl::StrCat(PathOfSubject(version.subject), "/versions/", version.version);
}

absl::StatusCode CodeOfRegistryStatus(int status) {
  if (status / 100 == 2) return absl::StatusCode::kOk;
  if (status == 401) return absl::StatusCode::kUnauthenticated;
  if (status == 403) return absl::StatusCode::kPermissionDenied;
  if (status == 404) return absl::StatusCode::kNotFound;
  if (status == 405 || status == 501) return absl::StatusCode::kUnimplemented;
  const bool may_pass = status == 408 || status == kRegistryIsBusy || status >= 500;
  return may_pass ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition;
}

std::string PathOfScope(const std::string& scope) { return scope.empty() ? "" : "/" + EscapeForUrl(scope); }

std::string PrintRegistryPut(const RegistryAccess& access, const std::string& path, const char* member,
                             absl::string_view value) {
  return absl::StrCat("curl -f", access.login == RegistryLogin() ? "" : " --config target-registry.curlrc",
                      " -X PUT -H 'Content-Type: application/json' -d ",
                      InShellQuotes(WriteJsonFields({{member, std::string(value)}})), " ",
                      QuoteForShell(access.url + path));
}

}  // namespace

std::string RegistryAccess::PrintModeCommand(const std::string& scope, absl::string_view mode) const {
  // Without `force` a registry refuses IMPORT if it has subjects, and erases those that are softly deleted.
  const char* const query = mode == kImportMode ? "?force=true" : "";
  return PrintRegistryPut(*this, absl::StrCat("/mode", PathOfScope(scope), query), "mode", mode);
}

std::string RegistryAccess::PrintCompatibilityCommand(const std::string& scope, absl::string_view level) const {
  return PrintRegistryPut(*this, "/config" + PathOfScope(scope), "compatibility", level);
}

bool IsRefusalOfRegistry(const absl::Status& error) {
  return absl::IsPermissionDenied(error) || absl::IsNotFound(error) || absl::IsFailedPrecondition(error);
}

absl::Status RegistryClient::Blame(absl::StatusCode code, absl::string_view what) const {
  return {code, absl::StrCat(request_->method, " ", request_->url, ": ", what)};
}

template <class Value>
absl::StatusOr<Value> RegistryClient::Expect(std::optional<Value> parsed, const char* expected) const {
  if (parsed) return *std::move(parsed);
  return Blame(absl::StatusCode::kDataLoss,
               absl::StrCat("the response is not ", expected, "; check that this is the URL of a schema registry"));
}

absl::StatusOr<WebResponse> RegistryClient::SendPatiently() {
  const auto now = [] { return std::chrono::steady_clock::now(); };
  std::optional<std::chrono::steady_clock::time_point> failed_at;
  for (std::chrono::milliseconds backoff = kRegistryBackoffMin;; backoff = std::min(2 * backoff, kRegistryBackoffMax)) {
    while (!stop_ && now() < send_at_) std::this_thread::sleep_until(std::min(send_at_, now() + kRegistryBackoffMin));
    if (stop_) return absl::CancelledError("stopped");

    send_at_ = now() + gap_;
    absl::StatusOr<WebResponse> response = session_.Send(*request_, stop_);
    const absl::StatusCode code = response.ok() ? CodeOfRegistryStatus(response->status) : response.status().code();
    if (code != absl::StatusCode::kUnavailable) return response;

    const bool is_busy = response.ok() && response->status == kRegistryIsBusy;
    const std::chrono::milliseconds wait =
        is_busy ? std::max<std::chrono::milliseconds>(backoff, response->retry_after) : backoff;
    failed_at = failed_at.value_or(now());
    send_at_ = now() + wait;
    if (send_at_ > *failed_at + (is_busy ? kBusyRegistryPatience : kFailingRegistryPatience)) return response;
    SLIP_DEBUG("retry", request_->method, " ", request_->url, " in ", wait.count(), " ms: ",
               response.ok() ? absl::StrCat("status ", response->status) : std::string(response.status().message()));
  }
}

absl::StatusOr<std::string> RegistryClient::Call(const char* method, const std::string& path, std::string body) {
  if (!request_) {
    WebRequest first{.url = "",
                     .headers = {{"Content-Type", kRegistryContentType},
                                 {"Accept", absl::StrCat(kRegistryContentType, ", application/json")},
                                 {"Confluent-Accept-Unknown-Properties", "true"}},  // such as GUIDs
                     .timeout = kRegistryTimeout,
                     .response_bytes_max = kRegistryResponseBytesMax};
    SLIP_RETURN_IF_ERROR(access_.login.AddTo(first));
    request_ = std::move(first);
  }
  request_->method = method;
  request_->url = access_.url + path;
  request_->body = std::move(body);

  absl::StatusOr<WebResponse> response = SendPatiently();
  if (absl::IsUnauthenticated(response.status()))
    return Blame(absl::StatusCode::kUnauthenticated,
                 absl::StrCat(response.status().message(), "; check schema.registry.ssl.truststore.location"));
  if (!response.ok()) return Blame(response.status().code(), response.status().message());

  const absl::StatusCode code = CodeOfRegistryStatus(response->status);
  if (code == absl::StatusCode::kOk) return std::move(response->body);

  const std::string message = access_.login.Quote(ParseTextMember(response->body, "message").value_or(""));
  std::string what = absl::StrCat("status ", response->status, message.empty() ? "" : ", ", message);
  if (code == absl::StatusCode::kUnauthenticated)
    absl::StrAppend(&what, "; check ", kRegistryUserInfo, " or ", kRegistryToken, " in the file of this side");
  return Blame(code, what);
}

// A registry may end a list early without saying so, and another one ignores `offset`.
template <class Item, class Parse>
absl::StatusOr<std::set<Item>> RegistryClient::ReadPages(const std::string& path, bool with_deleted,
                                                         const Parse& parse) {
  std::set<Item> items;
  while (items.size() <= kRegistryListItemsMax) {
    const size_t known = items.size();
    const std::string query = absl::StrCat("?deleted=", with_deleted ? "true" : "false", "&offset=", known);
    SLIP_ASSIGN_OR_RETURN(const std::string body, Call("GET", path + query));
    SLIP_ASSIGN_OR_RETURN(const std::vector<Item> page, Expect(parse(body), "the expected JSON list"));
    items.insert(page.begin(), page.end());
    if (items.size() == known) return items;
  }
  return Blame(absl::StatusCode::kDataLoss, absl::StrCat("the list has more than ", kRegistryListItemsMax, " items"));
}

absl::StatusOr<std::set<std::string>> RegistryClient::ListSubjects(bool with_deleted) {
  absl::StatusOr<std::set<std::string>> subjects = ReadPages<std::string>("/subjects", with_deleted, ParseSubjectList);
  if (!absl::IsNotFound(subjects.status())) return subjects;
  return Blame(absl::StatusCode::kNotFound,
               "status 404; give the URL that Confluent's clients use, which for Apicurio ends like /apis/ccompat/v6");
}

absl::StatusOr<std::set<int32_t>> RegistryClient::ListVersions(const std::string& subject, bool with_deleted) {
  return ReadPages<int32_t>(PathOfSubject(subject) + "/versions", with_deleted, ParseVersionList);
}

absl::StatusOr<RegisteredSchema> RegistryClient::ReadVersion(const SubjectVersion& version) {
  SLIP_ASSIGN_OR_RETURN(const std::string body, Call("GET", PathOfVersion(version) + "?deleted=true"));
  return Expect(ParseRegisteredSchema(body, version.version), "this version with its id and schema");
}

absl::StatusOr<RegisteredSchema> RegistryClient::AwaitVersion(const SubjectVersion& version) {
  for (std::chrono::milliseconds wait = kRegistryBackoffMin;; wait *= 2) {
    absl::StatusOr<RegisteredSchema> read = ReadVersion(version);
    if (!absl::IsNotFound(read.status()) || 2 * wait > kFailingRegistryPatience) return read;
    send_at_ = std::chrono::steady_clock::now() + wait;
  }
}

absl::StatusOr<Schema> RegistryClient::ReadById(int32_t id, const std::string& subject) {
  const std::string path = absl::StrCat("/schemas/ids/", id, "?subject=", EscapeForUrl(subject));
  SLIP_ASSIGN_OR_RETURN(const std::string body, Call("GET", path));
  return Expect(ParseSchema(body), "a schema");
}

absl::StatusOr<Schema> RegistryClient::ReadByGuid(const std::string& guid) {
  SLIP_ASSIGN_OR_RETURN(const std::string body, Call("GET", "/schemas/guids/" + EscapeForUrl(guid)));
  return Expect(ParseSchema(body), "a schema");
}

absl::StatusOr<int64_t> RegistryClient::LookUpId(const std::string& subject, const Schema& schema) {
  const std::string path = PathOfSubject(subject) + "?deleted=true";
  SLIP_ASSIGN_OR_RETURN(const std::string body, Call("POST", path, PrintSchemaLookUp(schema)));
  return Expect(ParseNumberMember(body, "id"), "a schema with its id");
}

absl::StatusOr<std::string> RegistryClient::ReadSetting(const std::string& path, const char* member) {
  const absl::StatusOr<std::string> body = Call("GET", path);
  if (absl::IsNotFound(body.status()) || absl::IsUnimplemented(body.status())) return "";
  SLIP_RETURN_IF_ERROR(body.status());
  return Expect(ParseTextMember(*body, member), "the expected JSON object");
}

absl::StatusOr<std::string> RegistryClient::ReadInherited(const std::string& path, const char* member,
                                                          const std::string& scope) {
  if (!scope.empty()) {
    absl::StatusOr<std::string> value =
        ReadSetting(absl::StrCat(path, PathOfScope(scope), "?defaultToGlobal=true"), member);
    if (!value.ok() || !value->empty()) return value;
  }
  return ReadSetting(path, member);
}

absl::StatusOr<std::string> RegistryClient::ReadOwnMode(const std::string& subject) {
  return ReadSetting("/mode" + PathOfScope(subject), "mode");
}

absl::Status RegistryClient::Import(const ListedSchema& listed) {
  return Call("POST", PathOfSubject(listed.first.subject) + "/versions", PrintSchemaImport(listed)).status();
}

absl::Status RegistryClient::DeleteSoftly(const SubjectVersion& version) {
  return Call("DELETE", PathOfVersion(version)).status();
}

absl::Status RegistryClient::SetCompatibility(const std::string& subject, const std::string& level) {
  return Call("PUT", "/config/" + EscapeForUrl(subject), WriteJsonFields({{"compatibility", level}})).status();
}

}  // namespace slipstream
