// Checks that a login gets its credential.
#pragma once

#include "mirror/plan/finding.h"
#include "session/login/login.h"

namespace slipstream {

// Gets a login's token, keys or ticket, before any broker is asked. Blocks.
Finding CheckLogin(Login& login);

}  // namespace slipstream
