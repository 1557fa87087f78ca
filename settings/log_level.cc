#include "settings/log_level.h"

#include <absl/strings/str_cat.h>

#include <cstdio>

#include "log/base/debug_log.h"
#include "settings/printable.h"

namespace slipstream {

Setting& AddLogLevelProperty(PropertyTable& table, std::string& level) {
  return table.AddWord(kLogLevel, kLogLevelHelp, {"info", "debug"}, level);
}

void ApplyLogLevelOfLibrary(const std::string& level) {
  if (level != "debug") return;

  SetDebugSink([](absl::string_view line) {
    (void)std::fputs(absl::StrCat("slipstream: debug: ", Printable(line), "\n").c_str(), stderr);
  });
}

}  // namespace slipstream
