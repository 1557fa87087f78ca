// `slipstream hand-over`: lets a new Kafka cluster begin with the topics of a copy.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>

#include <filesystem>

#include "log/io/file_io.h"

namespace slipstream {

struct HandOverOptions {
  std::filesystem::path log_dir;
  bool dry_run = false;
};

void AddHandOverFlags(CLI::App& command, HandOverOptions& options);
// Adds the topics to the file that the first start of the cluster reads, and changes no other file. The log dir must be
// a copy that was formatted for a new cluster and not started since.
absl::Status RunHandOver(FileIo& io, const HandOverOptions& options);

}  // namespace slipstream
