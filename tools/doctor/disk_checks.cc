#include "tools/doctor/disk_checks.h"

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <random>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "log/dir/directory_health.h"
#include "log/dir/directory_lock.h"
#include "log/dir/directory_survey.h"
#include "log/io/direct_alignment.h"
#include "log/io/file_io.h"
#include "log/io/file_owner.h"
#include "log/journal/journal_replay.h"
#include "tools/status/output/amounts.h"

namespace slipstream {
namespace {

constexpr size_t kProbeBytes = 4 << 20;  // written and made durable at a time
constexpr uint64_t kProbeBytesMax = 256 << 20;
constexpr std::chrono::seconds kProbeTime{1};
constexpr double kSlowBytesPerSecond = 20e6;
constexpr double kFullBelow = 0.01;  // share of the disk that is free

// A file that exists as long as it is open.
class UnnamedFile {
 public:
  static absl::StatusOr<UnnamedFile> Create(const std::filesystem::path& directory) {
    int descriptor = ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (descriptor < 0 && (errno == EOPNOTSUPP || errno == EISDIR)) {  // such as NFS
      std::string path = directory / "slipstream-doctor.XXXXXX";
      descriptor = ::mkostemp(path.data(), O_CLOEXEC);
      if (descriptor >= 0) ::unlink(path.c_str());
    }
    if (descriptor < 0) return ErrnoToStatus(errno, "open", directory);
    return UnnamedFile(descriptor);
  }
  UnnamedFile(UnnamedFile&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~UnnamedFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  // Appends the bytes and waits until they are on the disk. Returns 0 or the error number.
  int AppendDurably(const std::vector<char>& bytes) {
    for (size_t written = 0; written < bytes.size();) {
      const ssize_t result = ::write(descriptor_, bytes.data() + written, bytes.size() - written);
      if (result < 0 && errno == EINTR) continue;
      if (result < 0) return errno;
      written += static_cast<size_t>(result);
    }
    return ::fdatasync(descriptor_) == 0 ? 0 : errno;
  }

  // Tries one, since kernels before 6.1 do not say it. Call it last: later writes would be direct too.
  bool AllowsDirectWrites() const {
    alignas(kDirectAlignmentMax) static constexpr char kBlock[kDirectAlignmentMax] = {};
    return AskDirectAlignment(descriptor_) && ::fcntl(descriptor_, F_SETFL, O_DIRECT) == 0 &&
           ::pwrite(descriptor_, kBlock, sizeof(kBlock), 0) > 0;
  }

 private:
  explicit UnnamedFile(int descriptor) : descriptor_(descriptor) {}
  int descriptor_;
};

// Some file systems compress, and store zeros as nothing.
std::vector<char> IncompressibleBytes() {
  std::vector<char> bytes(kProbeBytes);
  std::minstd_rand random;
  std::ranges::generate(bytes, [&] { return static_cast<char>(random() >> 8); });
  return bytes;
}

struct DiskSpace {
  double free = 0, total = 0;  // bytes
  bool no_inodes = false;

  std::string ToString() const {
    return absl::StrCat(HumanBytes(free), " free of ", HumanBytes(total), no_inodes ? ", no inodes" : "");
  }
};

// `space`: less than kProbeBytes.
Finding FullDisk(const std::string& log_dir, const DiskSpace& space) {
  const bool is_full = space.no_inodes || space.free < kFullBelow * space.total;
  return {.check = "disk space",
          .health = Health::kFailed,
          .text = absl::StrCat(log_dir, is_full ? " is full, " : " has less room than one segment, ", space.ToString(),
                               ": make room, or choose another --log-dir")};
}

absl::StatusOr<DiskSpace> SpaceOf(const std::filesystem::path& directory) {
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) != 0) return ErrnoToStatus(errno, "statvfs", directory);
  return DiskSpace{.free = static_cast<double>(disk.f_bavail) * static_cast<double>(disk.f_frsize),
                   .total = static_cast<double>(disk.f_blocks) * static_cast<double>(disk.f_frsize),
                   .no_inodes = disk.f_files > 0 && disk.f_favail == 0};
}

// Returns the log dir, or the directory in which it will be created.
std::filesystem::path NearestExisting(const std::filesystem::path& log_dir) {
  std::error_code error;
  std::filesystem::path path = std::filesystem::absolute(log_dir, error);
  while (!std::filesystem::exists(path, error) && path.has_relative_path()) path = path.parent_path();
  return path;
}

// root may write where the user of a service may not, so its checks say little about that service.
void CheckOwner(const std::filesystem::path& directory, const ReportFinding& report) {
  struct stat owned {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &owned) != 0 || owned.st_uid == 0) return;
  const std::string owner = UserName(owned.st_uid);
  report({.check = "log dir",
          .health = Health::kWarning,
          .text = absl::StrCat(directory.string(), " belongs to user ", owner,
                               ", but this check runs as root: repeat it as the user that copies, with runuser -u ",
                               owner, " -- slipstream doctor ...")});
}

