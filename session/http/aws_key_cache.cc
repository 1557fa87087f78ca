#include "session/http/aws_key_cache.h"

#include <algorithm>

#include "log/base/debug_log.h"
#include "session/http/aws_credentials.h"

namespace slipstream {
namespace {

// EC2 has new keys at least five minutes before the old ones expire.
constexpr std::chrono::minutes kAwsRenewalLead{4};
constexpr std::chrono::seconds kAwsRenewalPause{10};

}  // namespace

absl::StatusOr<AwsCredentials> AwsKeyCache::Get(std::chrono::system_clock::time_point now) {
  const std::lock_guard lock(mutex_);
  const auto never = std::chrono::system_clock::time_point::max();
  const bool is_valid = credentials_ && now < credentials_->expires_at.value_or(never);
  const bool is_usable = is_valid || (credentials_ && credentials_->outlives_expiry);
  if (is_usable && now < renew_at_) return *credentials_;
  absl::StatusOr<AwsCredentials> found = FindAwsCredentials(profile_, outside_);
  SLIP_DEBUG("login", "keys for AWS: ", found.ok() ? found->origin : std::string(found.status().message()));
  if (!found.ok() && !is_usable) return found;
  if (found.ok()) credentials_ = *std::move(found);
  renew_at_ = std::max(credentials_->expires_at.value_or(never) - kAwsRenewalLead, now + kAwsRenewalPause);
  return *credentials_;
}

void AwsKeyCache::Forget() {
  const std::lock_guard lock(mutex_);
  renew_at_ = {};
}

}  // namespace slipstream
