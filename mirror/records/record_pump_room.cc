// The part of RecordPump that keeps its records within the memory limit, and those of each broker within its budget.
#include <memory>
#include <vector>

#include "mirror/records/record_pump.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kBusyRoomPause{100}, kStuckRoomPause{1'000};

}  // namespace

void RecordPump::SetMemoryLimit(int64_t bytes) {
  // The rest is for the buffers that the Consumer keeps for its next responses, also while all records are copies.
  room_.SetMemoryLimit(bytes - bytes / 4);
  consumer_.Shrink(room_.buffer_bytes());
  in_memory_->released.NotifyAll();
}

asio::awaitable<void> RecordPump::Run() {
  auto looked_at = std::chrono::steady_clock::now();
  while (!closed_) {
    co_await pause_.For(room_.is_busy() ? kBusyRoomPause : kStuckRoomPause);
    if (closed_) break;
    const auto now = std::chrono::steady_clock::now();
    room_.Tick(now);
    in_memory_->released.NotifyAll();
    if (now - looked_at < kStuckRoomPause) continue;
    looked_at = now;
    FreeRoomOfStuck(now);
  }
  co_await consumer_.WaitForEnd();
  co_await workers_.WaitForAll();
}

void RecordPump::FreeRoomOfStuck(TargetRoom::TimePoint now) {
  const bool drops = room_.IsFull(in_memory_->count) || room_.is_full_of_unplaced();
  if (!drops && !room_.has_broker_over_budget()) return;
  for (auto& [name, flow] : flows_) {
    if (!flow.partition.IsStuck()) continue;
    if (drops)
      owner_.LookForPosition(flow.partition, {.why = BatchSender::LastFailure(*flow.partition.sender)});
    else
      PlaceInRoom(flow, now);
  }
}

// A stuck partition counts for no broker, so that the other partitions of its broker go on.
void RecordPump::PlaceInRoom(Flow& flow, TargetRoom::TimePoint now) {
  MirroredPartition& partition = flow.partition;
  if (partition.state() != MirrorState::kRunning) {
    room_.OnWithdrawn(flow);
    partition.awaits_room = false;
  }
  room_.Place(flow, partition.IsStuck() ? BrokerId{-1} : BatchSender::Leader(*partition.sender), now);
}

asio::awaitable<void> RecordPump::WaitForRoom(size_t /*bytes*/) {
  while (!closed_ && room_.IsFull(in_memory_->count)) co_await in_memory_->released.Wait();
}

std::shared_ptr<void> RecordPump::HoldRecords(const Flow& flow, const PartitionData& data, const ResponseMemory& memory,
                                              std::optional<PartitionData>& copy) {
  const ByteSpan records = data.records.bytes;
  if (records.size() > memory.record_bytes / 2 || !room_.WantsCopy(flow, in_memory_->count))
    return {HeldResponse::HoldWhole(in_memory_, memory.frame, memory.record_bytes), memory.frame.get()};
  const auto own = std::make_shared<std::vector<std::byte>>(records.begin(), records.end());
  copy = data;
  copy->records.bytes = *own;
  return {HeldResponse::HoldAlone(in_memory_, own, own->size()), own.get()};
}

void RecordPump::Pause(TargetRoom::Share& share) {
  MirroredPartition& partition = static_cast<Flow&>(share).partition;
  partition.awaits_room = true;
  partition.cursor.WithdrawSoon();
}

void RecordPump::Resume(TargetRoom::Share& share) {
  Flow& flow = static_cast<Flow&>(share);
  MirroredPartition& partition = flow.partition;
  owner_.OnChanging(partition);
  partition.awaits_room = false;
  if (partition.records > 0) partition.cursor.wanted_bytes = room_.WantedBytes(flow);
  if (!is_drained_ && flow.MayBeFetched() && partition.sender != nullptr && !partition.IsStuck())
    consumer_.Assign(partition.cursor);
}

}  // namespace slipstream
