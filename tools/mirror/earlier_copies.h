// Keeps the topics that earlier runs have copied in view, so that one which the source now hides is not overlooked.
#pragma once

#include <set>
#include <string>

#include "tools/mirror/mirror_clusters.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream {

// Used on one thread.
class EarlierCopies {
 public:
  // All outlive this.
  EarlierCopies(const MirrorConfig& config, Subscription& source, const TopicOrigins& origins,
                const MirrorNotices& notice)
      : config_(config), source_(source), origins_(origins), notice_(notice) {}

  // Lets the source watch these topics. Only warns of a forbidden one that may be another user's.
  asio::awaitable<void> Remember(const TopicOwners& noted);
  // Warns of the copied topics that would fail a run, because the source forbids them.
  asio::awaitable<void> ReportForbidden();

 private:
  const MirrorConfig& config_;
  Subscription& source_;
  const TopicOrigins& origins_;
  const MirrorNotices& notice_;
  std::set<std::string> asked_;  // unlisted topics that may be another user's; each is asked for once
};

}  // namespace slipstream
