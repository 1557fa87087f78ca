#include "mirror/mirror.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "session/wire/messages/init_producer_id.h"

namespace slipstream {
namespace {

// Between two looks at the clusters, even if something asks for one at once.
constexpr std::chrono::milliseconds kRefreshPause{100};
// After a refresh that failed, or found that the target is still creating topics.
constexpr std::chrono::milliseconds kRefreshAgain{500};
constexpr std::chrono::milliseconds kLookForEnd{20};
constexpr std::chrono::milliseconds kEndMax{5'000};  // from Stop to the last note

// For a leader to wait for its followers. Its other partitions wait meanwhile, since a request has some of each.
constexpr std::chrono::milliseconds kFollowersTimeout{5'000};
constexpr std::chrono::milliseconds kStartAgain{5'000};
// If the clusters are looked at so often in a row, something is missing for long, such as a partition's leader.
constexpr int kQuickRefreshes = 20;
constexpr std::chrono::milliseconds kSlowRefreshPause{1'000};

const std::function<void(const FollowNotice&)> kNoNotice = [](const FollowNotice&) {};

BatchSenderConfig SenderConfig(const MirrorConfig& config) {
  return {.max_request_size = config.produce_bytes,
          .request_timeout = std::min(config.target.client.request_timeout, kFollowersTimeout),
          .keeps_timestamps = true,
          .owner_finds_position = true,
          .connections_per_broker = 2};
}

}  // namespace

Mirror::Mirror(asio::io_context& io, MirrorConfig config, NoticeSink notice)
    : io_(io),
      tasks_(io),
      config_(std::move(config)),
      notice_(std::move(notice)),
      source_login_(io, config_.source.client.security, notice_),
      target_login_(io, config_.target.client.security, notice_),
      source_(io, config_.source.bootstrap, config_.source.client),
      target_(io, config_.target.bootstrap, config_.target.client),
      source_admin_(io, config_.source.client, source_, "source"),
      target_admin_(io, config_.target.client, target_, "target"),
      topics_(config_, source_admin_, target_admin_, notice_),
      acls_(source_admin_, target_admin_, notice_),
      origins_(io, config_, source_.metadata(), target_.metadata(), notice_),
      source_partitions_(io, config_.source.client, source_.metadata(), "source"),
      target_partitions_(io, config_.target.client, target_.metadata(), "target"),
      mirror_maker_topics_(
          io, config_, target_.metadata(), [this] { WantRefresh(); }, notice_),
      groups_(
          io, config_, source_.metadata(), target_.metadata(),
          [this](const TopicPartition& name) {
            const auto found = partitions_.find(name);
            return found != partitions_.end() && found->second->state() == MirrorState::kRunning ? found->second.get()
                                                                                                 : nullptr;
          },
          mirror_maker_topics_, notice_),
      sender_(io, config_.target.client, SenderConfig(config_), *this),
      readers_(io, config_, source_.metadata(), kReadCommitted, *this,
               [this](asio::awaitable<void> reader) { tasks_.Spawn(std::move(reader)); }),
      searches_(io),
      positions_(io, config_.target, source_.metadata(), target_.metadata(), notice_),
      opposite_positions_(io, config_.source, target_.metadata(), source_.metadata(), kNoNotice),
      uncopied_(config_.uncopied_dir),
      in_memory_(std::make_shared<HeldBytes>(io)),
      wake_(io.get_executor()),
      pause_(io.get_executor()),
      room_pause_(io.get_executor()),
      note_pause_(io.get_executor()),
      last_note_pause_(io.get_executor()),
      end_pause_(io.get_executor()) {
  Membership::Events& events = *this;
  if (!config_.group_id.empty() || config_.may_share)
    membership_.emplace(io, config_.target.client, target_.metadata(), notice_, events);
}

Mirror::~Mirror() = default;

asio::awaitable<absl::Status> Mirror::Begin() {
  const absl::Status found = co_await FindClusters();
  if (!found.ok()) co_return found;
  for (;;) {
    const absl::Status given = co_await GetProducerId(BrokerId());
    if (!absl::IsAborted(given) || stopping_) co_return given;
    co_await pause_.For(kRefreshPause);
  }
}

asio::awaitable<absl::Status> Mirror::Run(bool until_caught_up) {
  absl::Status result = co_await Begin();
  while (config_.waits_for_clusters && !stopping_ && MayPass(result)) {
    ReportRefresh(result);
    co_await pause_.For(kStartAgain);
    if (!stopping_) result = co_await Begin();
  }
  if (config_.waits_for_clusters && stopping_) result = absl::OkStatus();
  if (result.ok() && !stopping_) {
    has_begun_ = true;
    tasks_.Spawn(FindPositions());
    tasks_.Spawn(KeepNotes());
    tasks_.Spawn(FreeRoom());
    if (config_.groups.size() > 0) tasks_.Spawn(groups_.Run());
    if (config_.mirror_maker.checkpoints || config_.mirror_maker.heartbeats) tasks_.Spawn(mirror_maker_topics_.Run());
    if (membership_) tasks_.Spawn(membership_->Run(GroupId(), config_.group_id.empty()));
    auto refresh_at = std::chrono::steady_clock::now();
    int quick_refreshes = 0;  // in a row
    while (!ending_ && !(until_caught_up && Done())) {
      const auto now = std::chrono::steady_clock::now();
      if (std::exchange(refresh_wanted_, false) || now >= refresh_at) {
        const bool had_topics = why_no_topics_.empty();
        const absl::Status refreshed = co_await Refresh();
        ReportRefresh(refreshed);
        refresh_at = std::chrono::steady_clock::now() + config_.refresh_interval;
        if (!refreshed.ok() || awaits_creation_)
          refresh_at = std::min(refresh_at, std::chrono::steady_clock::now() + kRefreshAgain);
        if (until_caught_up && !why_no_topics_.empty()) {
          result = absl::NotFoundError(why_no_topics_);
        } else if (had_topics && !why_no_topics_.empty()) {
          notice_({.severity = NoticeSeverity::kWarning,
                   .text = absl::StrCat(why_no_topics_, "; waiting for a topic that matches")});
        }
        if (ending_ || !result.ok()) break;
        quick_refreshes = refresh_wanted_ ? quick_refreshes + 1 : 0;
        co_await pause_.For(quick_refreshes > kQuickRefreshes ? kSlowRefreshPause : kRefreshPause);
        continue;
      }
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(refresh_at - now);
      co_await wake_.For(until_caught_up ? std::min(kLookForEnd, left) : left);
    }
  }
  for (const auto& [name, partition] : partitions_)
    if (result.ok() && partition->needs_help()) result = Annotate(partition->reason(), name.ToString());
  Stop();
  co_await tasks_.WaitForAll();
  co_return result;
}

void Mirror::Stop() {
  if (std::exchange(ending_, true)) return;
  wake_.Interrupt();
  pause_.Interrupt();
  if (!has_begun_) return Close();
  tasks_.Spawn(CloseLater());
  tasks_.Spawn(NoteAndClose());
}

// So that the next start has nothing to count.
asio::awaitable<void> Mirror::NoteAndClose() {
  co_await EndCopying();
  const absl::StatusOr<MirroredTopics> topics = SelectTopics(source_.metadata(), config_);
  const bool others_go_on = membership_ && !membership_->is_only_member();
  if (topics.ok() && config_.topic_prefix.empty() && !others_go_on) co_await origins_.StoreEnd(*topics);
  end_pause_.Interrupt();
}

asio::awaitable<void> Mirror::CloseLater() {
  co_await end_pause_.For(kEndMax);
  Close();
}

void Mirror::Close() {
  if (std::exchange(stopping_, true)) return;
  source_.Close();
  target_.Close();
  source_partitions_.Close();
  target_partitions_.Close();
  groups_.Close();
  mirror_maker_topics_.Close();
  origins_.Close();
  if (membership_) membership_->Close();
  sender_.Close();
  target_admin_.Close();
  readers_.Close();
  searches_.Close();
  in_memory_->released.NotifyAll();
  wake_.Interrupt();
  pause_.Interrupt();
  room_pause_.Interrupt();
  note_pause_.Interrupt();
  last_note_pause_.Interrupt();
  positions_.Close();
  opposite_positions_.Close();
}

void Mirror::ReportRetry(const absl::Status& why) {
  notice_({.kind = NoticeKind::kLeader,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(why.message(), "; trying again")});
}

// Reports a failure that lasts once, and then its end.
void Mirror::ReportRefresh(const absl::Status& result) {
  if (stopping_) return;
  const std::string before = std::exchange(refresh_failure_, std::string(result.message()));
  if (refresh_failure_ == before) return;
  if (!result.ok()) return ReportRetry(result);
  notice_({.kind = NoticeKind::kLeader, .text = "source and target respond again", .ends_trouble = true});
}

void Mirror::WantRefresh() {
  refresh_wanted_ = true;
  wake_.Interrupt();
}

asio::awaitable<absl::StatusOr<std::vector<PlannedTopic>>> Mirror::Plan() {
  const absl::Status found = co_await FindClusters();
  if (!found.ok()) co_return found;
  const absl::StatusOr<MirroredTopics> topics = SelectTopics(source_.metadata(), config_);
  if (!topics.ok()) co_return topics.status();
  if (topics->empty()) {
    const absl::StatusOr<std::string> why = ExplainNoTopics(source_.metadata(), config_);
    if (!why.ok()) co_return why.status();
    notice_({.severity = NoticeSeverity::kWarning, .text = *why});
  }
  std::vector<PlannedTopic> plan;
  for (const auto& [from, to] : *topics) {
    const auto there = target_.metadata().topics.find(to);
    plan.push_back({from, to, source_.metadata().topics.at(from).partitions.size(),
                    there == target_.metadata().topics.end() ? 0 : there->second.partitions.size()});
  }
  Stop();
  co_return plan;
}

asio::awaitable<absl::Status> Mirror::FindClusters() {
  for (const auto& [cluster, name] : {std::pair(&source_, "source"), std::pair(&target_, "target")}) {
    const absl::Status found = co_await cluster->Bootstrap([this](const absl::Status& why) { ReportRetry(why); });
    if (!found.ok()) co_return Annotate(found, name);
  }
  const std::string& id = source_.metadata().cluster_id;
  if (!id.empty() && id == target_.metadata().cluster_id)
    co_return absl::InvalidArgumentError(
        absl::StrCat("source and target are the same cluster, ", id, ": records would be copied in a circle"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Mirror::RenewProducerId(TopicPartition partition) {
  const std::optional<PartitionLeader> leader = target_.metadata().LeaderOf(partition);
  if (!leader || is_renewing_id_) co_return absl::UnavailableError("waiting for a new producer id");
  is_renewing_id_ = true;
  const absl::Status given = co_await GetProducerId(leader->leader);
  is_renewing_id_ = false;
  co_return given;
}

asio::awaitable<absl::Status> Mirror::GetProducerId(BrokerId broker) {
  SLIP_CO_ASSIGN_OR_RETURN(new_producer_, co_await target_admin_.NewProducerId(broker));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Mirror::Refresh() {
  const absl::Status source = co_await source_.Refresh();
  absl::Status target = co_await target_.Refresh();
  if (stopping_) co_return absl::CancelledError("stopped");
  // First of all, because the rest may fail or wait, and running partitions do not depend on it.
  DetachDeletedCopies();
  UseLeaders();
  if (!source.ok()) co_return Annotate(source, "source");
  if (!target.ok()) co_return Annotate(target, "target");
  absl::StatusOr<MirroredTopics> topics = SelectTopics(source_.metadata(), config_);
  if (!topics.ok()) co_return topics.status();
  why_no_topics_.clear();
  if (topics->empty()) {
    absl::StatusOr<std::string> why = ExplainNoTopics(source_.metadata(), config_);
    if (!why.ok()) co_return why.status();
    why_no_topics_ = *std::move(why);
  }
  co_await origins_.Look();
  RemoveCircles(*topics);
  const absl::StatusOr<bool> changed = co_await topics_.Create(WithoutCircles(*topics));
  if (!changed.ok()) co_return changed.status();
  if (*changed) target = co_await target_.Refresh();
  if (!target.ok()) co_return Annotate(target, "target");
  if (stopping_) co_return absl::CancelledError("stopped");  // a reader that began now would never end
  AddPartitions(*topics);
  LeaveOutOthers(*topics);
  ForgetDeleted();
  const absl::Status prepared = co_await PrepareTopics(*topics);
  if (stopping_) co_return absl::CancelledError("stopped");
  UseLeaders();
  co_return prepared;
}

std::string Mirror::GroupId() const {
  if (!config_.group_id.empty()) return config_.group_id;
  return absl::StrCat(kMirrorGroups, "copiers.", source_.metadata().cluster_id, ".", target_.metadata().cluster_id,
                      config_.topic_prefix.empty() ? "" : ".", config_.topic_prefix);
}

void Mirror::Apply(const MirrorConfig& config) {
  config_.topics = config.topics;
  config_.exclude = config.exclude;
  if (config_.groups.size() > 0 && config.groups.size() > 0) {  // copying offsets begins and ends with the run
    config_.groups = config.groups;
    config_.groups_exclude = config.groups_exclude;
  }
  config_.setting_rules = config.setting_rules;
  settings_at_ = {};
  config_.refresh_interval = config.refresh_interval;
  config_.group_interval = config.group_interval;
  readers_.SetRate(config.bytes_per_second);
  if (std::exchange(config_.selection, config.selection) != config.selection && membership_) {
    // First, because partitions that are shared again are no longer copied here.
    if (const absl::StatusOr<MirroredTopics> topics = SelectTopics(source_.metadata(), config_); topics.ok())
      LeaveOutOthers(*topics);
    membership_->ShareAgain();
  }
  WantRefresh();
}

// Groups are done when a pass over them has begun after the last record arrived.
bool Mirror::Done() {
  if (!RecordsAreDone()) return false;
  if (config_.groups.size() == 0) return true;
  if (!last_group_pass_) {
    last_group_pass_ = groups_.passes_begun() + 1;
    groups_.BeginPassSoon();
  }
  return groups_.passes_done() >= *last_group_pass_ && mirror_maker_topics_.has_written_all();
}

bool Mirror::RecordsAreDone() const {
  return has_share() && topics_are_prepared_ && !partitions_.empty() &&
         std::ranges::all_of(partitions_, [](const auto& entry) {
           return entry.second->caught_up() || entry.second->needs_help() || !entry.second->is_copied_here();
         });
}

MirrorTotals Mirror::Totals() const {
  MirrorTotals totals = TotalsOf(partitions_);
  return totals += forgotten_;
}

}  // namespace slipstream
