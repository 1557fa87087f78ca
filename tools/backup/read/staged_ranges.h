// For a reader that takes one partition after the other, as `verify` does. An object has a small range of each of many
// partitions, so that reader would send a request for each range. This downloads them in the order of their objects, as
// a restore does, and keeps them in a temporary file. The file has no name, takes at most half of the free space, and
// is encrypted with a key that only this process has.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <array>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tools/backup/restore_plan.h"

namespace slipstream {

// What it has not staged, for whatever reason, it reads from the store. Any thread may call ReadRange, but not during
// Prepare. It stores and deletes nothing.
class StagedRanges final : public ObjectStore {
 public:
  // `store` and `plan` outlive this.
  StagedRanges(ObjectStore& store, const RestorePlan& plan, uint64_t bytes_max = std::numeric_limits<uint64_t>::max())
      : store_(store), plan_(plan), bytes_max_(bytes_max) {}
  ~StagedRanges() override;
  StagedRanges(const StagedRanges&) = delete;
  StagedRanges& operator=(const StagedRanges&) = delete;

  // Names the partitions of the plan that will be read, in this order.
  void Expect(std::vector<TopicPartition> partitions);
  // Call it before a partition is read. Stages it, unless it is staged, with as many of the next ones as fit. Blocks.
  void Prepare(const TopicPartition& partition);

  absl::Status ReadRange(const std::string& name, uint64_t position, std::span<char> into) override;

  absl::Status Create(const std::string& name, std::span<const absl::string_view>, ObjectKind) override {
    return absl::UnimplementedError(name);
  }
  absl::Status Delete(const std::string& name) override { return absl::UnimplementedError(name); }
  absl::StatusOr<bool> Probe() override { return absl::UnimplementedError(location()); }
  absl::StatusOr<std::string> Read(const std::string& name) override { return store_.Read(name); }
  std::vector<std::pair<std::string, std::string>> ReadAbove(const std::string& name) override {
    return store_.ReadAbove(name);
  }
  absl::StatusOr<std::vector<StoredObject>> List(const std::string& folder, const std::string& after) override {
    return store_.List(folder, after);
  }
  std::chrono::system_clock::time_point Now() const override { return store_.Now(); }
  const std::string& location() const override { return store_.location(); }
  uint64_t request_count() const override { return store_.request_count(); }

 private:
  struct Extent {
    uint64_t position = 0, size = 0;  // in its object
    uint64_t in_file = 0;
  };

  // Empties the file, and returns how many bytes it may take.
  uint64_t BeginFile();
  void Stage(std::vector<RangeList::Cursor> ranges);

  ObjectStore& store_;
  const RestorePlan& plan_;
  const uint64_t bytes_max_;
  std::vector<TopicPartition> expected_;
  size_t present_ = 0, prepared_ = 0;  // in expected_: the partition that is read, and the first that is not prepared
  int file_ = -1;
  std::array<unsigned char, 32> key_{};
  absl::flat_hash_map<std::string, std::vector<Extent>> extents_;  // by object; rising
};

}  // namespace slipstream
