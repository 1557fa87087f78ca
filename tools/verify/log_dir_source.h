// The partitions of a node's log dirs. Only reads: it takes no lock and repairs nothing, so another process may use the
// log dirs meanwhile.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "audit/batch_source.h"
#include "log/base/uuid.h"
#include "log/dir/checkpoint_file.h"
#include "log/io/file_io.h"

namespace slipstream {

class LogDirSource final : public BatchSource {
 public:
  // `log_dirs`: one, or several separated by commas, as in Kafka's log.dirs. They must hold at least one partition, and
  // none twice. Errors carry ExitCode::kCannotStart and name the path. `io` outlives this.
  static absl::StatusOr<std::unique_ptr<LogDirSource>> Open(FileIo& io, const std::string& log_dirs);

  const std::string& name() const override { return name_; }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  // Opens a partition. It ends after its last whole valid batch; torn bytes after a crash are ignored.
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override;
  bool live() const override;
  absl::Status StillThere(const TopicPartition& partition) override;

  const std::vector<std::string>& paths() const { return paths_; }
  std::filesystem::path DirectoryOf(const TopicPartition& partition) const {
    return log_dirs_.at(partition) / partition.ToString();
  }

 private:
  LogDirSource(FileIo& io, std::string name) : io_(io), name_(std::move(name)) {}

  absl::Status AddPartitionsOf(const std::filesystem::path& log_dir);

  FileIo& io_;
  const std::string name_;
  std::vector<std::string> paths_;                            // of the log dirs
  std::map<TopicPartition, std::filesystem::path> log_dirs_;  // of each partition
  std::optional<Uuid> opened_topic_id_;                       // of the partition opened last
  std::vector<TopicPartition> partitions_;
  std::vector<std::byte> buffer_;  // of the open stream
};

}  // namespace slipstream
