#include "fetcher/topic_follower.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <set>
#include <utility>

#include "fetcher/client/missing_topics.h"
#include "fetcher/lane/fetch_lane.h"
#include "log/status.h"
#include "session/remote_leader_endpoint.h"

namespace slipstream {
namespace {

FetcherConfig WatchingSource(FetcherConfig config) {
  config.watches_source = true;
  return config;
}

}  // namespace

// Passes events from the fetcher threads to the control thread.
class TopicFollower::Events final : public FetchEvents {
 public:
  explicit Events(TopicFollower& follower) : follower_(follower) {}

  void OnLeaderInDoubt(BrokerId leader, const std::string&) override {
    Post([this, leader] {
      follower_.read_replicas_.OnInDoubt(leader);
      follower_.RefreshSoon();
    });
  }
  void OnLeaderLost(BrokerId leader, const absl::Status& why) override {
    Post([this, leader, why] { follower_.OnLeaderLost(leader, why); });
  }
  void OnNoResponse(BrokerId leader) override {
    Post([this, leader] { follower_.OnNoResponse(leader); });
  }
  void OnLeaderReached(BrokerId leader, const Endpoint& endpoint) override {
    Post([this, leader, endpoint] { follower_.reporter_.ReportIfAny(follower_.leaders_.OnReached(leader, endpoint)); });
  }
  void OnTruncated(const TopicPartition& partition, Offset from, Offset to, bool below_high_watermark) override {
    NoticeJoiner::Event event{NoticeKind::kTruncation, NoticeSeverity::kInfo, "truncated"};
    if (below_high_watermark) {
      event.severity = NoticeSeverity::kWarning;
      event.what = "truncated below the high watermark, the leader lost records in an unclean election";
    }
    Post([this, partition, from, to, event = std::move(event)] {
      follower_.reporter_.Report(partition, event, absl::StrCat("from offset ", from.value, " to ", to.value),
                                 OffsetRange{to, from});
    });
  }
  absl::Status PersistOffsets(const std::vector<LogOffsets>& offsets) override {
    return follower_.logs_.WriteCheckpoints(offsets);
  }
  void OnGap(const TopicPartition& partition, Gap gap, std::optional<Offset> restarted_at) override {
    Post([this, partition, gap, restarted_at] {
      if (!restarted_at) {
        if (follower_.troubles_.OnGap(partition, gap)) follower_.RefreshSoon();
        return;
      }
      follower_.keys_.OnNewCopy(partition);
      follower_.reporter_.Report(
          {.kind = NoticeKind::kGap,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.ToString(), ": gap: ", CauseOf(gap), ": offsets ", gap.from.value, " to ",
                                gap.to.value - 1, "; restarted at offset ", restarted_at->value),
           .partitions = {partition},
           .offsets = {{gap.from, gap.to}}});
    });
  }
  void OnPartitionFailed(const TopicPartition& partition, const absl::Status& why, bool for_good) override {
    if (absl::IsOutOfRange(why)) return;  // OnGap or OnOtherRecords reports it
    Post([this, partition, why, for_good] {
      follower_.EndIfError(follower_.log_dirs_.Check());
      follower_.troubles_.OnFailed(partition, why, for_good);
    });
  }
  void OnReadReplicaNamed(const TopicPartition& partition, BrokerId replica) override {
    Post([this, partition, replica] { follower_.OnReadReplicaNamed(partition, replica); });
  }
  void OnPartitionRecovered(const TopicPartition& partition) override {
    Post([this, partition] { follower_.troubles_.OnRecovered(partition); });
  }
  void OnNotice(const std::string& text) override {
    Post([this, text] { follower_.reporter_.Report({.text = text}); });
  }
  void OnOtherRecords(const TopicPartition& partition, const absl::Status& why) override {
    Post([this, partition, why] {
      if (follower_.troubles_.OnOtherRecords(partition, why)) follower_.RefreshSoon();
    });
  }
  void OnCompared(const TopicPartition& partition, bool is_proved) override {
    Post([this, partition, is_proved] { follower_.OnCompared(partition, is_proved); });
  }
  void OnHole(const TopicPartition& partition, int64_t open_producer) override {
    follower_.keys_.OnHole(partition, open_producer);
  }

 private:
  void Post(std::function<void()> event) { asio::post(follower_.io_, std::move(event)); }

  TopicFollower& follower_;
};

absl::StatusOr<std::unique_ptr<TopicFollower>> TopicFollower::Create(asio::io_context& io, LogManager& logs,
                                                                     FollowConfig config, NoticeSink notice) {
  SLIP_RETURN_IF_ERROR(config.Validate());
  SLIP_ASSIGN_OR_RETURN(TopicPatterns topics, TopicPatterns::Parse(config.topics));
  SLIP_ASSIGN_OR_RETURN(TopicPatterns exclude, TopicPatterns::Parse(config.exclude));
  return std::unique_ptr<TopicFollower>(
      new TopicFollower(io, logs, std::move(config), std::move(topics), std::move(exclude), std::move(notice)));
}

