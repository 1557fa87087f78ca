#include "tool/mirror/kept_names.h"

#include <absl/strings/str_cat.h>

#include "log/status.h"
#include "session/cluster_client.h"
#include "tool/exit_code.h"
#include "tool/output/print.h"
#include "tool/run_main.h"

namespace slipstream {
namespace {

absl::StatusOr<ClusterMetadata> FetchMetadataOnce(const MirroredCluster& cluster, absl::string_view side) {
  asio::io_context io{1};
  ClusterClient client(io, cluster.bootstrap, cluster.client);
  const absl::Status found = RunMain(io, client.Bootstrap());
  client.Close();
  if (!found.ok()) return Annotate(found, side);
  return client.metadata();
}

// Returns a topic of the target that the flow would write under these names only; "": there is none.
absl::StatusOr<std::string> FindCopyNamed(const CopyNames& names, const MirrorConfig& config) {
  const bool renames_copies = names.topic_prefix != config.topic_prefix;
  if (!renames_copies && !config.mirror_maker.checkpoints) return "";
  SLIP_ASSIGN_OR_RETURN(const ClusterMetadata target, FetchMetadataOnce(config.target, "target"));
  if (!renames_copies) return target.topics.contains(names.checkpoint_topic) ? names.checkpoint_topic : "";
  SLIP_ASSIGN_OR_RETURN(const ClusterMetadata source, FetchMetadataOnce(config.source, "source"));
  for (const auto& [topic, metadata] : source.topics) {
    std::string copy = names.topic_prefix + topic;
    // With the prefixes "a" and "", "aorders" may be the copy of "aorders".
    const bool is_new_name =
        copy.starts_with(config.topic_prefix) && source.topics.contains(copy.substr(config.topic_prefix.size()));
    const bool is_selected =
        config.topics.Matches(topic).value_or(false) && !config.exclude.Matches(topic).value_or(false);
    if (is_selected && !is_new_name && target.topics.contains(copy)) return copy;
  }
  return "";
}

}  // namespace

absl::Status KeepNamesOfCopies(MirrorFlows& flows) {
  for (MirrorFlow& flow : flows.flows) {
    if (!flow.names_without_alias) continue;
    const CopyNames& names = *flow.names_without_alias;
    const absl::StatusOr<std::string> copy = FindCopyNamed(names, flow.config);
    if (!copy.ok()) return CannotStart(Annotate(copy.status(), flow.name));
    if (copy->empty()) continue;
    flow.config.topic_prefix = names.topic_prefix;
    flow.config.mirror_maker.checkpoint_topic = names.checkpoint_topic;
    PrintTrouble(absl::StrCat(flow.name,
                              ": copies keep their names without source.cluster.alias, because the target has ", *copy,
                              ". Remove that setting, or rename the source in 'clusters' to copy under the alias"));
  }
  return absl::OkStatus();
}

}  // namespace slipstream
