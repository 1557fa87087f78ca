// What messages advise when the target's records are not those of the source.
#pragma once

#include <absl/strings/str_cat.h>

#include <string>

#include "session/client/cluster_metadata.h"

namespace slipstream {

// Deleting the topic helps, but it would be the wrong one if the clusters were swapped by mistake. So the advice names
// the cluster, by one of its brokers.
inline std::string HowToCopyAgain(const std::string& topic, const ClusterMetadata& target,
                                  absl::string_view further_check = "") {
  const std::string broker = target.brokers.empty() ? "" : ", " + target.brokers.begin()->second.ToString();
  return absl::StrCat("delete ", topic, " at the target", broker,
                      ", to copy it again, but first check that source and target are not swapped", further_check,
                      ": its records there would be lost");
}

// Returns that advice for a link, which does not know of a promote that ran while it was down.
inline std::string HowToLinkAgain(const std::string& topic, const ClusterMetadata& target) {
  return HowToCopyAgain(topic, target, ", and that the topic was not promoted");
}

}  // namespace slipstream