TopicFollower::TopicFollower(asio::io_context& io, LogManager& logs, FollowConfig config, TopicPatterns topics,
                             TopicPatterns exclude, NoticeSink notice)
    : io_(io),
      logs_(logs),
      config_(std::move(config)),
      reporter_(io, [sink = std::move(notice)](const FollowNotice& event) { sink(event.kind, event); }),
      login_watch_(io, config_.client.security, [this](const FollowNotice& event) { reporter_.Report(event); }),
      cluster_(io, config_.bootstrap, config_.client),
      log_dirs_(logs_, reporter_),
      troubles_(copies_, log_dirs_, config_.fetcher, reporter_),
      topics_(std::move(topics), std::move(exclude), config_.partitions, config_.exclude_internal_topics, reporter_),
      old_copies_(logs_, config_.fetcher, reporter_),
      planner_(copies_, old_copies_),
      log_opener_(logs_, copies_, old_copies_, config_.fetcher.flush_mode,
                  WatchingSource(config_.fetcher).ComparesRecords()),
      progress_(copies_, log_dirs_, leaders_),
      keys_(io, config_, cluster_.metadata(), logs_, progress_, reporter_),
      missing_topics_(std::make_unique<MissingTopics>(
          io, config_.client, cluster_.metadata(), "source", [this] { RefreshSoon(); }, *config_.fetcher.clock)),
      watches_(io),
      events_(std::make_unique<Events>(*this)),
      fetchers_(
          io, WatchingSource(config_.fetcher),
          [this](asio::io_context& thread_io, BrokerId leader, const Endpoint& endpoint) {
            auto remote = std::make_unique<RemoteLeaderEndpoint>(
                thread_io, leader, endpoint, config_.fetcher.replica_id, config_.client,
                static_cast<int16_t>(config_.fetch_version_max), copied_cluster_, FetchLane::kResponsesMax);
            remote->NameRackWhile(&names_rack_);
            return remote;
          },
          *events_, counters_),
      moves_(
          io, logs_, *this, config_.fetcher, config_.num_replica_alter_log_dirs_threads, config_.move_rate_limit,
          [this](const TopicPartition& partition, const std::string& what) {
            reporter_.Report(partition, {NoticeKind::kMove, NoticeSeverity::kInfo, what});
          },
          [this](const std::string& what) { reporter_.Report({.kind = NoticeKind::kMove, .text = what}); }),
      move_requests_(logs_, moves_, config_.log_dir_wishes, reporter_),
      checkpoints_(io, logs_, copies_, *config_.fetcher.clock),
      refresh_sleep_(io.get_executor(), *config_.fetcher.clock),
      refresh_pause_(io.get_executor(), *config_.fetcher.clock) {
  if (config_.scales_fetchers) ScaleFetchers();
}

TopicFollower::~TopicFollower() = default;

asio::awaitable<absl::Status> TopicFollower::Run(bool until_caught_up) {
  until_caught_up_ = until_caught_up;
  const absl::Status begun = co_await Begin();
  if (begun.ok()) co_await Follow();
  const bool stop_was_called = stopping_;
  co_await End();
  if (!failure_.ok()) co_return failure_;
  if (!stop_was_called && !begun.ok()) co_return begun;
  const absl::Status incomplete = troubles_.WhyIncomplete(until_caught_up_);
  result_was_reported_ = !incomplete.ok();
  co_return incomplete;
}

asio::awaitable<absl::Status> TopicFollower::Begin() {
  ClusterClient::TroubleSink trouble = [this](const absl::Status& why) {
    reporter_.Report({.kind = NoticeKind::kLeader,
                      .severity = NoticeSeverity::kWarning,
                      .text = absl::StrCat(why.message(), "; trying again")});
  };
  const absl::Status found = co_await cluster_.Bootstrap(std::move(trouble));
  SLIP_CO_RETURN_IF_ERROR(found);
  copied_cluster_ = cluster_.metadata().cluster_id;
  SLIP_CO_RETURN_IF_ERROR(logs_.BelongToCluster(copied_cluster_));
  if (stopping_) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(topics_.CheckPatterns(cluster_.metadata(), until_caught_up_));
  auto on_written = [this](const absl::Status& written) {
    EndIfError(log_dirs_.Check());
    EndIfError(log_dirs_.OnCheckpointsWritten(written));
  };
  asio::co_spawn(io_, checkpoints_.Run(config_.checkpoint_interval, std::move(on_written)), RethrowException{});
  watches_.Spawn(keys_.Run());
  watches_.Spawn(missing_topics_->Run());
  co_await Reconcile();
  if (found_topics_ || stopping_) co_return absl::OkStatus();
  if (until_caught_up_)
    co_return absl::NotFoundError(absl::StrCat("no topic that matches '", absl::StrJoin(config_.topics, "' or '"),
                                               config_.exclude.empty() ? "'" : "' and is not excluded",
                                               " can be read at the moment"));
  if (!topics_.any_missed())
    reporter_.Report({.severity = NoticeSeverity::kWarning,
                      .text = "no topic that matches can be read at the moment, waiting for one"});
  co_return absl::OkStatus();
}

