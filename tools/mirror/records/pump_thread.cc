#include "tools/mirror/records/pump_thread.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <utility>

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kPublishAfter{2};  // so that a busy pump wakes the main thread 500 times a second

void CopyBrokers(const ClusterMetadata& from, ClusterMetadata& to) {
  to.cluster_id = from.cluster_id;
  to.brokers = from.brokers;
  to.topics.clear();
}

void CopyTopic(const ClusterMetadata& from, const std::string& topic, ClusterMetadata& to) {
  if (const auto found = from.topics.find(topic); found != from.topics.end()) to.topics.insert(*found);
}

}  // namespace

PumpThread::PumpThread(asio::io_context& main, std::unique_ptr<IoThread> thread, const MirrorConfig& config,
                       const RecordPump::Clusters& clusters, const MirrorNotices& notice, Owner& owner)
    : thread_(std::move(thread)),
      main_(main),
      clusters_(clusters),
      owner_(owner),
      notice_([this, &notice](const FollowNotice& said) { Tell([&notice, said] { notice(said); }); }),
      publish_timer_(thread_->io()),
      pump_(thread_->io(), config, {source_, target_, clusters.fixed_source, clusters.rate, clusters.has_other_writers},
            notice_, *this) {}

PumpThread::~PumpThread() {
  Resume();
  thread_->Join();
}

RecordPump& PumpThread::Park() {
  if (std::exchange(is_parked_, true)) return pump_;
  asio::post(thread_->io(), [this] {
    std::unique_lock lock(mutex_);
    parking_ = Parking::kParked;
    parking_changed_.notify_all();
    parking_changed_.wait(lock, [this] { return parking_ != Parking::kParked; });
  });
  asio::post(main_, [self = std::weak_ptr(self_)] {
    if (const auto alive = self.lock()) (*alive)->Resume();
  });
  std::unique_lock lock(mutex_);
  parking_changed_.wait(lock, [this] { return parking_ == Parking::kParked; });
  return pump_;
}

void PumpThread::Resume() {
  if (!std::exchange(is_parked_, false)) return;
  const std::scoped_lock lock(mutex_);
  parking_ = Parking::kRunning;
  parking_changed_.notify_all();
}

void PumpThread::Sync() {
  Park();
  Publish();
  TakeProgress();
}

void PumpThread::Seek(MirroredPartition& partition, const MirrorPosition& position) {
  Park();
  Twin& twin = twins_.try_emplace(partition.source, partition).first->second;
  twin.source_topic_id = partition.source_topic_id;
  twin.progress() = partition.progress();
  pump_.Seek(twin, position);
  partition.progress() = twin.progress();
  partition.offsets.Begin(position.source_next, position.target_end);
}

void PumpThread::Attach(MirroredPartition& partition, const ProducerStamp& producer) {
  Park();
  Twin& twin = twins_.at(partition.source);
  twin.progress() = partition.progress();
  twin.attachment = ++attachments_;
  twin.noted_epoch = owner_.NotedEpoch(partition);
  pump_.Attach(twin, producer);
  partition.on_thread = twin.view();
}

void PumpThread::StopFetching(const MirroredPartition& partition) {
  Park();
  Twin& twin = twins_.at(partition.source);
  OnChanging(twin);
  twin.StopFetching();
  twin.BecomePaused();
  Sync();
}

void PumpThread::Detach(MirroredPartition& partition) {
  if (partition.on_thread) {
    Sync();
    Twin& twin = twins_.at(partition.source);
    twin.attachment = 0;
    DetachTwin(twin);
  }
  partition.on_thread = std::nullopt;
  partition.unconfirmed_bytes = 0;
  partition.ForgetSourceEnd();
}

void PumpThread::Forget(const MirroredPartition& partition) {
  Sync();  // which empties the lists of twins
  pump_.Forget(partition);
  twins_.erase(partition.source);
}

void PumpThread::OnEpochStored(const MirroredPartition& partition) {
  Park();
  Twin& twin = twins_.at(partition.source);
  twin.noted_epoch = owner_.NotedEpoch(partition);
  pump_.OnEpochStored(twin);
}

void PumpThread::UseLeaders() {
  Park();
  CopyBrokers(clusters_.source, source_);
  CopyBrokers(clusters_.target, target_);
  const std::string* topic = nullptr;
  for (auto& [name, twin] : twins_) {
    if (!twin.is_attached()) continue;
    if (topic == nullptr || *topic != name.topic) {
      topic = &name.topic;
      CopyTopic(clusters_.source, name.topic, source_);
      CopyTopic(clusters_.target, twin.target.topic, target_);
    }
    if (twin.original.state() != MirrorState::kRunning)
      twin.BecomePaused();
    else if (twin.state() != MirrorState::kRunning)
      twin.BecomeRunning();
    OnChanging(twin);
  }
  pump_.UseLeaders();
  Sync();
}

asio::awaitable<void> PumpThread::Drain() {
  co_await asio::co_spawn(thread_->io(), pump_.Drain(), asio::use_awaitable);
}

asio::awaitable<void> PumpThread::Drain(std::vector<TopicPartition> partitions) {
  co_await asio::co_spawn(thread_->io(), DrainTwins(std::move(partitions)), asio::use_awaitable);
}

asio::awaitable<void> PumpThread::DrainTwins(std::vector<TopicPartition> partitions) {
  std::vector<MirroredPartition*> twins;
  for (const TopicPartition& name : partitions) {
    const auto found = twins_.find(name);
    if (found == twins_.end()) continue;
    OnChanging(found->second);
    twins.push_back(&found->second);
  }
  co_await pump_.Drain(std::move(twins));
}

