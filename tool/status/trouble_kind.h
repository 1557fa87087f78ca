// What the status tells the user about each kind of trouble.
#pragma once

#include <absl/strings/string_view.h>

#include "log/trouble.h"

namespace slipstream {

struct TroubleText {
  absl::string_view cause, remedy;  // one sentence each
};

TroubleText DescribeTrouble(TroubleKind kind);

}  // namespace slipstream