asio::awaitable<void> TopicFollower::Follow() {
  Clock& clock = *config_.fetcher.clock;
  while (!stopping_) {
    co_await AwaitRefresh();
    if (stopping_) break;
    if (refreshes_.Begin(clock.Now())) cluster_.TurnToAnother();
    const absl::Status refreshed = co_await cluster_.Refresh();
    const Clock::TimePoint ended = clock.Now();
    if (stopping_) break;
    if (refreshed.ok()) {
      co_await Reconcile();
      ReportReplacedLeaders();
      // Dead brokers stay in the metadata until their sessions have ended, and fetchers retry them less and less often.
      if (leaders_.AnyLost()) refreshes_.Want();
    }
    fetchers_.Tend();
    const std::chrono::nanoseconds pause = refreshes_.End(refreshed.ok(), ended);
    std::optional<FollowNotice> notice = leaders_.OnMetadata(refreshes_.failures(), refreshed);
    if (notice && notice->severity == NoticeSeverity::kError)  // another cluster holds up every partition
      for (const auto& [partition, copy] : copies_) notice->partitions.push_back(partition);
    reporter_.ReportIfAny(notice);
    co_await Pause(pause);
    refreshes_.EndPause();
  }
}

asio::awaitable<void> TopicFollower::End() {
  stopping_ = true;
  cluster_.Close();
  moves_.Close();  // block until the last write is done
  fetchers_.Close();
  checkpoints_.Stop();
  co_await checkpoints_.WaitForEnd();
  co_await asio::post(io_, asio::use_awaitable);  // after the last events of the fetcher threads
  log_opener_.StoreDueTopicIds();
  missing_topics_->Close();
  co_await keys_.Finish();
  co_await watches_.WaitForAll();
  reporter_.Flush();
}

void TopicFollower::Stop() {
  stopping_ = true;
  refresh_sleep_.Interrupt();
  refresh_pause_.Interrupt();
  moves_.Stop();
  checkpoints_.Stop();
  cluster_.Close();
}

void TopicFollower::EndIfError(const absl::Status& why) {
  if (why.ok()) return;
  failure_.Update(why);
  Stop();
}

asio::awaitable<void> TopicFollower::AwaitRefresh() {
  Clock& clock = *config_.fetcher.clock;
  const Clock::TimePoint due = clock.Now() + config_.client.metadata_max_age;
  for (;;) {
    co_await TendMoves();
    co_await TendFetchers();
    if ((move_requests_.wishes_changed() || wanted_fetchers_) && !stopping_) continue;
    std::chrono::nanoseconds left = due - clock.Now();
    if (stopping_ || refreshes_.wanted() || left.count() <= 0) co_return;
    if (second_fetchers_) left = std::min<std::chrono::nanoseconds>(left, second_fetchers_->pause());
    co_await refresh_sleep_.For(UntilMovesAreDue(left));
  }
}

asio::awaitable<void> TopicFollower::TendFetchers() {
  while (wanted_fetchers_ && !stopping_) {
    second_fetchers_.reset();
    const FetcherCount wanted = *std::exchange(wanted_fetchers_, std::nullopt);
    co_await fetchers_.Resize(wanted.threads);
    if (wanted.scales) second_fetchers_.emplace(fetchers_, *config_.fetcher.clock);
  }
  if (second_fetchers_ && !stopping_) co_await second_fetchers_->Tend();
}

asio::awaitable<void> TopicFollower::Pause(std::chrono::nanoseconds pause) {
  Clock& clock = *config_.fetcher.clock;
  const Clock::TimePoint end = clock.Now() + pause;
  for (;;) {
    const std::chrono::nanoseconds left = end - clock.Now();
    if (stopping_ || left.count() <= 0) co_return;
    if (!co_await refresh_pause_.For(UntilMovesAreDue(left))) co_return;
    if (moves_.size() > 0) co_await TendMoves();
  }
}

void TopicFollower::RefreshSoon() {
  refreshes_.Want();
  refresh_sleep_.Interrupt();
}

