// FileIo on the machine's own file system.
#include <absl/strings/str_cat.h>
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <system_error>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/io/direct_alignment.h"
#include "log/io/errno_meaning.h"
#include "log/io/file_io.h"
#include "log/io/file_owner.h"
#include "log/io/open_files.h"
#include "log/io/page_cache.h"
#include "log/io/reserved_blocks.h"

namespace slipstream {
namespace {

constexpr mode_t kFileMode = 0640;
constexpr mode_t kDirectoryMode = 0750;
constexpr size_t kReadBytes = 64 << 10;

class SystemFile final : public File {
 public:
  SystemFile(int descriptor, std::filesystem::path path) : descriptor_(descriptor), path_(std::move(path)) {}
  ~SystemFile() override {
    ::close(descriptor_);
    if (direct_ >= 0) ::close(direct_);
  }
  SystemFile(const SystemFile&) = delete;
  SystemFile& operator=(const SystemFile&) = delete;

  absl::StatusOr<size_t> ReadAt(std::span<std::byte> into, FilePosition at) override {
    return ReadFrom(descriptor_, into, at, /*unit=*/1);
  }

  std::optional<size_t> ReadCachedAt(std::span<std::byte> into, FilePosition at) override {
    return ReadFromPageCache(descriptor_, into, at, lacks_nowait_);
  }

