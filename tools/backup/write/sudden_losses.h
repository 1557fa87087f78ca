// Notices when the source deletes most records of a topic at once, as it does after a wrong retention.ms. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tools/backup/restore_point.h"

namespace slipstream {

struct SuddenLoss {
  std::string topic;
  int64_t before = 0, after = 0;  // its offsets
  Timestamp last_restore_point;   // that has them all
};

// Each broker deletes at its own time, so losses within ten minutes count together. Some topics empty themselves all
// day. So for a day after a loss, another one counts only if it is more than twice as large.
class SuddenLosses {
 public:
  // Takes two restore points that follow each other. Returns the topics that have lost more than half of their offsets.
  std::vector<SuddenLoss> Take(const RestorePoint& before, const RestorePoint& next);

 private:
  struct Sample {
    Timestamp time;
    int64_t offsets = 0;
  };
  std::map<std::string, Sample> peaks_;     // of topics whose start has moved lately
  std::map<std::string, Sample> reported_;  // what they have lost
};

}  // namespace slipstream
