#include "broker/partition/background_flush.h"

#include <functional>

namespace slipstream {
namespace {

class UseUntilLeaving final : public PartitionWatcher {
 public:
  explicit UseUntilLeaving(HostedPartition& partition) : partition_(partition), use_(UsePartition(partition.users)) {
    partition.watchers.Add(*this);
  }

  void OnChange(const PartitionChange&) override {
    if (use_ != nullptr && partition_.leaving && partition_.log.AbandonFlush()) use_.reset();
  }

 private:
  HostedPartition& partition_;
  MovableUse use_;
};

asio::awaitable<absl::Status> UntilLeaving(HostedPartition& partition, IoQueue& queue,
                                           asio::awaitable<absl::Status> (PartitionLog::*flush)(IoQueue&)) {
  if (partition.leaving || partition.log.is_flushing()) co_return absl::OkStatus();
  UseUntilLeaving use(partition);
  const absl::Status flushed = co_await std::invoke(flush, partition.log, queue);
  if (absl::IsAborted(flushed)) co_return absl::OkStatus();
  co_return flushed;
}

}  // namespace

asio::awaitable<absl::Status> FlushInBackground(HostedPartition& partition, IoQueue& queue) {
  return UntilLeaving(partition, queue, &PartitionLog::Flush);
}

asio::awaitable<absl::Status> FlushSealedInBackground(HostedPartition& partition, IoQueue& queue) {
  return UntilLeaving(partition, queue, &PartitionLog::FlushSealed);
}

}  // namespace slipstream
