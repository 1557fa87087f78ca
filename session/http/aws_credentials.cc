#include "session/http/aws_credentials.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <cstdlib>
#include <map>
#include <utility>

#include "log/base/status.h"
#include "log/io/file_io.h"
#include "session/http/command_output.h"

namespace slipstream {
namespace {

constexpr uint64_t kAwsFileBytesMax = 4 << 20;
constexpr int kSourceProfilesMax = 8;
constexpr std::chrono::seconds kCredentialProcessMax{30};

using AwsSection = std::map<std::string, std::string>;

// The sections of both files, by the names that they have in ~/.aws/config: "profile backup", "sso-session work".
class AwsFiles {
 public:
  explicit AwsFiles(const AwsOutside& outside)
      : config_(PathOf("AWS_CONFIG_FILE", "config", outside)),
        credentials_(PathOf("AWS_SHARED_CREDENTIALS_FILE", "credentials", outside)) {
    Read(config_, "", outside);
    Read(credentials_, "profile ", outside);
  }

  // Returns an empty one if there is none.
  AwsSection Section(const std::string& name) const {
    const auto found = sections_.find(name);
    return found == sections_.end() ? AwsSection() : found->second;
  }
  std::string names() const { return absl::StrCat(credentials_, " and ", config_); }
  const absl::Status& unreadable() const { return unreadable_; }

 private:
  static std::string PathOf(const char* variable, const char* name, const AwsOutside& outside) {
    const std::string named = outside.variable(variable);
    if (named.empty()) return absl::StrCat(outside.variable("HOME"), "/.aws/", name);
    return absl::StartsWith(named, "~/") ? outside.variable("HOME") + named.substr(1) : named;
  }

  void Read(const std::string& path, absl::string_view prefix, const AwsOutside& outside) {
    const absl::StatusOr<std::string> text = outside.read_file(path);
    if (!text.ok() && !absl::IsNotFound(text.status())) unreadable_.Update(text.status());
    if (!text.ok()) return;
    AwsSection* section = nullptr;
    std::string group;  // such as "s3 =", whose own settings are indented and get names such as "s3.endpoint_url"
    for (const absl::string_view whole :
         absl::StrSplit(absl::StripPrefix(*text, "\xEF\xBB\xBF"), absl::ByAnyChar("\r\n"))) {
      const absl::string_view line = absl::StripAsciiWhitespace(whole);
      if (line.empty() || line.front() == '#' || line.front() == ';') continue;
      if (line.front() == '[') {
        std::string name(line.substr(1, line.find(']') - 1));
        absl::RemoveExtraAsciiWhitespace(&name);
        section = &sections_[absl::StrCat(name == "default" ? "profile " : prefix, name)];
        group.clear();
      } else if (section != nullptr) {
        const std::pair<absl::string_view, absl::string_view> setting = absl::StrSplit(line, absl::MaxSplits('=', 1));
        const absl::string_view value = absl::StripAsciiWhitespace(setting.second);
        const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(setting.first));
        const bool is_in_group = !group.empty() && whole.front() != line.front();
        (*section)[is_in_group ? group + name : name] = std::string(value);
        if (!is_in_group) group = value.empty() ? name + "." : "";
      }
    }
  }

