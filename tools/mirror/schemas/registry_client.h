// The requests to one schema registry that has Confluent's REST API.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "session/http/registry_login.h"
#include "session/http/web_client.h"
#include "tools/mirror/schemas/schema.h"

namespace slipstream {

inline constexpr char kImportMode[] = "IMPORT";

struct RegistryAccess {
  std::string url;  // without a password, or a slash at its end
  RegistryLogin login;

  // Returns the line for a shell that sets the mode of a subject or a context; "": of the registry.
  std::string PrintModeCommand(const std::string& scope, absl::string_view mode) const;
  std::string PrintCompatibilityCommand(const std::string& scope, absl::string_view level) const;
};

// Returns true if the registry has refused this one request, so that others may still succeed.
bool IsRefusalOfRegistry(const absl::Status& error);

// Blocking, for one thread. It sends one request at a time, and waits at status 429. Errors name the request:
// kUnauthenticated (401), kPermissionDenied (403), kNotFound (404), kUnimplemented (405, 501), kFailedPrecondition
// (other refusals), kDataLoss (a malformed response), kUnavailable, kCancelled.
class RegistryClient {
 public:
  // `access` and `stop` outlive this. Requests begin at least `gap` apart.
  RegistryClient(const RegistryAccess& access, std::chrono::milliseconds gap, const std::atomic<bool>& stop)
      : access_(access), gap_(gap), stop_(stop) {}

  absl::StatusOr<std::set<std::string>> ListSubjects(bool with_deleted);
  absl::StatusOr<std::set<int32_t>> ListVersions(const std::string& subject, bool with_deleted);
  absl::StatusOr<RegisteredSchema> ReadVersion(const SubjectVersion& version);  // leaves `is_deleted` false
  // Waits up to two seconds for a new version, since a registry's other nodes learn of it later.
  absl::StatusOr<RegisteredSchema> AwaitVersion(const SubjectVersion& version);
  // These two ask as a consumer does.
  absl::StatusOr<Schema> ReadById(int32_t id, const std::string& subject);
  absl::StatusOr<Schema> ReadByGuid(const std::string& guid);
  absl::StatusOr<int64_t> LookUpId(const std::string& subject, const Schema& schema);

  // Both return what is in effect for a subject or a context; "": for the registry. An empty result: it has no such
  // setting.
  absl::StatusOr<std::string> ReadMode(const std::string& scope) { return ReadInherited("/mode", "mode", scope); }
  absl::StatusOr<std::string> ReadCompatibility(const std::string& scope) {
    return ReadInherited("/config", "compatibilityLevel", scope);
  }
  absl::StatusOr<std::string> ReadOwnMode(const std::string& subject);  // "": it inherits one

  absl::Status Import(const ListedSchema& listed);
  absl::Status DeleteSoftly(const SubjectVersion& version);
  absl::Status SetCompatibility(const std::string& subject, const std::string& level);

 private:
  template <class Item, class Parse>
  absl::StatusOr<std::set<Item>> ReadPages(const std::string& path, bool with_deleted, const Parse& parse);
  absl::StatusOr<std::string> ReadSetting(const std::string& path, const char* member);  // "": there is none
  absl::StatusOr<std::string> ReadInherited(const std::string& path, const char* member, const std::string& scope);

  // Returns the body of a successful response.
  absl::StatusOr<std::string> Call(const char* method, const std::string& path, std::string body = "");
  absl::StatusOr<WebResponse> SendPatiently();
  // Returns what was parsed from the last response, or an error that says what was `expected`.
  template <class Value>
  absl::StatusOr<Value> Expect(std::optional<Value> parsed, const char* expected) const;
  absl::Status Blame(absl::StatusCode code, absl::string_view what) const;  // names the last request

  const RegistryAccess& access_;
  const std::chrono::milliseconds gap_;
  const std::atomic<bool>& stop_;
  WebSession session_;
  std::optional<WebRequest> request_;  // the last one; the next one keeps its login
  std::chrono::steady_clock::time_point send_at_;
};

}  // namespace slipstream