// Also returns the identity that a start would give the log dir.
absl::StatusOr<LogDirContents> ReadLogDirContents(const LogDirectoryConfig& config) {
  SLIP_ASSIGN_OR_RETURN(DirectorySurvey survey, SurveyLogDirectory(SystemFileIo(), config));
  std::optional<MetaProperties> found;
  if (SystemFileIo().Exists(config.log_dir)) {
    SLIP_ASSIGN_OR_RETURN(found, ReadMetaProperties(SystemFileIo(), config.log_dir));
  }

  MetaProperties identity = found.value_or(MetaProperties{"", -1, Uuid{}});
  if (identity.cluster_id.empty()) identity.cluster_id = config.cluster_id;
  if (identity.node_id < 0) identity.node_id = config.node_id.value_or(1);
  if (identity.directory_id.IsZero()) identity.directory_id = Uuid::Random();
  const bool holds_logs = !survey.partitions.empty();
  return LogDirContents{config.log_dir, std::move(identity), std::move(survey.partitions), holds_logs};
}

}  // namespace

void CheckDisk(const std::filesystem::path& log_dir, const LogConfig& config, bool has_ring,
               const ReportFinding& report) {
  const std::filesystem::path directory = NearestExisting(log_dir);
  CheckOwner(directory, report);
  for (std::string& warning : WarnOfOverlayfs({log_dir}))
    report({.check = "file system", .health = Health::kWarning, .text = std::move(warning)});
  const absl::StatusOr<DiskSpace> space = SpaceOf(directory);
  absl::StatusOr<UnnamedFile> file = UnnamedFile::Create(directory);
  if (!space.ok() || (!file.ok() && !absl::IsResourceExhausted(file.status())))
    return report(
        {.check = "log dir",
         .health = Health::kFailed,
         .text = absl::StrCat("cannot write to ", log_dir.string(), ": ",
                              (space.ok() ? file.status() : space.status()).message(),
                              ": choose a --log-dir that this user can write to, or run as the user that owns it"),
         .cause = FailureCause::kCannotStart});
  if (!file.ok() || space->no_inodes) return report(FullDisk(log_dir, *space));

  const std::vector<char> bytes = IncompressibleBytes();
  const auto start = std::chrono::steady_clock::now();
  std::chrono::duration<double> taken{};
  uint64_t written = 0;
  while (written < kProbeBytesMax && taken < kProbeTime) {
    const int error = file->AppendDurably(bytes);
    if ((error == ENOSPC || error == EDQUOT) && written == 0) return report(FullDisk(log_dir, *space));
    if (error == ENOSPC || error == EDQUOT) break;
    if (error != 0)
      return report({.check = "disk speed",
                     .health = Health::kFailed,
                     .text = absl::StrCat("cannot write to ", log_dir.string(), ": ",
                                          std::generic_category().message(error), ": check the disk")});
    written += bytes.size();
    taken = std::chrono::steady_clock::now() - start;
  }
  const bool little = space->free < static_cast<double>(config.segment_bytes);
  report({.check = "disk space",
          .health = little ? Health::kWarning : Health::kOk,
          .text = absl::StrCat(log_dir.string(), " has ", space->ToString(),
                               little ? ", less than one segment (segment.bytes): make room before you copy" : "")});
  const double speed = static_cast<double>(written) / taken.count();
  const bool slow = speed < kSlowBytesPerSecond;
  report({.check = "disk speed",
          .health = slow ? Health::kWarning : Health::kOk,
          .text = absl::StrCat(log_dir.string(), " takes ", HumanBytes(speed), "/s",
                               slow ? ": copying cannot be faster than that; look for a busy or failing disk" : "")});
  report(CheckDiskWrites(log_dir, config.write_mode, file->AllowsDirectWrites(), has_ring));
}