asio::awaitable<void> PumpThread::Run() { co_await asio::co_spawn(thread_->io(), pump_.Run(), asio::use_awaitable); }

void PumpThread::MeasureLoad() {
  asio::post(thread_->io(), [this] {
    if (load_)
      share_.store(load_->TakeShare(), std::memory_order_relaxed);
    else
      load_.emplace();
  });
}

void PumpThread::LookForPosition(MirroredPartition& partition, LostPosition lost) {
  Twin& twin = static_cast<Twin&>(partition);
  DetachTwin(twin);
  Tell(twin, [this, lost = std::move(lost)](MirroredPartition& original) { owner_.LookForPosition(original, lost); });
}

void PumpThread::StopPartition(MirroredPartition& partition, MirrorState state, absl::Status why) {
  Twin& twin = static_cast<Twin&>(partition);
  DetachTwin(twin);
  Tell(twin, [this, state, why = std::move(why)](MirroredPartition& original) {
    owner_.StopPartition(original, state, why);
  });
}

// The owner must see the partition as it was before: with the batches that are in doubt now.
void PumpThread::DetachTwin(Twin& twin) {
  if (twin.attachment != 0) OnChanging(twin);
  Publish();
  pump_.Detach(twin);
  twin.BecomePaused();
}

bool PumpThread::MaySendEpoch(MirroredPartition& partition, LeaderEpoch epoch) {
  Twin& twin = static_cast<Twin&>(partition);
  if (twin.noted_epoch < LeaderEpoch{0}) twin.noted_epoch = twin.happened.first_epoch = epoch;
  if (epoch <= twin.noted_epoch) return true;
  Tell(twin, [this, epoch](MirroredPartition& original) {
    if (!owner_.MaySendEpoch(original, epoch)) return;
    OnEpochStored(original);
    wants_leaders_ = true;
  });
  return false;
}

void PumpThread::OnHole(MirroredPartition& partition) { static_cast<Twin&>(partition).happened.has_hole = true; }

void PumpThread::OnMetadataNeeded() {
  Tell([this] { owner_.OnMetadataNeeded(); });
}

void PumpThread::OnCopied(MirroredPartition& partition, const OffsetRun& run) {
  static_cast<Twin&>(partition).happened.runs.push_back(run);
}

void PumpThread::OnChanging(MirroredPartition& partition) {
  Twin& twin = static_cast<Twin&>(partition);
  if (std::exchange(twin.is_changed, true)) return;
  changed_.push_back(&twin);
  if (changed_.size() > 1) return;
  publish_timer_.expires_after(kPublishAfter);
  publish_timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) Publish();
  });
}

void PumpThread::Publish() {
  if (changed_.empty()) return;
  const std::scoped_lock lock(mutex_);
  for (Twin* const twin : changed_) {
    twin->is_changed = false;
    if (!twin->is_attached()) continue;
    twin->published_progress = twin->progress();
    twin->published_view = twin->view();
    Happened &now = twin->happened, &all = twin->published;
    all.runs.insert(all.runs.end(), now.runs.begin(), now.runs.end());
    now.runs.clear();
    all.first_epoch = std::max(all.first_epoch, std::exchange(now.first_epoch, LeaderEpoch{-1}));
    all.has_hole |= std::exchange(now.has_hole, false);
    if (!std::exchange(twin->is_published, true)) published_.push_back(twin);
  }
  changed_.clear();
  WakeMain();
}

void PumpThread::Tell(std::function<void()> event) {
  const std::scoped_lock lock(mutex_);
  events_.push_back(std::move(event));
  WakeMain();
}

void PumpThread::Tell(const Twin& twin, std::function<void(MirroredPartition&)> event) {
  Tell([this, name = twin.source, attachment = twin.attachment, event = std::move(event)] {
    const auto found = twins_.find(name);
    if (found != twins_.end() && found->second.attachment == attachment) event(found->second.original);
  });
}

void PumpThread::WakeMain() {
  if (std::exchange(is_main_woken_, true)) return;
  asio::post(main_, [self = std::weak_ptr(self_)] {
    if (const auto alive = self.lock()) (*alive)->TakeEvents();
  });
}

// The owner must not call the pump from these callbacks, since they run under the lock.
void PumpThread::TakeProgress() {
  const std::scoped_lock lock(mutex_);
  for (Twin* const twin : published_) {
    twin->is_published = false;
    MirroredPartition& partition = twin->original;
    Happened& happened = twin->published;
    if (const LeaderEpoch first = std::exchange(happened.first_epoch, LeaderEpoch{-1}); first >= LeaderEpoch{0})
      owner_.MaySendEpoch(partition, first);
    if (std::exchange(happened.has_hole, false)) owner_.OnHole(partition);
    for (const OffsetRun& run : happened.runs) {
      partition.offsets.Add(run);
      owner_.OnCopied(partition, run);
    }
    happened.runs.clear();
    partition.progress() = twin->published_progress;
    partition.on_thread = twin->published_view;
  }
  published_.clear();
}

void PumpThread::TakeEvents() {
  std::vector<std::function<void()>> events;
  {
    const std::scoped_lock lock(mutex_);
    is_main_woken_ = false;
    events.swap(events_);
  }
  TakeProgress();  // after the swap, so that it has all that happened before the events
  for (const std::function<void()>& event : events) event();
  if (std::exchange(wants_leaders_, false)) UseLeaders();
}

}  // namespace slipstream
