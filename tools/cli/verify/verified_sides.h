// Reads from the command line of `verify` what its two sides are, and which topics it compares.
#pragma once

#include <absl/status/statusor.h>

#include <array>

#include "tools/cli/verify/verify.h"
#include "tools/verify/verify_request.h"

namespace slipstream {

// If the flags name a backup's file and no side, returns them with its cluster as A, its store as B, and its selection.
// Otherwise returns them as they are.
absl::StatusOr<VerifyFlags> WithSidesOfBackupFile(VerifyFlags flags);

// Adds the patterns to `filter`, which `names` must outlive.
absl::StatusOr<std::array<VerifiedSide, 2>> ReadVerifiedSides(const VerifyFlags& flags, const TopicRenaming& names,
                                                              SidePatterns& filter);

}  // namespace slipstream
