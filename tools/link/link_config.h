// What to link, from where to where.
#pragma once

#include "tools/mirror/mirror_config.h"

namespace slipstream {

struct LinkConfig : MirrorConfig {
  // Takes over topics that the target has already, if the source's log continues theirs.
  bool failback = false;
};

}  // namespace slipstream
