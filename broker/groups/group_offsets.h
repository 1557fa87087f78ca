// The offsets that consumer groups have committed, in a file of the log dir. A Kafka broker ignores the file.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "log/base/clock.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/io/file_io.h"
#include "log/state/container_codec.h"
#include "log/state/heap_backend.h"
#include "log/state/typed_state.h"

namespace slipstream {

struct GroupOffset {
  Offset offset;
  LeaderEpoch leader_epoch;
  std::string metadata;                  // of the consumer's own choice
  Timestamp expires_at = kNeverExpires;  // as the commit asked for; kNeverExpires: it is kept as long as its group
  bool operator==(const GroupOffset&) const = default;
};
template <>
struct StateCodec<GroupOffset> : FieldsCodec<GroupOffset, &GroupOffset::offset, &GroupOffset::leader_epoch,
                                             &GroupOffset::metadata, &GroupOffset::expires_at> {};

class GroupOffsets {
 public:
  static constexpr char kFile[] = "slipstream-group-offsets";
  using OfGroup = std::map<TopicPartition, GroupOffset>;

  // Reads the file, or takes over one that the first releases wrote. The offsets are those of the cluster that the log
  // dir belongs to. kDataLoss names the place and the remedy. `io` and `clock` outlive the result.
  static absl::StatusOr<std::unique_ptr<GroupOffsets>> Open(FileIo& io, const std::filesystem::path& log_dir,
                                                            Clock& clock = SystemClock());

  // Stores the offsets, all or none. They are in the page cache until Sync. `has_members`: of the group.
  absl::Status Commit(const std::string& group, const OfGroup& offsets, bool has_members = false);
  // Forgets those offsets of the groups for which `is_old` is true, as durably as Commit stores them.
  absl::Status Forget(const std::vector<std::string>& groups, absl::FunctionRef<bool(const TopicPartition&)> is_old);
  // Forgets the offsets of groups that have had neither members nor commits for `retention`. Only these calls tell
  // which groups have members, so make one every minute.
  absl::Status ForgetExpired(std::chrono::milliseconds retention,
                             absl::FunctionRef<bool(const std::string& group)> has_members);
  // Makes all changes so far durable. Callers that wait share an fsync.
  asio::awaitable<absl::Status> Sync(IoQueue& queue) { return backend_->SyncFile(queue); }
  // Returns true if most entries of the file are obsolete. Then call Shrink.
  bool IsMostlyObsolete() const { return backend_->HasLargeFile(); }
  // Replaces the file by a small one, without blocking the thread. Offsets may be committed meanwhile.
  asio::awaitable<absl::Status> Shrink(IoQueue& queue) { return backend_->ShrinkFile(queue); }

  bool Has(const std::string& group) const;  // any offset
  std::optional<GroupOffset> Find(const std::string& group, const TopicPartition& partition) const;
  OfGroup Of(const std::string& group) const;
  std::vector<std::string> groups() const;  // that have offsets

 private:
  struct States {
    // By group: since when it has had no members; kHasMembers: it has some. Every group with offsets has an entry.
    ValueState<std::string, Timestamp> groups;
    MapState<std::string, TopicPartition, GroupOffset> offsets;

    static absl::StatusOr<States> Open(StateBackend& backend);
  };
  static constexpr Timestamp kHasMembers{0};

  GroupOffsets(std::unique_ptr<HeapBackend> backend, States states, std::string cluster)
      : backend_(std::move(backend)), states_(std::move(states)), cluster_(std::move(cluster)) {}
  static absl::Status TakeOver(absl::string_view old, const std::string& cluster, HeapBackend& into);
  absl::Status Check() const;
  // Adds to `batch` what forgets the offsets for which `is_old(partition, committed)` is true. Returns false if none
  // is left.
  template <class IsOld>
  bool Forget(StateBatch& batch, const std::string& group, IsOld is_old) const;

  const std::unique_ptr<HeapBackend> backend_;
  const States states_;
  const std::string cluster_;  // the namespace of all entries: the cluster's id
};

}  // namespace slipstream