  const std::string config_, credentials_;
  std::map<std::string, AwsSection> sections_;
  absl::Status unreadable_;
};

std::string ChosenProfile(const std::string& profile, const AwsOutside& outside) {
  for (const std::string& name : {profile, outside.variable("AWS_PROFILE"), outside.variable("AWS_DEFAULT_PROFILE")})
    if (!name.empty()) return name;
  return "default";
}

bool IgnoresEndpoints(const AwsOutside& outside) { return outside.IsOn("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"); }

// A profile's endpoint_url holds for all services, so that a token for MinIO or Ceph does not go to Amazon.
std::string EndpointOfProfile(const AwsFiles& files, const std::string& name, const std::string& service,
                              const AwsOutside& outside) {
  if (IgnoresEndpoints(outside)) return "";
  AwsSection settings = files.Section("profile " + name);
  const std::string of_service = files.Section("services " + settings["services"])[service + ".endpoint_url"];
  return of_service.empty() ? settings["endpoint_url"] : of_service;
}

absl::StatusOr<AwsCredentials> WrittenKeys(const std::string& id, const std::string& secret, const std::string& token,
                                           std::string origin) {
  if (id.empty()) return absl::NotFoundError(absl::StrCat("no keys in ", origin));
  if (secret.empty()) return absl::UnauthenticatedError(absl::StrCat(origin, " has an access key without its secret"));
  return AwsCredentials{.keys = {id, Secret(secret), Secret(token)}, .origin = std::move(origin)};
}

absl::StatusOr<AwsCredentials> KeysOfEnvironment(const AwsOutside& outside) {
  return WrittenKeys(outside.variable("AWS_ACCESS_KEY_ID"), outside.variable("AWS_SECRET_ACCESS_KEY"),
                     outside.variable("AWS_SESSION_TOKEN"), "the environment (AWS_ACCESS_KEY_ID)");
}

absl::StatusOr<AwsCredentials> KeysOfSource(const std::string& credential_source, const AwsOutside& outside) {
  if (credential_source == "Environment") return KeysOfEnvironment(outside);
  if (credential_source == "EcsContainer") return AskContainerService(outside);
  if (credential_source == "Ec2InstanceMetadata") return AskInstanceService(outside);
  return absl::NotFoundError("the profile also needs source_profile, credential_source or web_identity_token_file");
}

// These keys last for minutes, and AWS's tool renews them.
absl::StatusOr<AwsCredentials> KeysOfAwsLogin(const std::string& profile, const AwsOutside& outside) {
  const std::string quoted = absl::StrCat("'", absl::StrReplaceAll(profile, {{"'", R"('\'')"}}), "'");
  absl::StatusOr<AwsCredentials> found =
      RunCredentialProcess("aws configure export-credentials --format process --profile=" + quoted, outside);
  if (!found.ok())
    return Annotate(found.status(), absl::StrCat("profile '", profile, "' needs the AWS CLI and a recent `aws login`"));
  found->origin = absl::StrCat("the `aws login` of profile '", profile, "'");
  return found;
}

// `depth`: how many profiles have led here as their source_profile. kNotFound: the profile says nothing about keys.
absl::StatusOr<AwsCredentials> KeysOfProfile(const AwsFiles& files, const std::string& name, int depth,
                                             const AwsOutside& outside) {
  AwsSection profile = files.Section("profile " + name);
  const std::string origin = absl::StrCat("profile '", name, "' of ", files.names());
  if (depth > kSourceProfilesMax) return absl::UnauthenticatedError(absl::StrCat(origin, " is its own source_profile"));
  const bool has_keys = !profile["aws_access_key_id"].empty();
  if (!profile["role_arn"].empty() && !(depth > 0 && has_keys)) {
    const AwsRole role{profile["role_arn"], profile["role_session_name"], profile["external_id"],
                       FindAwsRegion(name, outside), EndpointOfProfile(files, name, "sts", outside)};
    if (!profile["mfa_serial"].empty())
      return absl::UnauthenticatedError(
          absl::StrCat(origin, " has mfa_serial, but Slipstream cannot prompt for an MFA code"));
    if (const std::string file = profile["web_identity_token_file"]; !file.empty())
      return AssumeRoleWithToken(role, file, outside);
    const absl::StatusOr<AwsCredentials> source =
        profile["source_profile"].empty() ? KeysOfSource(profile["credential_source"], outside)
                                          : KeysOfProfile(files, profile["source_profile"], depth + 1, outside);
    if (absl::IsNotFound(source.status()))
      return absl::UnauthenticatedError(absl::StrCat(origin, " has role_arn: ", source.status().message()));
    SLIP_RETURN_IF_ERROR(source.status());
    return AssumeRole(role, *source, outside);
  }
  if (!profile["sso_account_id"].empty()) {
    const std::string session = profile["sso_session"];
    return AskSingleSignOn(
        {.session = session.empty() ? profile["sso_start_url"] : session,
         .region = session.empty() ? profile["sso_region"] : files.Section("sso-session " + session)["sso_region"],
         .account = profile["sso_account_id"],
         .role = profile["sso_role_name"]},
        outside);
  }
  if (!has_keys && !profile["credential_process"].empty())
    return RunCredentialProcess(profile["credential_process"], outside);
  if (!has_keys && !profile["login_session"].empty()) return KeysOfAwsLogin(name, outside);
  return WrittenKeys(profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"],
                     origin);
}

}  // namespace

