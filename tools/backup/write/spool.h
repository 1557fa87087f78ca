// Collects what is fetched into parcels, and limits the memory of those that the store does not have yet. The spool is
// in memory: what a killed backup loses of it, the next one fetches again.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "tools/backup/write/uploader.h"

namespace slipstream {

// Used on one thread.
class Spool {
 public:
  // `uploader` outlives this. `last_branch`: the highest one in the catalog.
  Spool(Uploader& uploader, int64_t bytes_max, BranchId last_branch)
      : uploader_(uploader), bytes_max_(static_cast<size_t>(bytes_max)), last_branch_(last_branch) {}

  size_t memory_bytes() const { return uploader_.memory_bytes() + open_.memory_bytes(); }
  BranchId last_branch() const { return last_branch_; }
  BranchId NewBranch() { return ++last_branch_; }

  // See Parcel::Add. The partition outlives the next Seal, or Remove is called.
  void Add(SourcePartition& partition, Offset from, ByteSpan batches, const std::shared_ptr<void>& frame,
           size_t frame_bytes) {
    open_.Add(partition, from, batches, frame, frame_bytes);
    changed_.insert(&partition);
  }
  // Call this before a tail changes in another way than by batches. The next ones then go into another parcel.
  void BeforeJump(SourcePartition& partition) {
    if (open_.Has(partition)) Seal();
    NoteChange(partition);
  }
  void NoteChange(SourcePartition& partition) { changed_.insert(&partition); }
  void Remove(SourcePartition& partition) {
    BeforeJump(partition);
    changed_.erase(&partition);
    open_.tails[partition.name] = std::nullopt;
  }
  void AddEvent(Timestamp time, std::string text) { open_.events.push_back({.time = time, .text = std::move(text)}); }

  // Sends the open parcel to the store. REQUIRES: it and the earlier ones hold all records of `restore_point`.
  void Seal(std::optional<RestorePoint> restore_point = std::nullopt) {
    for (const SourcePartition* partition : changed_) open_.tails[partition->name] = partition->tail;
    changed_.clear();
    open_.restore_point = std::move(restore_point);
    open_.last_branch = last_branch_;
    uploader_.Send(std::exchange(open_, {}));
  }

  // Waits until the catalog names all that was added, or the uploader has failed.
  asio::awaitable<void> StoreAll() {
    if (open_.memory_bytes() > 0) Seal();
    return uploader_.NameAll();
  }

  // Seals a full parcel, and waits until a response of this size fits in. The caller then calls EndResponse.
  asio::awaitable<void> BeginResponse(size_t bytes);
  void EndResponse(size_t bytes) { awaited_ -= bytes; }

 private:
  Uploader& uploader_;
  const size_t bytes_max_;
  BranchId last_branch_;
  Parcel open_;
  absl::flat_hash_set<SourcePartition*> changed_;  // their tails, since the last parcel
  size_t awaited_ = 0;                             // bytes of responses that are on their way
};

}  // namespace slipstream
