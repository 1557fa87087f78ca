// Says what a mirror will do with the topics and groups, and where it needs help. Pure.
//
// Topics with the same finding share a line.
#pragma once

#include <vector>

#include "session/wire/messages/list_groups.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/plan/finding.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {

// Reports what the target's trial has shown: partitions, settings and the size of records. Uses the target's names.
void PlanCopies(const std::vector<MovedTopic>& topics, const MirrorConfig& config, const ReportFinding& report);
// Reports offsets that will differ, and topics that are purged. Uses the source's names.
void PlanOffsets(const std::vector<MovedTopic>& topics, const MirrorConfig& config, const ReportFinding& report);
// Reports which groups of the source are copied.
void PlanGroups(std::vector<ListedGroup> groups, const MirrorConfig& config, const ReportFinding& report);

}  // namespace slipstream
