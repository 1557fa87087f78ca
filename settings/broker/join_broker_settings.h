// The settings of `slipstream join` as Kafka's tools know them.
#pragma once

#include "kraft/member_config.h"
#include "settings/properties.h"

namespace slipstream {

// Fills `file_settings` and `ignored_file_settings`. `table` has read the broker's file into `member`.
void DescribeFileSettings(const PropertyTable& table, KraftMemberConfig& member);

}  // namespace slipstream
