// Parses --generate and --cut of `slipstream lead`.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include "broker/record_generator.h"

namespace slipstream {

// Parse "TOPIC:PARTITIONS:BYTES" and "TOPIC:BYTES"; bytes may have units (ParseBytes of settings/units.h).
// kInvalidArgument names the text and what is wrong with it.
absl::StatusOr<GenerateSpec> ParseGenerateSpec(absl::string_view text);
absl::StatusOr<CutSpec> ParseCutSpec(absl::string_view text);

}  // namespace slipstream
