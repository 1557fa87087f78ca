// The third part of a report: what the user has to do before applications move. It changes no exit code.
#pragma once

#include <string>
#include <vector>

namespace slipstream {

struct MoveStep {
  std::string cause;  // its name in JSON, such as "acls", which never changes
  std::string text;   // what was found, and what to do about it
  // They settle it, in this order. Each is one line for a shell, with every name passed through QuoteForShell.
  std::vector<std::string> commands = {};
  std::vector<std::string> topics = {}, groups = {};  // all that it is about, by the source's names
  // Only the user can settle it, such as by stopping a consumer. The commands then show where, and change nothing.
  bool is_manual = false;
};

}  // namespace slipstream
