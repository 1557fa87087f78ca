#include "tools/backup/write/take_over.h"

#include <absl/strings/str_cat.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "session/host_name.h"
#include "tools/backup/write/uploader.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookForEntry{500}, kHeartbeatDelayMax{5'000};

// Returns true if the writer was a process of this machine that has ended.
bool IsKnownToBeDead(const BackupWriter& writer) {
  if (writer.host != OwnHostName().value_or("") || writer.pid <= 0) return false;
  return writer.pid == ::getpid() || (::kill(static_cast<pid_t>(writer.pid), 0) != 0 && errno == ESRCH);
}

// Returns how long it takes until the next entry of the last writer is overdue.
std::chrono::milliseconds TimeUntilOverdue(const Catalog& catalog) {
  const EntryHeader& last = catalog.head().header;
  const std::chrono::milliseconds age(std::max<int64_t>(TimeOf(catalog.store()).value - last.time.value, 0));
  return HeartbeatOf(last.writer) + kHeartbeatDelayMax - age;
}

}  // namespace

std::optional<std::string> FindRecentWriter(const Catalog& catalog) {
  const EntryHeader& last = catalog.head().header;
  if (last.number == 0 || last.ends_run || IsKnownToBeDead(last.writer)) return std::nullopt;
  if (TimeUntilOverdue(catalog).count() <= 0) return std::nullopt;
  return absl::StrCat("process ", last.writer.pid, " on ", last.writer.host);
}

absl::StatusOr<Catalog> TakeOverBackup(ObjectStore& store, const BackupConfig& config, const std::string& cluster_id,
                                       const std::atomic<bool>& stop,
                                       const std::function<void(const std::string&)>& on_wait) {
  SLIP_ASSIGN_OR_RETURN(Catalog catalog, Catalog::OpenOrCreate(store, cluster_id));
  SLIP_ASSIGN_OR_RETURN(const bool keeps_conditions, store.Probe());
  if (!keeps_conditions && !config.is_only_writer)
    return absl::FailedPreconditionError(
        absl::StrCat(store.location(),
                     " refuses or ignores If-None-Match, so a second backup there could overwrite this one. If you can "
                     "rule that out, add --only-writer"));
  const std::optional<std::string> other = FindRecentWriter(catalog);
  if (!other) return catalog;

  const EntryHeader& last = catalog.head().header;
  const std::chrono::milliseconds wait = TimeUntilOverdue(catalog);
  const auto until = std::chrono::steady_clock::now() + wait;
  for (bool is_first = true; std::chrono::steady_clock::now() < until; is_first = false) {
    std::this_thread::sleep_for(kLookForEntry);
    if (stop) return absl::CancelledError("interrupted");
    SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> newer, ListNumbers(store, kLogFolder, last.number));
    if (!newer.empty())
      return absl::AbortedError(absl::StrCat("another backup writes to ", store.location(), ": ", *other,
                                             ". Stop that backup first, or choose another --to"));
    if (is_first && wait > 2 * kHeartbeatDelayMax)
      on_wait(absl::StrCat("waiting up to ", std::chrono::ceil<std::chrono::seconds>(wait).count(),
                           " s to see whether ", *other, " still writes to ", store.location()));
  }
  return catalog;
}

BackupWriter DescribeThisWriter(const CatalogHead& head, const BackupConfig& config) {
  const int64_t first_entry = head.header.number + 1;
  return {.first_entry = first_entry,
          .id = WriterId(first_entry, static_cast<uint32_t>(Uuid::Random().low)),
          .host = OwnHostName().value_or(""),
          .pid = ::getpid(),
          .interval_ms = config.interval.count(),
          .keep_ms = config.keep.count()};
}

}  // namespace slipstream