  absl::Status WriteAt(ByteSpan bytes, FilePosition at) override {
    while (!bytes.empty()) {
      const ssize_t put = ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(at.value));
      if (put < 0 && errno == EINTR) continue;
      if (put <= 0) return ErrnoToStatus(put < 0 ? errno : EIO, "write", path_);
      bytes = bytes.subspan(static_cast<size_t>(put));
      at = at + static_cast<uint64_t>(put);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> Size() override {
    struct stat info {};
    if (::fstat(descriptor_, &info) != 0) return ErrnoToStatus(errno, "stat", path_);
    return static_cast<uint64_t>(info.st_size);
  }

  absl::Status Truncate(uint64_t size) override {
    if (::ftruncate(descriptor_, static_cast<off_t>(size)) != 0) return ErrnoToStatus(errno, "truncate", path_);
    return absl::OkStatus();
  }

  absl::Status Allocate(uint64_t size) override {
    int failed = EINTR;
    while (failed == EINTR) failed = ::fallocate(descriptor_, 0, 0, static_cast<off_t>(size)) == 0 ? 0 : errno;
    if (failed == 0) return absl::OkStatus();
    if (failed != EOPNOTSUPP) return ErrnoToStatus(failed, "allocate", path_);
    SLIP_ASSIGN_OR_RETURN(const uint64_t present, Size());
    return size > present ? Truncate(size) : absl::OkStatus();
  }

  std::optional<DirectAlignment> PrepareDirect() override {
    if (!direct_asked_) {
      direct_asked_ = true;
      alignment_ = AskDirectAlignment(descriptor_);
      if (alignment_) direct_ = ::open(path_.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC | O_NOFOLLOW);
      if (direct_ < 0) alignment_.reset();
    }
    return alignment_;
  }

  absl::StatusOr<size_t> ReadDirectAt(std::span<std::byte> into, FilePosition at) override {
    return ReadFrom(direct_, into, at, alignment_->file);
  }

  absl::Status WriteDirectAt(DirectParts parts, FilePosition at) override { return WriteDirect(parts, at, 0); }
  absl::Status WriteDurablyAt(ByteSpan bytes, FilePosition at) override { return WriteDirect({bytes}, at, RWF_DSYNC); }

  absl::Status Sync() override {
    while (::fsync(descriptor_) != 0)
      if (errno != EINTR) return SyncErrnoToStatus(errno, path_);
    return absl::OkStatus();
  }

  absl::Status SyncFileSystem() override {
    if (::syncfs(descriptor_) != 0) return SyncErrnoToStatus(errno, path_);
    return absl::OkStatus();
  }

  absl::StatusOr<Timestamp> ModifiedAt() override {
    struct stat info {};
    if (::fstat(descriptor_, &info) != 0) return ErrnoToStatus(errno, "stat", path_);
    return Timestamp{info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1000000};
  }

  absl::Status SetModifiedAt(Timestamp time) override {
    const timespec modified{.tv_sec = time.value / 1000, .tv_nsec = time.value % 1000 * 1000000};
    const timespec times[2] = {{.tv_sec = 0, .tv_nsec = UTIME_OMIT}, modified};
    if (::futimens(descriptor_, times) != 0) return ErrnoToStatus(errno, "futimens", path_);
    return absl::OkStatus();
  }

  bool IsCached(FilePosition at, uint64_t bytes) override { return IsInPageCache(descriptor_, at, bytes); }
  absl::Status Cache(FilePosition at, uint64_t bytes) override {
    const int failed = ReadIntoPageCache(descriptor_, at, bytes);
    return failed == 0 ? absl::OkStatus() : ErrnoToStatus(failed, "read", path_);
  }

  absl::Status WriteBack(FilePosition at, uint64_t bytes) override {
    constexpr unsigned kWriteAndWait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    const auto write = [&](unsigned flags) {
      return ::sync_file_range(descriptor_, static_cast<off_t>(at.value), static_cast<off_t>(bytes), flags) == 0;
    };
    MergeSmallExtents(descriptor_, at.value, bytes);
    if (write(kWriteAndWait)) return absl::OkStatus();

    // A write error can have any number. Without flags the call does nothing, so it fails only if it is refused.
    const int error = errno;
    if (!write(0)) return absl::UnimplementedError("the system refuses sync_file_range");
    return Restate(ErrnoToStatus(error, "write-back for fsync", path_), absl::StatusCode::kUnavailable);
  }

  absl::Status FreeReservedBlocks() override { return FreeBlocksAfterEnd(descriptor_, path_); }

  int descriptor() const override { return descriptor_; }
  int direct_descriptor() const override { return direct_; }
  const std::filesystem::path& path() const override { return path_; }

 private:
  absl::Status WriteDirect(DirectParts parts, FilePosition at, int flags) {
    for (;;) {
      // All parts with one call: the disk takes a third less time than for one after the other.
      std::array<iovec, std::tuple_size_v<DirectParts>> pieces{};
      int count = 0;
      for (const ByteSpan part : parts)
        if (!part.empty()) pieces[count++] = {const_cast<std::byte*>(part.data()), part.size()};
      if (count == 0) return absl::OkStatus();

      const auto write = [&](int descriptor) {
        const auto position = static_cast<off_t>(at.value);
        return flags == 0 ? ::pwritev(descriptor, pieces.data(), count, position)
                          : ::pwritev2(descriptor, pieces.data(), count, position, flags);
      };
      ssize_t put = write(direct_);
      // Some file systems allow opening a file with O_DIRECT, but refuse the write.
      if (put < 0 && (errno == EINVAL || errno == EOPNOTSUPP)) put = write(descriptor_);
      if (put < 0 && errno == EINTR) continue;
      if (put <= 0) return ErrnoToStatus(put < 0 ? errno : EIO, "write", path_);

      at = at + static_cast<uint64_t>(put);
      size_t done = static_cast<size_t>(put);
      for (ByteSpan& part : parts) {
        const size_t of_part = std::min(done, part.size());
        part = part.subspan(of_part);
        done -= of_part;
      }
    }
  }

  // A read that does not end at a multiple of `unit` has reached the end of the file.
  absl::StatusOr<size_t> ReadFrom(int descriptor, std::span<std::byte> into, FilePosition at, uint32_t unit) {
    size_t done = 0;
    while (done < into.size()) {
      const ssize_t got =
          ::pread(descriptor, into.data() + done, into.size() - done, static_cast<off_t>(at.value + done));
      if (got == 0) break;
      if (got < 0 && errno == EINTR) continue;
      // Some file systems allow opening a file with O_DIRECT, but not reading it.
      if (got < 0 && errno == EINVAL && descriptor == direct_) return ReadAt(into, at);
      if (got < 0) return ErrnoToStatus(errno, "read", path_);
      done += static_cast<size_t>(got);
      if (done % unit != 0) break;
    }
    return done;
  }

  int descriptor_;
  std::filesystem::path path_;
  std::atomic<bool> lacks_nowait_ = false;  // see ReadFromPageCache
  bool direct_asked_ = false;
  int direct_ = -1;
  std::optional<DirectAlignment> alignment_;
};

int OpenFlags(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead: return O_RDONLY;
    case OpenMode::kReadWrite: return O_RDWR;
    case OpenMode::kCreate: return O_RDWR | O_CREAT;
    case OpenMode::kCreateNew: return O_RDWR | O_CREAT | O_EXCL;
    case OpenMode::kDirectory: return O_RDONLY | O_DIRECTORY;
  }
  return O_RDONLY;
}

absl::Status FromErrorCode(const std::error_code& error, absl::string_view call, const std::filesystem::path& path) {
  return error ? ErrnoToStatus(error.value(), call, path) : absl::OkStatus();
}

// Returns true if nothing is at the path, for example because it was removed meanwhile. Any other error of a look at it
// says nothing about whether it is there.
bool IsGone(int error_number) { return error_number == ENOENT || error_number == ENOTDIR; }

class SystemIo final : public FileIo {
 public:
  absl::StatusOr<std::unique_ptr<File>> Open(const std::filesystem::path& path, OpenMode mode) override {
    if (struct stat found; mode != OpenMode::kDirectory && ::lstat(path.c_str(), &found) == 0 &&
                           (S_ISFIFO(found.st_mode) || S_ISCHR(found.st_mode) || S_ISBLK(found.st_mode)))
      return absl::InvalidArgumentError(absl::StrCat("open ", path.string(), ": is not a plain file"));
    const int link = mode == OpenMode::kDirectory ? 0 : O_NOFOLLOW;  // a log dir may be a symbolic link
    const int flags = OpenFlags(mode) | O_CLOEXEC | link;
    const int descriptor =
        (flags & O_CREAT) != 0 ? CreateFileForOwner(path, flags, kFileMode) : ::open(path.c_str(), flags);
    if (descriptor < 0) return ErrnoToStatus(errno, "open", path);
    return std::make_unique<SystemFile>(descriptor, path);
  }

