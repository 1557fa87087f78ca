// What `verify` is asked to do.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/base/thread_load.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "tools/common/opened_backup.h"
#include "tools/common/warning_sink.h"
#include "tools/mirror/mirror_config.h"
#include "tools/verify/partition_choice.h"

namespace slipstream {

// A or B: a cluster, a backup, or else log dirs.
struct VerifiedSide {
  std::string text;                    // as the user wrote it; the paths of log dirs
  std::vector<Endpoint> brokers;       // empty: it is no cluster
  ClientConfig client;                 // for the brokers
  int32_t threads = kThreadsAsNeeded;  // copy.threads in its file
  std::function<absl::StatusOr<OpenedBackup>()> open_backup;
  RegistryLogin registry_login = {};

  bool is_cluster() const { return !brokers.empty(); }
  bool is_backup() const { return open_backup != nullptr; }
};

struct VerifyOptions {
  std::optional<int64_t> lag_max;  // in offsets: a side that is further behind differs
  std::optional<int32_t> threads;  // copy.threads; it wins over the sides
  bool records = false;            // compare records, not batches; of a backup: read them
  bool complete = false;           // prove that applications can move to B
  bool has_age_max = false;        // --max-age says how old a backup may be
  bool acls = false;               // the proof includes them
  std::vector<std::string> groups, excused, exclude;
  std::string source_registry, target_registry;  // URLs: both or none; they win over those of `flow`
  std::string at;                                // the restore point of a backup; "": its newest
  const MirrorConfig* flow = nullptr;            // from the file of the mirror that has made B; nullptr: there is none
  bool has_default_group_sync = false;           // that file does not set sync.group.offsets.enabled
};

// All references outlive the call that gets this.
struct VerifyRequest {
  const VerifyOptions& options;
  const VerifiedSide &a, &b;
  const SidePatterns& filter;
  const TopicRenaming& names;
  WarningSink warn;
  // Is called once for each side that is a backup. An error fails a run that finds nothing else.
  std::function<absl::Status(const OpenedBackup&)> check_age;
};

}  // namespace slipstream
