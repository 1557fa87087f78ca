// Locks a log directory for one user at a time, with an exclusive POSIX record lock on its `.lock` file. A Kafka broker
// respects it too (LOG-57). It stays if other code of the process opens and closes that file.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <memory>
#include <string>

#include "log/io/file_io.h"

namespace slipstream {

class DirectoryLock {
 public:
  // kFailedPrecondition: another process, or another DirectoryLock of this process, holds the lock. Any thread.
  static absl::StatusOr<std::unique_ptr<DirectoryLock>> Acquire(FileIo& io, const std::filesystem::path& directory);
  ~DirectoryLock();  // removes the file, then releases the lock
  // Returns true if somebody holds the lock; false also if the file cannot be read. Changes nothing.
  static bool IsHeld(FileIo& io, const std::filesystem::path& directory);

  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;

 private:
  DirectoryLock(FileIo& io, std::filesystem::path path, std::string key);

  FileIo& io_;
  std::filesystem::path path_;
  std::string key_;  // the canonical path on the real file system: identifies the directory within this process
  std::unique_ptr<File> file_;
};

}  // namespace slipstream
