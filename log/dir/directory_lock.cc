#include "log/dir/directory_lock.h"

#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <mutex>
#include <set>
#include <system_error>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

// The directories that this process has locked: a simulated disk has no record locks. Never destroyed, as a handler of
// atexit may release one.
std::mutex& HeldMutex() {
  static std::mutex& mutex = *new std::mutex;
  return mutex;
}
std::set<std::pair<const FileIo*, std::string>>& Held() {
  static auto& held = *new std::set<std::pair<const FileIo*, std::string>>;
  return held;
}

std::string KeyOf(const std::filesystem::path& directory) {
  std::error_code error;
  const std::filesystem::path canonical = std::filesystem::weakly_canonical(directory, error);
  return (error ? directory.lexically_normal() : canonical).string();
}

// `bytes` 0: to the end of the file.
struct flock LockRange(short type, off_t start, off_t bytes) {
  struct flock range {};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = start;
  range.l_len = bytes;
  return range;
}

// Takes two locks, and each keeps out a program that locks the whole file, as Kafka does. That of the first byte
// belongs to the open file, so it stays when the process closes another descriptor of the file. That of the rest is
// lost then, but it tells others the holder's process id.
absl::Status LockRecord(const File& file) {
  if (file.descriptor() < 0) return absl::OkStatus();  // a simulated disk has no other processes
  struct flock first = LockRange(F_WRLCK, 0, 1), rest = LockRange(F_WRLCK, 1, 0);
  const bool goes_on = ::fcntl(file.descriptor(), F_OFD_SETLK, &first) == 0 || errno == EINVAL;  // or it has none
  if (goes_on && ::fcntl(file.descriptor(), F_SETLK, &rest) == 0) return absl::OkStatus();
  if (errno != EACCES && errno != EAGAIN) return ErrnoToStatus(errno, "lock", file.path());
  // The holder is unknown if it has just ended, or runs in another container or on another machine.
  const bool known = ::fcntl(file.descriptor(), F_GETLK, &rest) == 0 && rest.l_type != F_UNLCK && rest.l_pid > 0;
  return absl::FailedPreconditionError(absl::StrCat("log dir ", file.path().parent_path().string(), " is in use by ",
                                                    known ? absl::StrCat("process ", rest.l_pid) : "another process",
                                                    ": stop it, or choose another log dir"));
}

// Returns false if the previous owner has removed the file after we opened it and before we locked it: the next process
// would create a new file and lock that one.
absl::StatusOr<bool> IsStillThere(const File& file) {
  if (file.descriptor() < 0) return true;
  struct stat locked {
  }, named{};
  if (::fstat(file.descriptor(), &locked) != 0) return ErrnoToStatus(errno, "stat", file.path());
  if (::stat(file.path().c_str(), &named) != 0) {
    if (errno == ENOENT) return false;
    return ErrnoToStatus(errno, "stat", file.path());
  }
  return locked.st_dev == named.st_dev && locked.st_ino == named.st_ino;
}

}  // namespace

DirectoryLock::DirectoryLock(FileIo& io, std::filesystem::path path, std::string key)
    : io_(io), path_(std::move(path)), key_(std::move(key)) {}

absl::StatusOr<std::unique_ptr<DirectoryLock>> DirectoryLock::Acquire(FileIo& io,
                                                                      const std::filesystem::path& directory) {
  const std::filesystem::path path = directory / ".lock";
  std::string key = KeyOf(directory);
  {
    const std::lock_guard guard(HeldMutex());
    if (!Held().emplace(&io, key).second)
      return absl::FailedPreconditionError(
          absl::StrCat("log dir ", directory.string(), " is already in use by this process"));
  }
  std::unique_ptr<DirectoryLock> lock(new DirectoryLock(io, path, std::move(key)));
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file, io.Open(path, OpenMode::kCreate));
    SLIP_RETURN_IF_ERROR(LockRecord(*file));
    SLIP_ASSIGN_OR_RETURN(const bool there, IsStillThere(*file));
    if (!there) continue;
    lock->file_ = std::move(file);
    return lock;
  }
}

bool DirectoryLock::IsHeld(FileIo& io, const std::filesystem::path& directory) {
  {
    const std::lock_guard guard(HeldMutex());
    const std::string key = KeyOf(directory);
    for (const auto& [holder, held] : Held())
      if (held == key) return true;  // without opening the file: closing it would release one of the locks
  }
  const absl::StatusOr<std::unique_ptr<File>> file = io.Open(directory / ".lock", OpenMode::kRead);
  if (!file.ok() || (*file)->descriptor() < 0) return false;
  struct flock whole_file = LockRange(F_WRLCK, 0, 0);
  return ::fcntl((*file)->descriptor(), F_GETLK, &whole_file) == 0 && whole_file.l_type != F_UNLCK;
}

DirectoryLock::~DirectoryLock() {
  if (file_ != nullptr) {
    (void)io_.Remove(path_);                        // a stale empty file does no harm
    struct flock first = LockRange(F_UNLCK, 0, 1);  // a child of fork may still have the open file
    if (file_->descriptor() >= 0) (void)::fcntl(file_->descriptor(), F_OFD_SETLK, &first);
    file_.reset();
  }
  const std::lock_guard guard(HeldMutex());
  Held().erase({&io_, key_});
}

}  // namespace slipstream
