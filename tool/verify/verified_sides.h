// Reads from the command line of `verify` what its two sides are, and which topics it compares.
#pragma once

#include <absl/status/statusor.h>

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "log/thread_load.h"
#include "tool/backup/backup_settings.h"
#include "tool/verify/partition_choice.h"
#include "tool/verify/verify.h"

namespace slipstream {

// A or B as given on the command line.
struct VerifiedSide {
  std::string text;
  std::vector<Endpoint> brokers;       // empty: log dirs
  ClientConfig client;                 // for the brokers
  int32_t threads = kThreadsAsNeeded;  // copy.threads in its file
  std::optional<BackupSettings> backup;
};

// Adds the patterns to `filter`, which `names` must outlive.
absl::StatusOr<std::array<VerifiedSide, 2>> ReadVerifiedSides(const VerifyOptions& options, const TopicRenaming& names,
                                                              SidePatterns& filter);

// What `verify` was asked to do. All of these outlive the call that gets them.
struct VerifyOrder {
  const VerifyOptions& options;
  const VerifiedSide &a, &b;
  const SidePatterns& filter;
  const TopicRenaming& names;
};

}  // namespace slipstream
