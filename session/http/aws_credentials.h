// Finds keys for AWS where its own tools do. It uses the first of these that is set, also if that then fails:
//   1. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
//   2. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN
//   3. the profile AWS_PROFILE, or "default", in ~/.aws/credentials and ~/.aws/config
//   4. the container's role
//   5. the EC2 instance's role
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <string>

#include "session/http/aws_services.h"

namespace slipstream {

// Blocks. A `profile` that is not empty is the only place to look. kUnauthenticated says where nothing was found, or
// who has refused; kUnavailable: a later try may work.
absl::StatusOr<AwsCredentials> FindAwsCredentials(const std::string& profile, const AwsOutside& outside);

// Returns `outside`, in which the profile's settings stand in for variables that are not set, such as ca_bundle for
// AWS_CA_BUNDLE.
AwsOutside WithSettingsOfProfile(const std::string& profile, AwsOutside outside);

// Returns AWS_REGION, AWS_DEFAULT_REGION, the profile's region or the default one; "": there is none.
std::string FindAwsRegion(const std::string& profile, const AwsOutside& outside);

// Returns a setting of the profile, such as "ca_bundle"; "": there is none.
std::string FindAwsSetting(const std::string& profile, const std::string& name, const AwsOutside& outside);

// Returns the URL that the environment or the profile names for S3; "": there is none.
std::string FindS3Endpoint(const std::string& profile, const AwsOutside& outside);

// Returns this process's environment, files and network. `stop` outlives the result.
AwsOutside SystemAwsOutside(const std::atomic<bool>& stop);

}  // namespace slipstream
