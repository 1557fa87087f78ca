// --rename, which mirror, translate, verify and restore share.
#pragma once

#include <absl/status/statusor.h>

#include <CLI/App.hpp>
#include <string>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/output/print.h"
#include "tools/common/exit_code.h"
#include "tools/mirror/topic_renaming.h"

namespace slipstream {

inline CLI::Option* AddRenameFlag(CLI::App& command, std::vector<std::string>& rules) {
  return AddListFlag(
      command, "--rename", rules,
      "OLD=NEW, or a regular expression as in 'prod[.](.*)=$1': a topic's name at the target. May be "
      "repeated; the first rule that matches a whole name wins, and --topic-prefix is for the other topics");
}

// An error names the flag, and has ExitCode::kUsage.
inline absl::StatusOr<TopicRenaming> ReadRenameFlags(const std::vector<std::string>& rules, const std::string& prefix) {
  return BlameFlag("--rename", TopicRenaming::Parse(rules, prefix));
}

}  // namespace slipstream
