// What `follow` prints: one live line on a terminal, otherwise a line per interval; human or JSON.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <string>

#include "fetcher/topic_follower.h"
#include "tool/output/copy_figures.h"

namespace slipstream {

class FollowProgress {
 public:
  // `partitions_max`: how many partitions a JSON line lists.
  FollowProgress(bool json, int32_t partitions_max);

  void Print(TopicFollower& follower);  // prints the current state
  // Prints an event as a line of its own. Trouble goes to stderr, and so does its end.
  void Notice(const FollowNotice& notice);
  void Finish(const FollowSnapshot& end, absl::string_view outcome);  // prints the totals

 private:
  std::string ClearedLine();  // returns what removes the live line, if there is one

  const bool json_;
  const int32_t partitions_max_;
  const bool live_;  // stdout is a terminal, and not JSON
  CopyRates rates_;
  bool line_open_ = false;
};

}  // namespace slipstream
