#include "tools/cli/dump/dump_command.h"

#include <iostream>

#include "log/io/file_io.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/dump/dump.h"
#include "tools/common/exit_code.h"

namespace slipstream {

void AddDumpFlags(CLI::App& command, DumpFlags& flags) {
  AddPathFlag(command, "PATH", flags.path, "a log, index or checkpoint file, a partition directory or a log dir")
      ->required();
  command.add_flag("--deep", flags.deep, "show each record too, with its key and value");
}

absl::Status RunDump(const DumpFlags& flags) {
  DumpOptions options;
  options.deep = flags.deep;
  const absl::Status dumped = DumpPath(SystemFileIo(), flags.path, options, std::cout);
  std::cout.flush();
  if (absl::IsNotFound(dumped) || absl::IsPermissionDenied(dumped)) return WithExitCode(dumped, ExitCode::kCannotStart);
  if (absl::IsInvalidArgument(dumped)) return WithExitCode(dumped, ExitCode::kUsage);
  return dumped;
}

}  // namespace slipstream
