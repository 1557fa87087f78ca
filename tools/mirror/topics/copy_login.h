// Tells whose copy a topic of the target is. Teams may each mirror '.*' between the same clusters, with users that see
// only their own topics. So a copy whose topic the source forbids is a failure only for the login that has made it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "session/security/security_config.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream {

// Returns what a note says about this login: "anonymous", or a checksum of the user name. A login without a name has
// one of its mechanism, and of the path of its certificate or token.
std::string LoginMark(const SecurityConfig& security);

enum class CopiedBy : uint8_t {
  kThisLogin,
  kOtherLogin,
  kUnknown,  // an earlier release has written the note
};
// Says which login of the source has last copied into `copy`. `notes`: of the target. `security`: ours at the source.
CopiedBy WhoHasCopied(const NotesByTopic& notes, const std::string& copy, const ClusterMetadata& source,
                      const SecurityConfig& security);

// Returns the warning about forbidden topics whose copies are not known to be from this login.
std::string DescribeOthersCopies(const std::vector<std::string>& topics);

}  // namespace slipstream
