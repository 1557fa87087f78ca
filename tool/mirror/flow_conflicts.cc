#include "tool/mirror/flow_conflicts.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "mirror/mirror.h"
#include "tool/output/print.h"
#include "tool/run_main.h"

namespace slipstream {
namespace {

bool NamesCanMeet(const MirrorConfig& one, const MirrorConfig& other) {
  return &one != &other && one.mirror_maker.target == other.mirror_maker.target &&
         one.topic_prefix == other.topic_prefix;
}

}  // namespace

absl::Status CheckThatFlowsStayApart(const MirrorFlows& flows) {
  std::map<std::pair<std::string, std::string>, std::string> writers;  // by cluster and topic
  for (const MirrorFlow& flow : flows.flows) {
    if (std::ranges::none_of(flows.flows,
                             [&](const MirrorFlow& other) { return NamesCanMeet(flow.config, other.config); }))
      continue;
    asio::io_context io(1);
    Mirror mirror(io, flow.config, [](const FollowNotice&) {});
    const absl::StatusOr<std::vector<PlannedTopic>> plan = RunMain(io, mirror.Plan());
    if (!plan.ok()) {
      PrintTrouble(absl::StrCat("flow ", flow.name,
                                " is not checked for topics that another flow writes too: ", plan.status().message()));
      continue;
    }
    for (const PlannedTopic& topic : *plan) {
      if (topic.source == "heartbeats") continue;  // MirrorMaker 2 leaves one in every cluster, and nobody needs a copy
      const auto [writer, is_first] = writers.try_emplace({flow.config.mirror_maker.target, topic.target}, flow.name);
      if (!is_first)
        return absl::InvalidArgumentError(absl::StrCat(
            "flows ", writer->second, " and ", flow.name, " would both write topic ", topic.target,
            ", but a copy has one source. Add it to topics.exclude of one flow, or use DefaultReplicationPolicy"));
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream
