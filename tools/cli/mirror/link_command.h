// `slipstream mirror --mode link`: joins the target cluster as a broker and leads exact copies of the source's topics.
#pragma once

#include <absl/status/status.h>

#include "tools/cli/mirror/mirror_settings.h"

namespace slipstream {

// Runs until SIGINT or SIGTERM, or until RunPromote has ended the link.
absl::Status RunLink(const MirrorFlags& flags, const RunOptions& run, MirrorConfig options);
// Lets the running link hand its topics, or some of them, over to the target's own brokers.
absl::Status RunPromote(const PromoteFlags& flags);

}  // namespace slipstream
