#include "fetcher/follow/key_watch.h"

#include <boost/asio/post.hpp>

#include <utility>

#include "fetcher/client/tombstone_watch.h"

namespace slipstream {

KeyWatch::KeyWatch(asio::io_context& io, const FollowConfig& config, const ClusterMetadata& source,
                   const LogManager& logs, const CopyProgress& progress, NoticeReporter& reporter)
    : io_(io) {
  const auto list_copies = [this, &progress] {
    const std::vector<PartitionSnapshot> snapshots = progress.Describe(/*rate_used_up=*/false);
    const bool are_fresh = holes_on_their_way_ == 0;  // a hole is judged before the copy counts as whole
    std::vector<TombstoneWatch::Copy> copies;
    copies.reserve(snapshots.size());
    for (const PartitionSnapshot& copy : snapshots)
      copies.push_back({copy.partition, are_fresh && copy.lag == 0 && IsBeingCopied(copy.state)});
    return copies;
  };
  watch_ = std::make_unique<TombstoneWatch>(
      io, source,
      TombstoneWatch::Options{.client = config.client,
                              .accepted = *TopicPatterns::Parse(config.accept_keys),
                              .store = std::make_unique<KeyMarkFile>(logs.online_directories()),
                              .list_copies = list_copies,
                              .notice = [&reporter](const FollowNotice& notice) { reporter.Report(notice); }});
}

KeyWatch::~KeyWatch() = default;

asio::awaitable<void> KeyWatch::Run() { return watch_->Run(); }

// Without a hole only a time is left to store, which is not worth a long wait for a silent broker.
asio::awaitable<void> KeyWatch::Finish() {
  const std::unique_ptr<Alarm> give_up = SystemClock().MakeAlarm(io_.get_executor());
  if (!has_seen_holes_) give_up->Set(SystemClock().Now() + std::chrono::milliseconds(500), [this] { watch_->Close(); });
  co_await watch_->Finish();
}

void KeyWatch::OnNewCopy(const TopicPartition& partition) { watch_->OnNewCopy(partition); }

void KeyWatch::OnHole(const TopicPartition& partition, int64_t open_producer) {
  ++holes_on_their_way_;
  asio::post(io_, [this, partition, open_producer] {
    --holes_on_their_way_;
    has_seen_holes_ = true;
    watch_->OnHole(partition, open_producer);
  });
}

void KeyWatch::Mark(std::vector<PartitionSnapshot>& snapshots) const {
  for (PartitionSnapshot& snapshot : snapshots) snapshot.keys_in_doubt = watch_->IsInDoubt(snapshot.partition);
}

}  // namespace slipstream
