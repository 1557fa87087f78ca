#include "log/dir/directory_io.h"

#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/io/disk_call.h"

namespace slipstream {
namespace {

absl::Status RefuseWhenOffline(const DirectoryHealth& health) {
  return health.offline() ? Annotate(health.cause(), "log dir is offline") : absl::OkStatus();
}

absl::Status AfterRead(DirectoryHealth& health, const absl::Status& read) {
  if (absl::IsUnavailable(read)) health.TakeOffline(read);
  return read;
}

absl::Status AfterChange(DirectoryHealth& health, const absl::Status& changed) {
  if (IsDiskFailure(changed)) health.TakeOffline(changed);
  if (!changed.ok() && TroubleOf(changed) == TroubleKind::kDiskFull) health.ReportDiskFull();
  return changed;
}

// A failed fsync may have lost data, and the next one may succeed all the same.
absl::Status AfterSync(DirectoryHealth& health, const absl::Status& synced) {
  if (!synced.ok()) health.TakeOffline(synced);
  return synced;
}

// Does what CallDisk does. The mark leaves out the wait for a disk thread, which another log dir may have caused.
template <typename Call>
auto CallMarked(const DirectoryHealth& health, const Call& call, FileCall kind = FileCall::kOther) {
  return CallDisk([&] {
    const WorkMark::Running running = health.running_calls().Begin(kind);
    return call();
  });
}

// Shares ownership of the health, because a reader may hold the file longer than the log dir exists.
class DirectoryFile final : public File {
 public:
  DirectoryFile(std::unique_ptr<File> file, std::shared_ptr<DirectoryHealth> health)
      : file_(std::move(file)), health_(std::move(health)) {}

  absl::StatusOr<size_t> ReadAt(std::span<std::byte> into, FilePosition at) override {
    if (CurrentDiskWait() != DiskWait::kBlocks)
      if (const std::optional<size_t> cached = file_->ReadCachedAt(into, at)) return *cached;

    absl::StatusOr<size_t> got = CallMarked(*health_, [&] { return file_->ReadAt(into, at); });
    if (!got.ok() && !tolerates_read_errors_) return AfterRead(*health_, got.status());
    return got;
  }
  std::optional<size_t> ReadCachedAt(std::span<std::byte> into, FilePosition at) override {
    return file_->ReadCachedAt(into, at);
  }
  absl::StatusOr<size_t> ReadDirectAt(std::span<std::byte> into, FilePosition at) override {
    absl::StatusOr<size_t> got = CallMarked(*health_, [&] { return file_->ReadDirectAt(into, at); });
    if (!got.ok() && !tolerates_read_errors_) return AfterRead(*health_, got.status());
    return got;
  }
  absl::Status WriteAt(ByteSpan bytes, FilePosition at) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    // A frozen file system holds up even a write into the page cache.
    const auto write = [&] {
      const WorkMark::Running running = MarkCall(running_calls(), FileCall::kWrite);
      return file_->WriteAt(bytes, at);
    };
    return AfterChange(*health_, CurrentDiskWait() == DiskWait::kPauses ? CallDisk(write) : write());
  }
  absl::StatusOr<uint64_t> Size() override { return file_->Size(); }
  absl::Status Truncate(uint64_t size) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return AfterChange(*health_, CallMarked(*health_, [&] { return file_->Truncate(size); }));
  }
  absl::Status Allocate(uint64_t size) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return AfterChange(*health_, CallMarked(*health_, [&] { return file_->Allocate(size); }));
  }
  std::optional<DirectAlignment> PrepareDirect() override { return file_->PrepareDirect(); }
  absl::Status WriteDirectAt(DirectParts parts, FilePosition at) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    const auto write = [&] { return file_->WriteDirectAt(parts, at); };
    return AfterChange(*health_, CallMarked(*health_, write, FileCall::kWrite));
  }
  absl::Status WriteDurablyAt(ByteSpan bytes, FilePosition at) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return CallMarked(*health_, [&] { return AfterSync(*health_, file_->WriteDurablyAt(bytes, at)); });
  }
  absl::Status Sync() override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return CallMarked(*health_, [&] { return AfterSync(*health_, file_->Sync()); });
  }
  absl::Status SyncFileSystem() override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return CallMarked(*health_, [&] { return AfterSync(*health_, file_->SyncFileSystem()); });
  }
  absl::StatusOr<Timestamp> ModifiedAt() override { return file_->ModifiedAt(); }
  absl::Status SetModifiedAt(Timestamp time) override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return AfterChange(*health_, CallMarked(*health_, [&] { return file_->SetModifiedAt(time); }));
  }
  bool IsCached(FilePosition at, uint64_t bytes) override { return file_->IsCached(at, bytes); }
  absl::Status Cache(FilePosition at, uint64_t bytes) override {
    return AfterRead(*health_, CallMarked(*health_, [&] { return file_->Cache(at, bytes); }));
  }
  // Leaves the health alone: LogDirectory probes with this call, and the pacer takes the log dir offline itself.
  absl::Status WriteBack(FilePosition at, uint64_t bytes) override {
    const WorkMark::Running running = MarkCall(running_calls());
    return file_->WriteBack(at, bytes);
  }
  absl::Status FreeReservedBlocks() override {
    SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
    return AfterChange(*health_, CallMarked(*health_, [&] { return file_->FreeReservedBlocks(); }));
  }
  void TolerateReadErrors() override { tolerates_read_errors_ = true; }
  int descriptor() const override { return file_->descriptor(); }
  int direct_descriptor() const override { return file_->direct_descriptor(); }
  const std::filesystem::path& path() const override { return file_->path(); }
  RunningCalls* running_calls() const override { return &health_->running_calls(); }

 private:
  std::unique_ptr<File> file_;
  std::shared_ptr<DirectoryHealth> health_;
  bool tolerates_read_errors_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<File>> DirectoryIo::Open(const std::filesystem::path& path, OpenMode mode) {
  const bool may_create = mode == OpenMode::kCreate || mode == OpenMode::kCreateNew;
  if (may_create) SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  const bool reads = mode == OpenMode::kRead || mode == OpenMode::kDirectory;
  absl::StatusOr<std::unique_ptr<File>> file = CallMarked(*health_, [&] { return io_.Open(path, mode); });
  if (!file.ok()) return reads ? AfterRead(*health_, file.status()) : AfterChange(*health_, file.status());
  return std::make_unique<DirectoryFile>(*std::move(file), health_);
}

