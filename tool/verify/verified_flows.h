// `verify --config` with the file of a mirror: each flow is a pair of sides.
#pragma once

#include <absl/status/statusor.h>

#include <list>
#include <vector>

#include "jobs/verify/gate/gate_facts.h"
#include "settings/mirror/mirror_properties.h"
#include "tool/verify/verify.h"

namespace slipstream {

// Must stay in its place, since `options` points to `flow`.
struct VerifiedFlow {
  MirrorFlow flow;
  VerifyOptions options;
  VerifiedSide a, b;
  SidePatterns filter;

  VerifyRequest Request() const;
};

bool NamesMirrorFile(const VerifyFlags& flags);
// --topic and --exclude narrow the file's topics, and --group replaces its groups. Several flows need --complete.
// REQUIRES: NamesMirrorFile.
absl::StatusOr<std::list<VerifiedFlow>> ReadVerifiedFlows(const VerifyFlags& flags);

// Returns true if a flow has nothing to copy while another one has, as the way back from a standby. A name that no
// flow's source has may be a typo, so that flow is not idle.
bool IsIdleAmongFlows(const AuditFacts& flow, const std::vector<GateFacts>& all);

}  // namespace slipstream
