// The options of a mirror, and the other settings of one flow in a file of MirrorMaker 2. Without a flow's name in
// front they apply to all flows.
#pragma once

#include <cstdint>
#include <string>

#include "settings/follow_options.h"
#include "settings/properties.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// The values that MirrorConfig has in another form. The patterns are MirrorMaker's defaults since Kafka 4.0,
// except that the groups of Kafka Connect's sinks are copied.
struct WrittenFlow {
  std::string from, to;  // as in `clusters`
  bool enabled = false;
  std::string topics = ".*", topics_exclude = "mm2.*\\.internal, .*\\.replica, __.*";
  std::string groups = ".*", groups_exclude = "console-consumer-.*, __.*";
  int32_t replication_factor = -1;
  std::string policy = "DefaultReplicationPolicy", separator = ".";
  std::string renames = {}, topic_prefix = {}, accept_keys = {};
  bool own_topics_have_separator = true;
  std::string source_alias = from, target_alias = to;
  std::string offset_reset = "earliest";
  std::chrono::milliseconds bootstrap_timeout = ClientConfig().bootstrap_timeout;
  int32_t fetch_bytes_max = 0;  // 0: the mirror chooses
  int32_t refresh_seconds = 5, group_seconds = 1;
  std::string settings_exclude = kSettingsExcluded, topic_configs = {}, defaults_from = {};

  std::string name() const { return from + "->" + to; }
  bool keeps_names() const { return policy.ends_with("IdentityReplicationPolicy"); }
  std::string own_separator() const { return own_topics_have_separator ? separator : "."; }
};

// These parse lists that are separated by commas. An empty text matches or renames nothing.
absl::StatusOr<TopicPatterns> ParseFlowPatterns(const std::string& text);
absl::StatusOr<TopicRenaming> ParseFlowRenames(const std::string& text, const std::string& prefix);

// Returns the URL of a schema registry without a slash at its end. An error does not quote it.
absl::StatusOr<std::string> ParseRegistryUrl(absl::string_view text);
// Checks that a flow has both registries or none. With them it leaves out the registry's own topic.
absl::Status CompleteRegistries(const MirrorConfig& config, WrittenFlow& flow);

// Returns the settings that have a flag, with the defaults of a mirror without a file. REQUIRES: all three outlive the
// table.
PropertyTable MirrorOptions(WrittenFlow& flow, MirrorConfig& config, RunOptions& run);
// Returns all settings of a flow in a file. The first one is `enabled`. REQUIRES: both outlive the table.
PropertyTable FlowProperties(WrittenFlow& flow, MirrorConfig& config);

}  // namespace slipstream