bool DirectoryIo::Exists(const std::filesystem::path& path) {
  const auto ask = [&] { return absl::StatusOr<bool>(io_.Exists(path)); };
  return CallMarked(*health_, ask).value_or(true);  // true if the disk does not tell
}

absl::StatusOr<std::vector<std::string>> DirectoryIo::List(const std::filesystem::path& directory, bool directories) {
  absl::StatusOr<std::vector<std::string>> names =
      CallMarked(*health_, [&] { return io_.List(directory, directories); });
  if (!names.ok()) return AfterRead(*health_, names.status());
  return names;
}

absl::Status DirectoryIo::CreateDirectories(const std::filesystem::path& path) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return AfterChange(*health_, CallMarked(*health_, [&] { return io_.CreateDirectories(path); }));
}

absl::Status DirectoryIo::Rename(const std::filesystem::path& from, const std::filesystem::path& to) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return AfterChange(*health_, CallMarked(*health_, [&] { return io_.Rename(from, to); }));
}

absl::Status DirectoryIo::Remove(const std::filesystem::path& path) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return AfterChange(*health_, CallMarked(*health_, [&] { return io_.Remove(path); }));
}

absl::Status DirectoryIo::RemoveTree(const std::filesystem::path& path) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return CallMarked(*health_, [&] { return io_.RemoveTree(path); });
}

absl::StatusOr<uint64_t> DirectoryIo::FreeBytes(const std::filesystem::path& directory) {
  return CallMarked(*health_, [&] { return io_.FreeBytes(directory); });
}

absl::StatusOr<std::unique_ptr<File>> DirectoryIo::CreateNameless(const std::filesystem::path& directory,
                                                                  uint64_t reserved_bytes) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return CallMarked(*health_, [&] { return io_.CreateNameless(directory, reserved_bytes); });
}

absl::Status DirectoryIo::Link(File& nameless, const std::filesystem::path& path) {
  SLIP_RETURN_IF_ERROR(RefuseWhenOffline(*health_));
  return CallMarked(*health_, [&] { return io_.Link(nameless, path); });
}

}  // namespace slipstream
