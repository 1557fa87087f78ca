// The RecordPumps of a mirror or a restore: one on the main thread, and more on their own threads if that is not
// enough.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <memory>
#include <vector>

#include "log/base/thread_load.h"
#include "tools/mirror/records/pump_thread.h"

namespace slipstream {

// Used on the main thread. The functions are those of RecordPump. What a partition says about its copy may be a few
// milliseconds old, but its fields fit together.
class RecordPumps {
 public:
  using Owner = PumpThread::Owner;

  // All outlive this.
  RecordPumps(asio::io_context& io, const MirrorConfig& config, const RecordPump::Clusters& clusters,
              const MirrorNotices& notice, Owner& owner);

  void Seek(MirroredPartition& partition, const MirrorPosition& position);
  void Attach(MirroredPartition& partition, const ProducerStamp& producer);
  // The caller then ends the partition's state kRunning. What is fetched already still reaches the target.
  void StopFetching(MirroredPartition& partition);
  void Detach(MirroredPartition& partition);
  void Forget(const MirroredPartition& partition);
  void OnEpochStored(const MirroredPartition& partition);
  void UseLeaders();
  void SetRate(int64_t bytes_per_second) { clusters_.rate->SetRate(bytes_per_second); }
  // Brings all partitions up to date, until the caller's handler returns.
  void Sync();

  asio::awaitable<void> Drain();
  asio::awaitable<void> Drain(std::vector<MirroredPartition*> partitions);
  void Refill();
  bool is_drained() const { return first_.is_drained(); }

  asio::awaitable<void> Run();
  void Close();

 private:
  struct Placed {
    MirroredPartition* partition = nullptr;
    size_t thread = 0, next_thread = 0;  // 0: the main thread. It moves to `next_thread` at the next Seek
    uint64_t bytes_before = 0;           // when its rate began to be measured
  };

  size_t thread_count() const { return threads_.size() + 1; }
  PumpThread* ThreadOf(const MirroredPartition& partition) const;  // nullptr: the main thread has it, or nobody
  // Returns false, and allows no further thread, if the system refuses it.
  bool AddThread();
  size_t ChooseFirstThread();
  asio::awaitable<void> Balance();
  asio::awaitable<void> Relieve(ThreadRelief relief);

  const MirrorConfig& config_;
  const RecordPump::Clusters clusters_;
  const MirrorNotices& notice_;
  Owner& owner_;
  TaskGroup tasks_;
  InterruptibleSleep pause_;
  RecordPump first_;
  std::vector<std::unique_ptr<PumpThread>> threads_;
  absl::flat_hash_map<TopicPartition, Placed> placed_;
  size_t threads_max_;
  size_t placings_ = 0;
};

}  // namespace slipstream
