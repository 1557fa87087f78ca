#include "log/dir/directory_survey.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "log/journal/journal_format.h"

namespace slipstream {
namespace {

// Returns true for directories that are not ours: the cache of tiered storage, KRaft's own log (LOG-35), the one that
// ext4 creates in a mount point, and the caller's own.
bool IsForeign(const LogDirectoryConfig& config, absl::string_view name) {
  return name == "remote-log-index-cache" || name == "lost+found" || absl::StartsWith(name, "__cluster_metadata-") ||
         name == config.own_directory;
}

// Returns the part of a marked name before its last dot.
absl::string_view Unmarked(absl::string_view name) { return name.substr(0, name.rfind('.')); }

}  // namespace

absl::StatusOr<LogSubdirectory> ParseLogSubdirectory(const LogDirectoryConfig& config, absl::string_view name) {
  using Kind = LogSubdirectory::Kind;
  if (IsForeign(config, name) || name == kJournalFolder || absl::EndsWith(name, kStraySuffix))
    return LogSubdirectory{Kind::kIgnored};
  if (absl::EndsWith(name, kDeleteSuffix)) return LogSubdirectory{Kind::kDeleted};  // an interrupted removal (LOG-59)

  const bool future = absl::EndsWith(name, kFutureSuffix);
  const absl::StatusOr<TopicPartition> partition = ParsePartitionDirectoryName(future ? Unmarked(name) : name);
  if (!partition.ok())
    return absl::FailedPreconditionError(absl::StrCat(config.log_dir.string(), ": ", partition.status().message(),
                                                      "; a log directory may contain only partition directories"));
  return LogSubdirectory{future ? Kind::kFuture : Kind::kPartition, *partition};
}

absl::Status CheckIdentityOfLogDir(const LogDirectoryConfig& config, const MetaProperties& found, bool is_empty) {
  const auto refuse = [&](const auto&... what) {
    return absl::FailedPreconditionError(
        absl::StrCat(config.log_dir.string(), ": meta.properties belongs to ", what...));
  };
  const auto remedy = [is_empty](const char* with_partitions) {
    return is_empty ? "; the log dir has no partitions, so it could be used without that file" : with_partitions;
  };

  // Checked even without partitions: a broker's disk has none between its formatting and its first use.
  if (!found.cluster_id.empty() && !config.cluster_id.empty() && found.cluster_id != config.cluster_id)
    return refuse("cluster ", found.cluster_id, ", this is cluster ", config.cluster_id,
                  remedy("; correct the address of the cluster, or choose another log dir"));
  if (found.node_id >= 0 && config.node_id && found.node_id != *config.node_id)
    return refuse("node ", found.node_id, ", this is node ", *config.node_id,
                  remedy("; correct the id, or choose this broker's own log dir"));
  return absl::OkStatus();
}

absl::Status CheckClusterOfLogs(const std::filesystem::path& log_dir, const std::string& owner,
                                const std::string& cluster_id) {
  if (cluster_id.empty() || cluster_id == owner) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(log_dir.string(), " holds partitions of cluster ", owner,
                                                    ", this is cluster ", cluster_id,
                                                    "; correct the address of the cluster, or choose another log dir"));
}

absl::StatusOr<DirectorySurvey> SurveyLogDirectory(FileIo& io, const LogDirectoryConfig& config) {
  DirectorySurvey survey;
  if (!io.Exists(config.log_dir)) return survey;

  // In this order: another process writes meta.properties before it creates a partition.
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(config.log_dir, /*directories=*/true));
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> properties, ReadMetaProperties(io, config.log_dir));
  survey.is_empty = names.empty();
  if (!properties) {
    const auto unknown =
        std::ranges::find_if_not(names, [&config](const std::string& name) { return IsForeign(config, name); });
    if (unknown == names.end()) return survey;
    return absl::FailedPreconditionError(
        absl::StrCat(config.log_dir.string(), " holds ", *unknown,
                     ", but no meta.properties, which says whose log directory it is; nothing in it was changed"));
  }

  SLIP_RETURN_IF_ERROR(CheckIdentityOfLogDir(config, *properties, survey.is_empty));
  survey.cluster_id = properties->cluster_id;
  for (const std::string& name : names) {
    SLIP_ASSIGN_OR_RETURN(const LogSubdirectory found, ParseLogSubdirectory(config, name));
    if (found.kind == LogSubdirectory::Kind::kPartition) survey.partitions.push_back(found.partition);
  }
  return survey;
}

}  // namespace slipstream