  bool Exists(const std::filesystem::path& path) override {
    struct stat found {};
    return ::stat(path.c_str(), &found) == 0 || !IsGone(errno);
  }

  absl::StatusOr<std::vector<std::string>> List(const std::filesystem::path& directory, bool directories) override {
    std::error_code error;
    std::filesystem::directory_iterator entries(directory, error);
    std::vector<std::string> names;
    while (!error && entries != std::filesystem::directory_iterator()) {
      // Asks the disk, unless the directory itself tells the type: NFS and old XFS do not.
      std::error_code unknown;
      const bool wanted = directories ? entries->is_directory(unknown) : entries->is_regular_file(unknown);
      if (unknown && !IsGone(unknown.value())) return ErrnoToStatus(unknown.value(), "look at", entries->path());
      if (wanted) names.push_back(entries->path().filename().string());
      entries.increment(error);
    }
    if (error) return ErrnoToStatus(error.value(), "list", directory);
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::Status CreateDirectories(const std::filesystem::path& path) override {
    const int error = CreateDirectoriesForOwner(path, kDirectoryMode);
    return error == 0 ? absl::OkStatus() : ErrnoToStatus(error, "create directory", path);
  }

  absl::Status Rename(const std::filesystem::path& from, const std::filesystem::path& to) override {
    std::error_code error;
    std::filesystem::rename(from, to, error);
    return FromErrorCode(error, "rename", from);
  }

  absl::Status Remove(const std::filesystem::path& path) override {
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) return ErrnoToStatus(errno, "remove", path);
    return absl::OkStatus();
  }

  absl::Status RemoveTree(const std::filesystem::path& path) override {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    return FromErrorCode(error, "remove", path);
  }

  absl::StatusOr<uint64_t> FreeBytes(const std::filesystem::path& directory) override {
    struct statvfs info {};
    if (::statvfs(directory.c_str(), &info) != 0) return ErrnoToStatus(errno, "statvfs", directory);
    return uint64_t{info.f_bavail} * info.f_frsize;
  }

  absl::StatusOr<std::unique_ptr<File>> CreateNameless(const std::filesystem::path& directory,
                                                       uint64_t reserved_bytes) override {
    const int descriptor = CreateNamelessFileForOwner(directory, kFileMode);
    if (descriptor < 0) return ErrnoToStatus(errno, "create a file in", directory);
    auto file = std::make_unique<SystemFile>(descriptor, directory);

    if (!MayReserveBlocks(descriptor)) return absl::UnimplementedError("blocks are reserved only on ext4 and XFS");
    if (NearsOpenFilesLimit(descriptor)) return ErrnoToStatus(EMFILE, "create a file in", directory);
    if (::fallocate(descriptor, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(reserved_bytes)) != 0)
      return ErrnoToStatus(errno, "reserve room in", directory);
    return file;
  }

  // AT_EMPTY_PATH would need a capability before Linux 6.10.
  absl::Status Link(File& nameless, const std::filesystem::path& path) override {
    const std::string from = absl::StrCat("/proc/self/fd/", nameless.descriptor());
    if (::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) == 0) return absl::OkStatus();
    return ErrnoToStatus(errno, "link", path);
  }
};

}  // namespace

absl::Status File::WriteDurablyAt(ByteSpan bytes, FilePosition at) {
  SLIP_RETURN_IF_ERROR(WriteDirectAt({bytes}, at));
  return Sync();
}

