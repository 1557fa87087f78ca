// A RecordPump on a thread of its own, as the main thread sees it: section 9 of the README.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "log/base/io_thread.h"
#include "log/base/thread_load.h"
#include "tools/mirror/records/record_pump.h"

namespace slipstream {

// Made, called and destroyed on the main thread, which also gets all calls of the owner. The functions are those of
// RecordPump. Each of them, except Drain and Run, parks the thread until the caller's handler has returned.
class PumpThread final : private RecordPump::Owner {
 public:
  class Owner : public RecordPump::Owner {
   public:
    // Returns the highest leader epoch for which MaySendEpoch is sure to return true; -1: it accepts any as the first.
    virtual LeaderEpoch NotedEpoch(const MirroredPartition& partition) const = 0;
  };

  // All but `thread` outlive this.
  PumpThread(asio::io_context& main, std::unique_ptr<IoThread> thread, const MirrorConfig& config,
             const RecordPump::Clusters& clusters, const MirrorNotices& notice, Owner& owner);
  ~PumpThread() override;

  void Seek(MirroredPartition& partition, const MirrorPosition& position);
  void Attach(MirroredPartition& partition, const ProducerStamp& producer);
  void StopFetching(const MirroredPartition& partition);
  void Detach(MirroredPartition& partition);
  void Forget(const MirroredPartition& partition);
  void OnEpochStored(const MirroredPartition& partition);
  void UseLeaders();
  asio::awaitable<void> Drain();
  asio::awaitable<void> Drain(std::vector<TopicPartition> partitions);
  asio::awaitable<void> Run();

  // Returns the pump, for calls that name no partition. The caller must not keep it.
  RecordPump& Park();
  // Gives the main thread's partitions all that has happened. That holds until the caller's handler returns.
  void Sync();

  // Asks the thread for its load. last_share() has the result soon afterwards.
  void MeasureLoad();
  double last_share() const { return share_.load(std::memory_order_relaxed); }

 private:
  struct Happened {
    std::vector<OffsetRun> runs;
    LeaderEpoch first_epoch;  // that was sent without asking
    bool has_hole = false;
  };
  // What the pump has in place of a partition of the main thread.
  struct Twin : MirroredPartition {
    explicit Twin(MirroredPartition& of) : MirroredPartition(of.source, of.target), original(of) {}

    MirroredPartition& original;
    uint64_t attachment = 0;  // a new number at each Attach; 0: the main thread has detached it
    LeaderEpoch noted_epoch;
    Happened happened;
    bool is_changed = false;  // since it was published
    // Guarded by mutex_.
    MirroredProgress published_progress;
    PumpView published_view;
    Happened published;
    bool is_published = false;  // and not taken yet
  };
  enum class Parking : uint8_t { kRunning, kParked };

  // These run on the pump's thread, or while it is parked.
  void LookForPosition(MirroredPartition& partition, LostPosition lost) override;
  void StopPartition(MirroredPartition& partition, MirrorState state, absl::Status why) override;
  bool MaySendEpoch(MirroredPartition& partition, LeaderEpoch epoch) override;
  void OnHole(MirroredPartition& partition) override;
  void OnMetadataNeeded() override;
  void OnCopied(MirroredPartition& partition, const OffsetRun& run) override;
  void OnChanging(MirroredPartition& partition) override;
  void DetachTwin(Twin& twin);
  void Publish();
  void Tell(std::function<void()> event);
  // The event is dropped if the main thread detaches the partition first.
  void Tell(const Twin& twin, std::function<void(MirroredPartition& original)> event);
  void WakeMain();  // REQUIRES: mutex_ is held
  asio::awaitable<void> DrainTwins(std::vector<TopicPartition> partitions);

  void TakeProgress();
  void TakeEvents();
  void Resume();

  const std::unique_ptr<IoThread> thread_;
  asio::io_context& main_;
  const RecordPump::Clusters clusters_;
  Owner& owner_;
  const std::shared_ptr<PumpThread*> self_ = std::make_shared<PumpThread*>(this);  // handlers of `main_` watch it
  uint64_t attachments_ = 0;
  bool is_parked_ = false, wants_leaders_ = false;

  // The pump's thread uses these; the main thread only while that is parked. Only the main thread changes the map.
  ClusterMetadata source_, target_;  // with the topics of the twins
  const MirrorNotices notice_;
  std::map<TopicPartition, Twin> twins_;
  std::vector<Twin*> changed_;
  asio::steady_timer publish_timer_;
  std::optional<ThreadLoad> load_;
  RecordPump pump_;

  std::atomic<double> share_ = 0;
  std::mutex mutex_;
  std::condition_variable parking_changed_;
  Parking parking_ = Parking::kRunning;
  std::vector<Twin*> published_;
  std::vector<std::function<void()>> events_;
  bool is_main_woken_ = false;
};

}  // namespace slipstream
