// Keeps the keys for AWS between requests, and gets new ones before they expire.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "session/http/aws_services.h"

namespace slipstream {

// Thread-safe.
class AwsKeyCache {
 public:
  AwsKeyCache(std::string profile, AwsOutside outside) : profile_(std::move(profile)), outside_(std::move(outside)) {}

  // Blocks while it looks for keys. Returns the old ones as long as they are valid, if it finds no new ones. Errors: as
  // FindAwsCredentials.
  absl::StatusOr<AwsCredentials> Get(std::chrono::system_clock::time_point now);

  // Makes the next Get look again, after a service has refused the keys: somebody may have replaced them in their file.
  void Forget();

 private:
  const std::string profile_;
  const AwsOutside outside_;
  std::mutex mutex_;
  std::optional<AwsCredentials> credentials_;
  std::chrono::system_clock::time_point renew_at_;
};

}  // namespace slipstream
