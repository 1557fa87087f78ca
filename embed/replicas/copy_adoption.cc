// Replicas::AdoptCopy: gives the log dirs of a copy to a broker of another cluster.
#include <absl/strings/str_cat.h>

#include <exception>
#include <memory>
#include <utility>

#include "embed/replicas/conversions.h"
#include "log/base/status.h"
#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "slipstream/replicas.h"

namespace slipstream {
namespace {

struct CopiedLogDir {
  std::filesystem::path path;
  std::unique_ptr<DirectoryLock> lock;
  MetaProperties identity;
};

// Checks all log dirs before it changes the first. Open takes care of those without meta.properties.
absl::Status AdoptLogDirs(FileIo& io, const Replicas::Options& options, const std::string& source) {
  if (options.broker_id < 0) return absl::InvalidArgumentError("broker_id is below 0");
  if (options.cluster_id.empty()) return absl::InvalidArgumentError("cluster_id is empty");
  if (source.empty()) return absl::InvalidArgumentError("source_cluster_id is empty");
  std::vector<CopiedLogDir> copies;
  for (const std::filesystem::path& path : options.log_dirs) {
    if (path.empty()) return absl::InvalidArgumentError("log_dirs: a path is empty");
    if (!io.Exists(path)) continue;
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<DirectoryLock> lock, DirectoryLock::Acquire(io, path));
    SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> found, ReadMetaProperties(io, path));
    if (!found) continue;
    const bool is_adopted = found->cluster_id == options.cluster_id && found->node_id == options.broker_id;
    if (!is_adopted && found->cluster_id != source)
      return absl::FailedPreconditionError(absl::StrCat("log dir ", path.native(), " belongs to node ", found->node_id,
                                                        " of cluster ", found->cluster_id,
                                                        ", and is not a copy of cluster ", source));
    const Uuid directory_id = found->directory_id.IsZero() ? Uuid::Random() : found->directory_id;
    copies.push_back({path, std::move(lock), {options.cluster_id, options.broker_id, directory_id}});
  }
  if (copies.empty())
    return absl::NotFoundError(absl::StrCat("none of log_dirs holds a copy of cluster ", source, "; check the paths"));
  for (const CopiedLogDir& copy : copies) SLIP_RETURN_IF_ERROR(WriteMetaProperties(io, copy.path, copy.identity));
  return absl::OkStatus();
}

}  // namespace

Replicas::Status Replicas::AdoptCopy(const Options& options, const std::string& source_cluster_id) {
  try {
    return ToStatus(AdoptLogDirs(SystemFileIo(), options, source_cluster_id));
  } catch (const std::exception& thrown) {
    return MakeStatus(Code::kFailed, KafkaError::kUnknownServerError, thrown.what());
  }
}

}  // namespace slipstream