// sync_file_range succeeds there, but does not reach the file below that has the dirty pages.
std::vector<std::string> WarnOfOverlayfs(const std::vector<std::filesystem::path>& log_dirs) {
  std::vector<std::string> warnings;
  for (const std::filesystem::path& log_dir : log_dirs) {
    struct statfs found {};
    if (::statfs(NearestExisting(log_dir).c_str(), &found) != 0 || found.f_type != OVERLAYFS_SUPER_MAGIC) continue;
    warnings.push_back(absl::StrCat(
        log_dir.string(),
        " is on overlayfs, where write-back cannot be paced, so appends may stall: put the log dir on a volume"));
  }
  return warnings;
}

absl::Status CheckMayWriteTo(const std::filesystem::path& directory) {
  const std::filesystem::path existing = NearestExisting(directory);
  std::error_code ignored;
  int error = ENOTDIR;
  if (std::filesystem::is_directory(existing, ignored))
    error = ::faccessat(AT_FDCWD, existing.c_str(), W_OK | X_OK, AT_EACCESS) == 0 ? 0 : errno;
  if (error == 0) return absl::OkStatus();
  return absl::Status(ErrnoToStatus(error, "access", existing).code(),
                      absl::StrCat("cannot write to ", directory.string(), ": ", existing.string(), ": ",
                                   std::generic_category().message(error)));
}

CheckedLogDirs CheckLogDirs(const LogManagerConfig& logs, const std::string& cluster_id, CheckPurpose purpose,
                            const ReportFinding& report) {
  struct Unusable {
    std::filesystem::path log_dir;
    absl::Status why;
    bool is_reported = false;
  };
  const bool is_dry_run = purpose == CheckPurpose::kDryRun;
  CheckedLogDirs checked;
  std::vector<LogDirContents> online;
  std::vector<Unusable> unusable;
  for (const std::filesystem::path& log_dir : logs.log_dirs) {
    if (DirectoryLock::IsHeld(SystemFileIo(), log_dir)) {
      checked.are_in_use = true;
      report({.check = "log dir",
              .health = is_dry_run ? Health::kWarning : Health::kOk,
              .text = absl::StrCat(log_dir.string(),
                                   " is in use by a running process; a second one cannot start meanwhile")});
    }
    if (const absl::Status replayed = CheckJournalIsReplayed(SystemFileIo(), log_dir); !replayed.ok())
      report({.check = "log dir", .health = Health::kWarning, .text = std::string(replayed.message())});

    // Another user than the service's may only read the log dir, and still learns what it holds.
    const absl::Status access = CheckMayWriteTo(log_dir);
    const absl::StatusOr<LogDirContents> contents =
        ReadLogDirContents({.log_dir = log_dir, .cluster_id = cluster_id, .node_id = logs.node_id});
    if (contents.ok()) checked.readable.push_back(*contents);
    if (!access.ok())
      unusable.push_back({log_dir, access, /*is_reported=*/!is_dry_run});  // by CheckDisk
    else if (!contents.ok())
      unusable.push_back({log_dir, contents.status()});
    else
      online.push_back(*contents);
  }

  for (const auto& [log_dir, why, is_reported] : unusable) {
    if (IsDiskFailure(why) && !online.empty())
      report({.check = "log dir",
              .health = Health::kWarning,
              .text = absl::StrCat(log_dir.string(), " would be offline: ", why.message(),
                                   ". A start continues with the other log dirs")});
    else if (!is_reported)
      report(StartWouldFail("log dir", why));
  }
  if (online.empty()) return checked;
  if (const absl::StatusOr<std::string> cluster = FindClusterOfLogDirs(online); !cluster.ok())
    report(StartWouldFail("log dir", cluster.status()));
  return checked;
}

Finding CheckDiskWrites(const std::filesystem::path& log_dir, WriteMode mode, bool has_direct, bool has_ring) {
  if (mode == WriteMode::kDirect && !has_direct)
    return {.check = "disk writes",
            .health = Health::kFailed,
            .text = absl::StrCat("log.write.mode is direct, but the file system of ", log_dir.string(),
                                 " has no direct writes: set it to auto")};

  const char* way = "through the page cache (log.write.mode)";
  if (mode == WriteMode::kDirect) way = "directly";
  if (mode == WriteMode::kAuto)
    way = has_direct ? "directly while catching up" : "through the page cache (its file system has no direct writes)";
  return {.check = "disk writes",
          .text = absl::StrCat(log_dir.string(), " is written ", way, ", with ", has_ring ? "io_uring" : "threads")};
}

}  // namespace slipstream
