// What `mirror` prints: a line per second, events as they happen, and the totals.
#pragma once

#include <absl/strings/string_view.h>

#include "fetcher/follow_notice.h"
#include "mirror/mirror.h"
#include "tool/follow/follow_progress.h"
#include "tool/output/copy_figures.h"

namespace slipstream {

class MirrorProgress {
 public:
  explicit MirrorProgress(bool json);

  void Print(const MirrorTotals& now);
  void Notice(const FollowNotice& notice) { notices_.Notice(notice); }
  void Finish(const MirrorTotals& end, absl::string_view outcome);

 private:
  const bool json_;
  FollowProgress notices_;
  CopyRates rates_;
};

}  // namespace slipstream