// The thread that uses a partition's current log is its fetcher thread or, without one, this thread.
void TopicFollower::LookAt(const TopicPartition& partition, Look look) {
  asio::post(io_, [this, partition, look = std::move(look)]() mutable {
    if (!fetchers_.LookAt(partition, look)) look(logs_.Find(partition));
  });
}

void TopicFollower::Resize(int32_t num_replica_fetchers) {
  wanted_fetchers_ = FetcherCount{.threads = num_replica_fetchers};
  refresh_sleep_.Interrupt();
}

void TopicFollower::ScaleFetchers() {
  if (second_fetchers_ && !wanted_fetchers_) return;
  wanted_fetchers_ = FetcherCount{.threads = 1, .scales = true};
  refresh_sleep_.Interrupt();
}

void TopicFollower::SetLogDirWishes(LogDirWishes wishes) {
  move_requests_.SetWishes(std::move(wishes));
  refresh_sleep_.Interrupt();
}

void TopicFollower::OnLeaderLost(BrokerId leader, const absl::Status& why) {
  if (leaders_.IsLost(leader)) return;
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, copy] : copies_)
    if (copy.assigned && copy.leader.leader == leader) partitions.push_back(partition);
  std::optional<FollowNotice> notice = leaders_.OnLost(leader, partitions.size(), why);
  if (!notice) return;
  notice->partitions = std::move(partitions);
  reporter_.Report(*notice);
  refreshes_.WantAfterNews();
  refresh_sleep_.Interrupt();
  refresh_pause_.Interrupt();
}

void TopicFollower::ReportReplacedLeaders() {
  std::set<BrokerId> leading;
  for (const auto& [partition, copy] : copies_)
    if (copy.assigned) leading.insert(copy.leader.leader);
  for (const FollowNotice& notice : leaders_.OnLeadersChanged(leading)) reporter_.Report(notice);
}

void TopicFollower::OnNoResponse(BrokerId leader) {
  const Clock::TimePoint now = config_.fetcher.clock->Now();
  read_replicas_.OnNoResponse(leader, now);
  names_rack_ = read_replicas_.Wanted(now);
}

void TopicFollower::OnReadReplicaNamed(const TopicPartition& partition, BrokerId replica) {
  if (read_replicas_.OnNamed(partition, replica, config_.fetcher.clock->Now()))
    reporter_.Report(partition, {NoticeKind::kPartition, NoticeSeverity::kInfo,
                                 absl::StrCat("fetched from replica ", replica.value, ", which its leader named")});
  RefreshSoon();
}

void TopicFollower::OnLogNotOpened(const TopicPartition& partition, const absl::Status& why) {
  EndIfError(log_dirs_.Check());
  troubles_.OnLogNotOpened(partition, why);
}

void TopicFollower::OnCompared(const TopicPartition& partition, bool is_proved) {
  const auto found = copies_.find(partition);
  if (found == copies_.end()) return;
  PartitionCopy& copy = found->second;
  const bool awaits_id = copy.new_topic_id == NewTopicId::kWithheld;
  if (!is_proved && (awaits_id || copy.topic_id.IsZero()) && !std::exchange(copy.unproved_reported, true))
    reporter_.Report(
        partition,
        {NoticeKind::kPartition, NoticeSeverity::kWarning,
         "cannot check that the topic is still the same, because the last copied record is gone", "copying continues"});
  if (!awaits_id) return;
  copy.new_topic_id = NewTopicId::kDue;
  RefreshSoon();
}

FollowSnapshot TopicFollower::Snapshot() const {
  FollowSnapshot snapshot = progress_.Count(until_caught_up_);
  snapshot.moving = moves_.size();
  snapshot.bytes = counters_.bytes.load(std::memory_order_relaxed);
  snapshot.records = counters_.records.load(std::memory_order_relaxed);
  snapshot.truncations = counters_.truncations.load(std::memory_order_relaxed);
  snapshot.truncated_offsets = counters_.truncated_offsets.load(std::memory_order_relaxed);
  return snapshot;
}

std::vector<PartitionSnapshot> TopicFollower::PartitionSnapshots() const {
  const ByteRateLimit* const limit = config_.fetcher.rate_limit;
  std::vector<PartitionSnapshot> snapshots =
      progress_.Describe(limit != nullptr && limit->Wait(config_.fetcher.clock->Now()).count() > 0);
  keys_.Mark(snapshots);
  return snapshots;
}

FollowMetrics TopicFollower::Metrics() {
  const SharedFollowerThrottle* const throttle = config_.fetcher.follower_throttle;
  return {.fetchers = fetchers_.Metrics(),
          .movers = moves_.Metrics(),
          .throttled_byte_rate = throttle == nullptr ? 0 : throttle->byte_rate(config_.fetcher.clock->Now())};
}

}  // namespace slipstream
