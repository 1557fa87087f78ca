// What a check of `slipstream doctor` has found.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "audit/move_step.h"

namespace slipstream {

enum class Health { kOk, kWarning, kFailed };
enum class FailureCause : uint8_t { kRuntime, kUsage, kCannotStart, kAuthentication };

struct Finding {
  std::string check;  // "io_uring"
  Health health = Health::kOk;
  std::string text;                             // what was seen and, unless it is ok, what to do
  FailureCause cause = FailureCause::kRuntime;  // if this has failed
  std::string flow, cluster;  // of a mirror's file: "east->west" and "west"; of its flags: "" and "target"; else ""
  std::vector<std::string> topics, groups;  // all that a line of the plan is about; `text` names only a few
  std::map<std::string, int64_t> figures;   // those in `text`, by their names in JSON
  std::optional<MoveStep> step;             // it is printed in place of the rest, and counts as ok
};

inline Finding FindingOfStep(const MoveStep& step) { return {.step = step}; }

using ReportFinding = std::function<void(const Finding&)>;

}  // namespace slipstream
