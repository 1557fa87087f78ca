// `slipstream join`: a broker in a KRaft cluster of Apache Kafka.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>

#include "tools/kraft/settings/join_settings.h"

namespace slipstream {

void AddJoinFlags(CLI::App& command, JoinFlags& flags);
// An error has ExitCode::kUsage.
absl::StatusOr<JoinSettings> ReadBrokerFile(const JoinFlags& flags);

// Runs until SIGINT or SIGTERM, then hands over and closes the logs cleanly. Prints "joined cluster ..." on stdout once
// this broker takes part.
absl::Status RunJoin(const JoinFlags& flags);

}  // namespace slipstream
