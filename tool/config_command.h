// `slipstream config`: prints the settings that a command line has, and where each comes from.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>
#include <functional>
#include <string>

#include "tool/backup/backup_settings.h"
#include "tool/broker/join.h"
#include "tool/broker/lead_command.h"
#include "tool/console/consume.h"
#include "tool/console/produce.h"
#include "tool/follow/follow.h"
#include "tool/mirror/mirror_settings.h"
#include "tool/output/log_lines.h"

namespace slipstream {

struct ConfigFlags {
  FollowOptions follow;
  LeadFlags lead;
  ProduceFlags produce;
  ConsumeFlags consume;
  JoinFlags join;
  MirrorFlags mirror;
  BackupFlags backup;
  std::string format = "human";  // or "json"
  LogFlags ignored;
};

// Adds `config follow`, `config lead` and so on, which take the flags of these subcommands. `flags` must live until the
// function that `choose` gets has run.
void AddConfigCommand(CLI::App& app, ConfigFlags& flags,
                      const std::function<void(std::function<absl::Status()>)>& choose);

}  // namespace slipstream
