#include "embed/engine.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <exception>
#include <set>
#include <thread>
#include <utility>

#include "embed/conversions.h"
#include "fetcher/partition_progress.h"
#include "log/status.h"
#include "session/cluster_id.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kBetweenLooks{20};
constexpr size_t kPartitionsNamedMax = 5;

}  // namespace

Follower::Engine::Engine(FollowSettings settings, Listener listener)
    : settings_(std::move(settings)),
      listener_(std::move(listener)),
      remote_storage_(SystemFileIo(), settings_.remote_log_storage_dir),
      limits_(settings_, std::chrono::steady_clock::now()) {
  if (!settings_.remote_log_storage_dir.empty()) settings_.follow.fetcher.remote_storage = &remote_storage_;
  limits_.GiveTo(settings_.follow);
}

absl::Status Follower::Engine::Start() {
  return control_.Start({.open = [this] { return OpenAll(); },
                         .close = [this](const absl::Status& why) { CloseAll(why); },
                         .release = [this] { logs_.reset(); }});
}

void Follower::Engine::CloseAll(const absl::Status& why) {
  if (has_started_ && !ended_) OnEnded(why);
  result_.Update(why);
  follower_.reset();  // and its threads: they use the logs
  if (logs_ != nullptr) result_.Update(logs_->Close());
}

absl::Status Follower::Engine::OpenAll() {
  for (const std::string& notice : settings_.notices) Tell({.text = notice});
  SLIP_ASSIGN_OR_RETURN(settings_.logs.cluster_id, FindCluster());
  SLIP_ASSIGN_OR_RETURN(logs_, LogManager::Open(SystemFileIo(), settings_.logs));
  for (const std::string& notice : logs_->LoadNotices()) Tell({.kind = Event::Kind::kLogDir, .text = notice});
  SLIP_ASSIGN_OR_RETURN(
      follower_, TopicFollower::Create(control_.io(), *logs_, settings_.follow,
                                       [this](NoticeKind, const FollowNotice& notice) { Tell(ToEvent(notice)); }));
  asio::co_spawn(control_.io(), follower_->Run(/*until_caught_up=*/false),
                 [this](std::exception_ptr thrown, absl::Status status) {
                   if (thrown) std::rethrow_exception(thrown);
                   OnEnded(status);
                 });
  has_started_ = true;
  return absl::OkStatus();
}

// Must be known before a file of the copy is touched: it may be of another cluster.
absl::StatusOr<std::string> Follower::Engine::FindCluster() {
  ClusterClient cluster(control_.io(), settings_.follow.bootstrap, settings_.follow.client);
  const auto trouble = [this](const absl::Status& why) {
    Tell({.kind = Event::Kind::kLeader,
          .severity = Event::Severity::kWarning,
          .text = absl::StrCat(why.message(), "; trying again")});
  };
  return FindClusterId(control_.io(), cluster, trouble);
}

void Follower::Engine::OnEnded(const absl::Status& result) {
  ended_ = true;
  result_ = result;
  Tell({.kind = Event::Kind::kEnded,
        .severity = result.ok() ? Event::Severity::kInfo : Event::Severity::kError,
        .text = result.ok() ? "stopped" : absl::StrCat("stopped: ", result.message())});
  if (closing_) control_.Stop();
}

void Follower::Engine::Tell(const Event& event) {
  if (listener_) callbacks_.Post([this, event] { listener_(event); });
}

absl::Status Follower::Engine::Read(const TopicPartition& partition, Offset offset, size_t bytes_max,
                                    Records& records) {
  return ReadLog(partition, offset, bytes_max, settings_.follow.fetcher.flush_mode, records.batches,
                 records.next_offset);
}

absl::Status Follower::Engine::WaitUntilCaughtUp(std::chrono::milliseconds timeout) {
  const auto began = std::chrono::steady_clock::now();
  for (;;) {
    // Compared in milliseconds: the largest timeout has more nanoseconds than an int64_t can hold.
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    const bool late = waited >= timeout;
    const auto look = [&]() -> asio::awaitable<std::optional<absl::Status>> {  // nullopt: go on waiting
      if (follower_->CaughtUp() && AllNamedAreFollowed()) co_return absl::OkStatus();
      if (ended_) co_return result_.ok() ? absl::CancelledError("stopped before it was caught up") : result_;
      if (late) co_return absl::DeadlineExceededError(absl::StrCat("not caught up yet: ", DescribeWhatIsBehind()));
      co_return std::nullopt;
    };
    if (const auto result = control_.Await<std::optional<absl::Status>>(look).value_or(Closed())) return *result;
    std::this_thread::sleep_for(std::min(kBetweenLooks, std::max(timeout, std::chrono::milliseconds(1))));
  }
}

bool Follower::Engine::AllNamedAreFollowed() const {
  if (settings_.follow.partitions.empty()) return true;
  std::set<TopicPartition> followed;
  for (const PartitionSnapshot& snapshot : follower_->PartitionSnapshots()) followed.insert(snapshot.partition);
  for (const auto& [topic, partitions] : settings_.follow.partitions)
    for (const int32_t partition : partitions)
      if (!followed.contains({topic, partition})) return false;
  return true;
}

std::string Follower::Engine::DescribeWhatIsBehind() const {
  std::vector<std::string> behind;
  for (const PartitionSnapshot& snapshot : follower_->PartitionSnapshots()) {
    if (snapshot.state == PartitionState::kFetching && snapshot.lag == 0) continue;
    const std::string lag = snapshot.lag ? absl::StrCat(", lag ", *snapshot.lag) : "";
    behind.push_back(absl::StrCat(snapshot.partition.ToString(), " (", NameOf(snapshot.state), lag, ")"));
  }
  if (behind.empty()) return "no such topic or partition at the source";
  const size_t named = std::min(behind.size(), kPartitionsNamedMax);
  std::string text = absl::StrJoin(behind.begin(), behind.begin() + static_cast<ptrdiff_t>(named), ", ");
  if (named < behind.size()) absl::StrAppend(&text, " and ", behind.size() - named, " more");
  return text;
}

std::vector<PartitionSnapshot> Follower::Engine::Snapshots() {
  using All = std::vector<PartitionSnapshot>;
  const auto take = [this]() -> asio::awaitable<All> {
    co_return follower_ == nullptr ? All() : follower_->PartitionSnapshots();
  };
  return control_.Await<All>(take).value_or(All());
}

void Follower::Engine::Stop() {
  control_.Post([this] {
    if (!ended_) follower_->Stop();
  });
}

absl::Status Follower::Engine::Close() {
  if (callbacks_.IsCurrent()) return absl::FailedPreconditionError("on_event may not call Close");
  control_.Post([this] {
    closing_ = true;
    if (ended_) {
      control_.Stop();
    } else {
      follower_->Stop();
    }
  });
  control_.Join();
  callbacks_.Finish();
  return result_;
}

}  // namespace slipstream
