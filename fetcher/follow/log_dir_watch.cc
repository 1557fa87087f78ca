#include "fetcher/follow/log_dir_watch.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {

LogDirWatch::LogDirWatch(LogManager& logs, NoticeReporter& reporter) : logs_(logs), reporter_(reporter) {
  for (const LogManager::OfflineDirectory& directory : logs_.offline_directories()) Add(directory);
}

absl::Status LogDirWatch::Check() {
  for (const LogManager::OfflineDirectory& directory : logs_.offline_directories()) {
    if (std::ranges::find(offline_, directory.path) != offline_.end()) continue;
    const std::string line = Add(directory);
    // The cause of the last one ends the run, and is reported as its result.
    if (logs_.any_online())
      reporter_.Report({.kind = NoticeKind::kLogDir,
                        .severity = NoticeSeverity::kError,
                        .text = absl::StrCat(line, "; copying of its partitions resumes only after a restart"),
                        .trouble = TroubleKind::kLogOffline});
  }
  return logs_.any_online() ? absl::OkStatus() : offline_cause_;
}

absl::Status LogDirWatch::OnCheckpointsWritten(const absl::Status& written) {
  if (absl::IsResourceExhausted(written)) {
    if (checkpoint_trouble_ != written.message())
      reporter_.Report({.kind = NoticeKind::kLogDir,
                        .severity = NoticeSeverity::kError,
                        .text = absl::StrCat("checkpoints: ", written.message(), "; will be retried"),
                        .trouble = TroubleOf(written)});
    checkpoint_trouble_ = std::string(written.message());
    return absl::OkStatus();
  }
  if (!written.ok()) return Annotate(written, "checkpoints");
  // A failed append gives its room back. So this may be the last line of a run that a full disk ends.
  if (const std::string trouble = std::exchange(checkpoint_trouble_, ""); !trouble.empty())
    reporter_.Report(
        {.kind = NoticeKind::kLogDir, .text = "checkpoints are written again; they had failed: " + trouble});
  return absl::OkStatus();
}

std::string LogDirWatch::Add(const LogManager::OfflineDirectory& directory) {
  offline_.push_back(directory.path);
  std::string line = absl::StrCat(directory.path.native(), " is offline: ", directory.cause.message());
  offline_cause_.Update(absl::UnavailableError(line));
  return line;
}

}  // namespace slipstream