absl::StatusOr<uint64_t> FileIo::FreeBytes(const std::filesystem::path&) { return absl::UnimplementedError("statvfs"); }

absl::StatusOr<std::unique_ptr<File>> FileIo::CreateNameless(const std::filesystem::path&, uint64_t) {
  return absl::UnimplementedError("files without a name");
}

absl::Status FileIo::Link(File&, const std::filesystem::path&) { return absl::UnimplementedError("link"); }

absl::Status ErrnoToStatus(int error_number, absl::string_view call, const std::filesystem::path& path) {
  std::string message = absl::StrCat(call, " ", path.string(), ": ", std::generic_category().message(error_number));
  if (error_number == EMFILE) absl::StrAppend(&message, "; ", DescribeOpenFilesLimit());
  if (error_number == EACCES) absl::StrAppend(&message, DescribeOtherOwner(path));
  if (error_number == ENOSPC || error_number == EDQUOT)
    return WithTrouble(absl::ResourceExhaustedError(message), TroubleKind::kDiskFull);
  switch (MeaningOf(error_number)) {
    case ErrnoMeaning::kMissing: return absl::NotFoundError(message);
    case ErrnoMeaning::kExists: return absl::AlreadyExistsError(message);
    case ErrnoMeaning::kDenied: return absl::PermissionDeniedError(message);
    case ErrnoMeaning::kNotDone:
    case ErrnoMeaning::kShortage: return absl::ResourceExhaustedError(message);
    case ErrnoMeaning::kBadName: return absl::InvalidArgumentError(message);  // not the disk's fault
    case ErrnoMeaning::kDiskFailure: break;
  }
  return absl::UnavailableError(message);
}

absl::Status SyncErrnoToStatus(int error_number, const std::filesystem::path& path) {
  return Restate(ErrnoToStatus(error_number, "fsync", path), absl::StatusCode::kUnavailable);
}

absl::Status FileIo::SyncDirectory(const std::filesystem::path& path) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, Open(path, OpenMode::kDirectory));
  return directory->Sync();
}

absl::StatusOr<std::string> ReadWholeFile(FileIo& io, const std::filesystem::path& path, uint64_t bytes_max) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, io.Open(path, OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size > bytes_max)
    return absl::ResourceExhaustedError(
        absl::StrCat("read ", path.string(), ": ", size, " bytes, but the limit is ", bytes_max));
  std::string content(size, '\0');
  SLIP_ASSIGN_OR_RETURN(const size_t got, file->ReadAt(std::as_writable_bytes(std::span(content)), FilePosition{0}));
  content.resize(got);
  return content;
}

absl::StatusOr<std::string> ReadUserFile(const std::filesystem::path& path, uint64_t bytes_max) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return ErrnoToStatus(errno, "open", path);
  std::string content;
  size_t size = 0;
  ssize_t got = 1;
  while (got != 0 && size <= bytes_max) {
    content.resize(size + kReadBytes);
    got = ::read(descriptor, content.data() + size, kReadBytes);
    if (got < 0 && errno != EINTR) break;
    size += static_cast<size_t>(std::max<ssize_t>(got, 0));
  }
  const int error = errno;
  ::close(descriptor);
  if (got < 0) return ErrnoToStatus(error, "read", path);
  if (size > bytes_max)
    return absl::ResourceExhaustedError(
        absl::StrCat("read ", path.string(), ": it has more than ", bytes_max, " bytes"));
  content.resize(size);
  return content;
}

std::filesystem::path TemporaryOf(std::filesystem::path path) {
  path += ".tmp";
  return path;
}

absl::StatusOr<std::unique_ptr<File>> WriteTemporary(FileIo& io, const std::filesystem::path& path,
                                                     absl::string_view content) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file, io.Open(TemporaryOf(path), OpenMode::kCreate));
  SLIP_RETURN_IF_ERROR(file->Truncate(0));
  SLIP_RETURN_IF_ERROR(file->WriteAt(std::as_bytes(std::span(content.data(), content.size())), FilePosition{0}));
  return file;
}

absl::Status ReplaceFile(FileIo& io, const std::filesystem::path& path, absl::string_view content) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io.Open(path.parent_path(), OpenMode::kDirectory));
  {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, WriteTemporary(io, path, content));
    SLIP_RETURN_IF_ERROR(file->Sync());
  }
  SLIP_RETURN_IF_ERROR(io.Rename(TemporaryOf(path), path));
  return directory->Sync();
}

FileIo& SystemFileIo() {
  static FileIo& io = *new SystemIo;  // never destroyed: threads may use it while the process ends
  return io;
}

}  // namespace slipstream