AwsOutside WithSettingsOfProfile(const std::string& profile, AwsOutside outside) {
  outside.variable = [profile, plain = outside](const std::string& name) {
    std::string value = plain.variable(name);
    if (!value.empty()) return value;
    for (const char* setting : {"ca_bundle", "use_fips_endpoint", "use_dualstack_endpoint", "ec2_metadata_v1_disabled",
                                "ec2_metadata_service_endpoint", "ec2_metadata_service_endpoint_mode"})
      if (name == "AWS_" + absl::AsciiStrToUpper(setting)) return FindAwsSetting(profile, setting, plain);
    return value;
  };
  return outside;
}

absl::StatusOr<AwsCredentials> FindAwsCredentials(const std::string& profile, const AwsOutside& plain) {
  const AwsOutside outside = WithSettingsOfProfile(profile, plain);
  std::string missing;
  const auto is_found = [&missing](const absl::StatusOr<AwsCredentials>& found) {
    if (!absl::IsNotFound(found.status())) return true;
    absl::StrAppend(&missing, missing.empty() ? "" : "; ", found.status().message());
    return false;
  };
  if (profile.empty())
    if (auto found = KeysOfEnvironment(outside); is_found(found)) return found;
  const AwsFiles files(outside);
  const std::string name = ChosenProfile(profile, outside);
  // In a pod of EKS, a profile's role is the way into another account. So it wins over the pod's.
  if (const std::string file = outside.variable("AWS_WEB_IDENTITY_TOKEN_FILE");
      profile.empty() && !file.empty() && files.Section("profile " + name)["role_arn"].empty())
    return AssumeRoleWithToken({outside.variable("AWS_ROLE_ARN"), outside.variable("AWS_ROLE_SESSION_NAME"), "",
                                FindAwsRegion("", outside), EndpointOfProfile(files, name, "sts", outside)},
                               file, outside);
  if (auto found = KeysOfProfile(files, name, 0, outside); is_found(found)) return found;
  if (!files.unreadable().ok()) absl::StrAppend(&missing, " (", files.unreadable().message(), ")");
  // A profile that was asked for by name must not be replaced by the machine's role, which has other rights.
  if (profile.empty() && (name == "default" || !files.Section("profile " + name).empty())) {
    if (auto found = AskContainerService(outside); is_found(found)) return found;
    if (auto found = AskInstanceService(outside); is_found(found)) return found;
  }
  return absl::UnauthenticatedError(absl::StrCat("found no keys for AWS: ", missing));
}

std::string FindAwsRegion(const std::string& profile, const AwsOutside& outside) {
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (std::string region = outside.variable(name); !region.empty()) return region;
  const std::string of_profile = FindAwsSetting(profile, "region", outside);
  return of_profile.empty() ? outside.default_region : of_profile;
}

std::string FindAwsSetting(const std::string& profile, const std::string& name, const AwsOutside& outside) {
  return AwsFiles(outside).Section("profile " + ChosenProfile(profile, outside))[name];
}

std::string FindS3Endpoint(const std::string& profile, const AwsOutside& outside) {
  if (IgnoresEndpoints(outside)) return "";
  for (const char* name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"})
    if (std::string url = outside.variable(name); !url.empty()) return url;
  return EndpointOfProfile(AwsFiles(outside), ChosenProfile(profile, outside), "s3", outside);
}

AwsOutside SystemAwsOutside(const std::atomic<bool>& stop) {
  return {.variable =
              [](const std::string& name) {
                const char* const value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): nobody sets any
                return std::string(value == nullptr ? "" : value);
              },
          .read_file = [](const std::string& path) { return ReadUserFile(path, kAwsFileBytesMax); },
          .run = [&stop](const std::string& command) { return OutputOfCommand(command, kCredentialProcessMax, stop); },
          .send = [&stop](const WebRequest& request) { return SendWebRequest(request, stop); }};
}

}  // namespace slipstream
