// Where the requests for "s3://BUCKET/PREFIX" go.
#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "session/http/aws_services.h"
#include "tools/backup/store/open_store.h"

namespace slipstream {

struct S3Address {
  std::string bucket;
  std::string prefix;    // "east/", or ""
  std::string endpoint;  // without a slash at its end; "": AWS
  std::string region;    // the first to try
  bool is_path_style = false;
  bool is_google = false;
  std::string service = "s3";  // the first labels of AWS's host, such as "s3-fips.dualstack"

  std::string Location() const;                            // "s3://bucket/east"
  std::string Server(const std::string& in_region) const;  // "https://s3.eu-west-1.amazonaws.com"
  // Returns the URL of the object with this key, prefix included, or of the bucket for "".
  std::string Url(const std::string& in_region, const std::string& key) const;
};

// Slashes that are doubled, or at the end, do not count: "s3://bucket//east/" is "s3://bucket/east".
absl::StatusOr<S3Address> FindS3Address(const std::string& location, const S3Settings& settings,
                                        const AwsOutside& outside);

// Returns whether the text is safe as a part of a host name and of a signature.
bool IsS3Region(absl::string_view text);

}  // namespace slipstream
