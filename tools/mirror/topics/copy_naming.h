// Decides under which names a mirror or a link copies its topics, as they appear. A copy has one source topic.
#pragma once

#include <absl/status/status.h>

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "fetcher/follow_notice.h"
#include "session/client/cluster_metadata.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// What it has decided about a topic holds for the whole run. Used on one thread.
//
// `selected`: as SelectTopics returns them. `noted`: the target's topics that earlier runs have copied from this
// source.
class CopyNaming {
 public:
  // Both outlive this.
  CopyNaming(const MirrorConfig& config, const std::function<void(const FollowNotice&)>& notice)
      : config_(config), notice_(notice) {}

  // Returns kInvalidArgument if the rules give a topic an illegal name, or two topics a name that has no owner yet.
  absl::Status CheckRules(const MirroredTopics& selected, const TopicOwners& noted) const;
  // Returns the names of the topics that Decide has not seen yet, and decides nothing.
  AssignedNames AssignNewTopics(const MirroredTopics& selected, const TopicOwners& noted) const;
  // Returns the topics that may be copied. Reports the others once, and also idle rules and names that have changed.
  MirroredTopics Decide(const MirroredTopics& selected, const TopicOwners& noted);
  // Why selected topics are not copied, by the source's names; as of the last Decide.
  const std::map<std::string, absl::Status>& refused() const { return refused_; }

 private:
  // Takes the name for this flow, unless the mirror's own records or another flow's go there.
  absl::Status Claim(const std::string& topic, const std::string& copy);
  void ReportOtherCopies(const MirroredTopics& topics, const TopicOwners& noted) const;

  const MirrorConfig& config_;
  const std::function<void(const FollowNotice&)>& notice_;
  std::map<std::string, absl::Status> decided_, refused_;  // by the source's names
  TopicOwners owners_;                                     // in this run
};

// Lets copies keep the names that they got from a release that ignored source.cluster.alias.
// Changes `config` to the names without the alias if the target has a copy with such a name, and then returns a warning
// for the user. Only the first call decides.
std::optional<std::string> KeepNamesOfCopies(const ClusterMetadata& source, const ClusterMetadata& target,
                                             MirrorConfig& config);

}  // namespace slipstream
