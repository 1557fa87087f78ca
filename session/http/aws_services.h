// Gets keys from the services of AWS that hand them out. All of these block.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "session/http/aws_signature.h"
#include "session/http/web_client.h"

namespace slipstream {

struct AwsCredentials {
  AwsKeys keys;
  std::optional<std::chrono::system_clock::time_point> expires_at = {};  // nullopt: never
  std::string origin = {};                                               // "profile 'backup' in ~/.aws/credentials"
  bool outlives_expiry = false;  // AWS takes the keys of an instance for as long as its metadata service is down
};

// What the search for keys reads and asks. Tests have one of their own.
struct AwsOutside {
  std::function<std::string(const std::string& name)> variable;  // of the environment; "": not set
  std::function<absl::StatusOr<std::string>(const std::string& path)> read_file;
  std::function<absl::StatusOr<std::string>(const std::string& command)> run;  // returns its output
  WebSender send;
  std::string default_region = {};  // for STS, if neither the environment nor the profile has one

  bool IsOn(const std::string& name) const;  // the variable is "true"
};

struct AwsRole {
  std::string arn;
  std::string session_name = {};  // "": always the same one, since MSK refuses a connection's new login under another
  std::string external_id = {};
  std::string region = {};    // of STS; "": its global endpoint
  std::string endpoint = {};  // of STS, from a profile; the environment's wins
};

// Returns the domain of a region's hosts, such as "amazonaws.com".
const char* AwsDomainOf(const std::string& region);

struct AwsSingleSignOn {
  std::string session;  // its name, or the start URL of an older profile
  std::string region, account, role;
};

// Errors of all: kUnauthenticated, only the user can help; kUnavailable, a later try may work.
absl::StatusOr<AwsCredentials> AssumeRole(const AwsRole& role, const AwsCredentials& with, const AwsOutside& outside);
// As pods of EKS do, with the token of their service account.
absl::StatusOr<AwsCredentials> AssumeRoleWithToken(const AwsRole& role, const std::string& token_file,
                                                   const AwsOutside& outside);
// Uses the token that `aws sso login` has stored.
absl::StatusOr<AwsCredentials> AskSingleSignOn(const AwsSingleSignOn& sign_on, const AwsOutside& outside);
absl::StatusOr<AwsCredentials> RunCredentialProcess(const std::string& command, const AwsOutside& outside);
// For tasks of ECS and for EKS Pod Identity. kNotFound: the environment names no such service.
absl::StatusOr<AwsCredentials> AskContainerService(const AwsOutside& outside);
// For the role of an EC2 instance. kNotFound: the service is switched off or silent, or the instance has no role.
absl::StatusOr<AwsCredentials> AskInstanceService(const AwsOutside& outside);

}  // namespace slipstream
