#include "mirror/mirror.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "log/trouble.h"
#include "mirror/topics/kept_names.h"

namespace slipstream {
namespace {

// Between two looks at the clusters, even if something asks for one at once.
constexpr std::chrono::milliseconds kRefreshPause{100};
// After a refresh that failed, or found that the target is still creating topics.
constexpr std::chrono::milliseconds kRefreshAgain{500};
constexpr std::chrono::milliseconds kLookForEnd{20};
constexpr std::chrono::milliseconds kEndMax{5'000};  // from Stop to the last note
constexpr std::chrono::milliseconds kStartAgain{5'000};
// If the clusters are looked at so often in a row, something is missing for long, such as a partition's leader.
constexpr int kQuickRefreshes = 20;
constexpr std::chrono::milliseconds kSlowRefreshPause{1'000};

}  // namespace

Mirror::Mirror(asio::io_context& io, MirrorConfig config, NoticeSink notice)
    : tasks_(io),
      config_(std::move(config)),
      notice_(std::move(notice)),
      clusters_(io, config_, notice_, [this] { WantRefresh(); }),
      origins_(io, config_, clusters_.source(), clusters_.target(), notice_),
      naming_(config_, notice_),
      control_(io, config_, clusters_, origins_, notice_),
      preparer_(io, config_, clusters_, origins_, partitions_, control_, notice_),
      roster_(io, config_, clusters_, partitions_, control_, preparer_, notice_),
      mirror_maker_topics_(
          io, config_, clusters_.target(), [this] { WantRefresh(); }, notice_),
      groups_(io, config_, clusters_.source(), clusters_.target(),
              {.find =
                   [this](const TopicPartition& name) {
                     const auto found = partitions_.find(name);
                     return found == partitions_.end() ? nullptr : found->second.get();
                   },
               .note_of = [this](const MirroredPartition& partition) { return control_.notes().NoteNow(partition); }},
              mirror_maker_topics_, notice_),
      purges_(io, config_, clusters_, partitions_, control_.notes(), groups_, notice_),
      repair_(io, config_, clusters_, partitions_, control_, notice_),
      wake_(io.get_executor()),
      pause_(io.get_executor()),
      end_pause_(io.get_executor()) {}

Mirror::~Mirror() = default;

asio::awaitable<absl::Status> Mirror::FindClusters() {
  SLIP_CO_RETURN_IF_ERROR(co_await clusters_.Find());
  if (const std::optional<std::string> kept = KeepNamesOfCopies(clusters_.source(), clusters_.target(), config_))
    notice_({.severity = NoticeSeverity::kWarning, .text = *kept});
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Mirror::Begin() {
  SLIP_CO_RETURN_IF_ERROR(co_await FindClusters());
  if (config_.names.has_rules()) {
    SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics topics, co_await LookAtTopics());
    SLIP_CO_RETURN_IF_ERROR(naming_.CheckRules(topics, origins_.NotedOwners()));
  }
  for (;;) {
    const absl::Status given = co_await control_.notes().GetProducerId(BrokerId());
    if (!absl::IsAborted(given) || is_ending()) co_return given;
    co_await pause_.For(kRefreshPause);
  }
}

asio::awaitable<absl::StatusOr<MirroredTopics>> Mirror::LookAtTopics() {
  SLIP_CO_ASSIGN_OR_RETURN(MirroredTopics topics, SelectTopics(clusters_.source(), config_));
  co_await origins_.Look();
  co_await origins_.LookAtTarget();
  std::erase_if(topics, [this](const auto& topic) { return origins_.IsLeftOut(topic.first); });
  co_return topics;
}

asio::awaitable<absl::Status> Mirror::Run(bool until_caught_up) {
  absl::Status result = co_await Begin();
  while (config_.waits_for_clusters && !is_ending() && IsRetriable(result)) {
    clusters_.Report(result);
    co_await pause_.For(kStartAgain);
    if (!is_ending()) result = co_await Begin();
  }
  if (config_.waits_for_clusters && is_ending()) result = absl::OkStatus();
  if (result.ok() && !is_ending()) {
    phase_ = Phase::kRunning;
    control_.Start(tasks_);
    if (config_.groups.size() > 0) tasks_.Spawn(groups_.Run());
    if (config_.mirror_maker.checkpoints || config_.mirror_maker.heartbeats) tasks_.Spawn(mirror_maker_topics_.Run());
    roster_.Start(tasks_);
    if (config_.purged.size() > 0) tasks_.Spawn(purges_.Run());
    if (config_.repaired_keys.size() > 0)
      tasks_.Spawn(repair_.Run(std::bind_front(&TopicPreparer::IsDoneWith, &preparer_)));
    if (!config_.start_at.empty()) co_await LookForEarlierRuns();
    result = co_await RefreshUntilEnd(until_caught_up);
    ReportOtherOffsets();
    if (config_.purged.size() > 0 && result.ok() && !is_ending() && !clusters_.is_replaced()) {
      co_await control_.notes().StoreLast();
      co_await purges_.Follow();
    }
  }
  for (const auto& [name, partition] : partitions_)
    if (result.ok() && partition->needs_help()) result = Annotate(partition->reason(), name.ToString());
  if (result.ok() && clusters_.is_replaced())
    result = Restate(clusters_.trouble(), absl::StatusCode::kFailedPrecondition);
  for (const auto& [name, partition] : partitions_)
    if (partition->is_copied_here()) result.Update(CheckRetention(*partition));
  result.Update(repair_.refusal());
  result.Update(idle_patterns_["--repair-keys"]);
  Stop();
  co_await tasks_.WaitForAll();
  co_return result;
}

asio::awaitable<absl::Status> Mirror::RefreshUntilEnd(bool until_caught_up) {
  auto refresh_at = std::chrono::steady_clock::now();
  int quick_refreshes = 0;  // in a row
  while (!is_ending() && !(until_caught_up && Done())) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(refresh_at - std::chrono::steady_clock::now());
    if (!std::exchange(refresh_wanted_, false) && left.count() > 0) {
      co_await wake_.For(until_caught_up ? std::min(kLookForEnd, left) : left);
      continue;
    }
    const bool had_topics = why_no_topics_.empty();
    const absl::Status refreshed = co_await Refresh();
    if (phase_ != Phase::kClosed) clusters_.Report(refreshed);
    const bool is_unfinished = !refreshed.ok() || roster_.awaits_creation();
    refresh_at = std::chrono::steady_clock::now() +
                 (is_unfinished ? std::min(config_.refresh_interval, kRefreshAgain) : config_.refresh_interval);
    if (until_caught_up && !why_no_topics_.empty()) co_return absl::NotFoundError(why_no_topics_);
    if (const Membership* const group = roster_.membership(); until_caught_up && group != nullptr)
      SLIP_CO_RETURN_IF_ERROR(group->CheckAgreement());
    if (had_topics && !why_no_topics_.empty())
      notice_({.severity = NoticeSeverity::kWarning,
               .text = absl::StrCat(why_no_topics_, "; waiting for a topic that matches")});
    quick_refreshes = refresh_wanted_ ? quick_refreshes + 1 : 0;
    const std::chrono::milliseconds pause = quick_refreshes > kQuickRefreshes ? kSlowRefreshPause : kRefreshPause;
    if (!is_ending()) co_await pause_.For(pause);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Mirror::Refresh() {
  const absl::Status refreshed = co_await clusters_.Refresh();
  if (phase_ == Phase::kClosed) co_return absl::CancelledError("stopped");
  if (clusters_.is_replaced()) {
    const absl::Status replaced =
        Restate(refreshed, absl::StatusCode::kFailedPrecondition,
                absl::StrCat(refreshed.message(),
                             "; nothing is mirrored until that cluster is back, or the mirror is started again"));
    roster_.FailAll(replaced);
    co_return replaced;
  }
  // First of all, because the rest may fail or wait, and running partitions do not depend on it.
  roster_.DetachDeletedCopies();
  control_.UseLeaders();
  SLIP_CO_RETURN_IF_ERROR(refreshed);
  const auto is_read = [this](const TopicPartition& name) {
    return partitions_.contains(name) && partitions_.at(name)->is_copied_here();
  };
  if (const auto notice = leaderless_.Look(clusters_.source(), std::chrono::steady_clock::now(), is_read))
    notice_(*notice);
  SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics selected, SelectTopics(clusters_.source(), config_));
  SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics wanted, co_await LookAtTopics());
  const MirroredTopics topics = copied_ = naming_.Decide(wanted, origins_.NotedOwners());
  MirroredTopics without_circles = topics;
  std::erase_if(without_circles, [this](const auto& topic) { return origins_.CircleOf(topic.first) != Circle::kNone; });
  const bool may_write = roster_.membership() == nullptr || roster_.membership()->agrees_on_names();
  if (may_write) SLIP_CO_RETURN_IF_ERROR(co_await preparer_.Create(without_circles));
  if (phase_ == Phase::kClosed) co_return absl::CancelledError("stopped");
  roster_.Update(topics, naming_.refused());
  SLIP_CO_RETURN_IF_ERROR(CheckPatterns(selected));
  ReportIdlePatterns(selected);
  if (wanted.empty() && !selected.empty() && config_.mirror_maker.source.empty())
    why_no_topics_ = "source: every topic that matches came from the target, and is not copied back";
  if (!may_write) co_return absl::OkStatus();
  const absl::Status prepared = co_await preparer_.Prepare(topics, roster_.membership());
  control_.UseLeaders();
  ReportOtherOffsets();
  co_return prepared;
}

absl::Status Mirror::CheckPatterns(const MirroredTopics& topics) {
  why_no_topics_.clear();
  const bool is_first_time = !std::exchange(patterns_are_checked_, true);
  if (!topics.empty()) return is_first_time ? ReportMisses(clusters_.source(), config_, notice_) : absl::OkStatus();
  if (Totals().partitions > 0) return absl::OkStatus();  // their topics are missing, but not known to be deleted
  SLIP_ASSIGN_OR_RETURN(why_no_topics_, ExplainNoTopics(clusters_.source(), config_));
  return absl::OkStatus();
}

absl::Status Mirror::CheckTopicsOfFlag(const char* flag, const TopicPatterns& patterns,
                                       const MirroredTopics& topics) const {
  // The topic may belong to another flow of the file.
  if (patterns.size() == 0 || !config_.mirror_maker.source.empty()) return absl::OkStatus();
  std::vector<std::string> names;
  for (const auto& [from, to] : topics) names.push_back(from);
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, patterns.FindMisses(names));
  if (misses.empty()) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat(flag, ": no mirrored topic matches '", misses.front(), "'; use its name at the source"));
}

void Mirror::ReportIdlePatterns(const MirroredTopics& topics) {
  for (const auto& [flag, patterns] :
       {std::pair("--repair-keys", &config_.repaired_keys), std::pair("--on-gap", &config_.with_gaps),
        std::pair("--follow-deletes", &config_.purged)})
    if (const absl::Status misses = CheckTopicsOfFlag(flag, *patterns, topics);
        std::exchange(idle_patterns_[flag], misses) != misses && !misses.ok())
      notice_({.severity = NoticeSeverity::kWarning, .text = std::string(misses.message())});
}

asio::awaitable<void> Mirror::LookForEarlierRuns() {
  co_await origins_.LookAtTarget();
  for (const auto& [name, topic] : clusters_.target().topics)
    if (origins_.IsNotedCopy(name)) control_.decider().EndFirstStart();
}

void Mirror::ReportOtherOffsets() {
  std::vector<std::string> topics;
  for (const auto& [name, partition] : partitions_)
    if (partition->has_other_offsets() && with_other_offsets_.insert(name.topic).second) topics.push_back(name.topic);
  if (topics.empty()) return;
  notice_(
      {.text = absl::StrCat(NameSomeTopics(topics), ": records have other offsets at the target; `slipstream mirror ",
                            "translate` converts those that a program keeps outside Kafka")});
}

void Mirror::WantRefresh() {
  refresh_wanted_ = true;
  wake_.Interrupt();
}

void Mirror::Stop() {
  if (is_ending()) return;
  roster_.BeginNothingMore();
  wake_.Interrupt();
  pause_.Interrupt();
  if (std::exchange(phase_, Phase::kEnding) == Phase::kStarting) return Close();
  tasks_.Spawn(CloseLater());
  tasks_.Spawn(NoteAndClose());
}

// So that the next start has nothing to count.
asio::awaitable<void> Mirror::NoteAndClose() {
  co_await control_.EndCopying();
  const bool is_last = roster_.membership() == nullptr || roster_.membership()->is_only_member();
  if (is_last) co_await origins_.StoreEnd(copied_);
  co_await control_.tombstones().Finish();
  end_pause_.Interrupt();
}

asio::awaitable<void> Mirror::CloseLater() {
  co_await end_pause_.For(kEndMax);
  Close();
}

void Mirror::Close() {
  phase_ = Phase::kClosed;
  clusters_.Close();
  groups_.Close();
  purges_.Close();
  repair_.Close();
  mirror_maker_topics_.Close();
  origins_.Close();
  roster_.Close();
  preparer_.Close();
  control_.Close();
}

asio::awaitable<absl::StatusOr<std::vector<PlannedTopic>>> Mirror::Plan(StaleKeySink stale_keys) {
  SLIP_CO_RETURN_IF_ERROR(co_await FindClusters());
  SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics selected, SelectTopics(clusters_.source(), config_));
  SLIP_CO_RETURN_IF_ERROR(CheckPatterns(selected));
  if (selected.empty()) notice_({.severity = NoticeSeverity::kWarning, .text = why_no_topics_});
  origins_.ChangeNothing();
  SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics wanted, co_await LookAtTopics());
  SLIP_CO_RETURN_IF_ERROR(naming_.CheckRules(wanted, origins_.NotedOwners()));
  const MirroredTopics topics = naming_.Decide(wanted, origins_.NotedOwners());
  std::vector<PlannedTopic> plan;
  for (const auto& [from, to] : topics) {
    const auto there = clusters_.target().topics.find(to);
    plan.push_back({from, to, clusters_.source().topics.at(from).partitions.size(),
                    there == clusters_.target().topics.end() ? 0 : there->second.partitions.size()});
  }
  SLIP_CO_RETURN_IF_ERROR(CheckTopicsOfFlag("--repair-keys", config_.repaired_keys, topics));
  for (const PlannedTopic& topic : plan) {
    if (!stale_keys || !config_.repaired_keys.Matches(topic.source).value_or(false)) continue;
    for (int32_t index = 0; std::cmp_less(index, std::min(topic.partitions, topic.target_partitions)); ++index) {
      const TopicPartition source{topic.source, index}, target{topic.target, index};
      SLIP_CO_RETURN_IF_ERROR(co_await repair_.List(source, target, stale_keys));
    }
  }
  Stop();
  co_return plan;
}

absl::StatusOr<size_t> Mirror::SetPaused(const TopicPatterns& topics, bool paused) {
  std::vector<MirroredPartition*> chosen;
  for (const auto& [name, partition] : partitions_) {
    SLIP_ASSIGN_OR_RETURN(const bool matches, topics.Matches(name.topic));
    if (matches && phase_ != Phase::kClosed) chosen.push_back(partition.get());
  }
  for (MirroredPartition* const partition : chosen) control_.SetPaused(*partition, paused);
  if (!paused) control_.UseLeaders();
  return static_cast<size_t>(std::ranges::count_if(chosen, &MirroredPartition::is_copied_here));
}

void Mirror::Apply(const MirrorConfig& config) {
  config_.topics = config.topics;
  config_.exclude = config.exclude;
  if (config_.groups.size() > 0 && config.groups.size() > 0) {  // copying offsets begins and ends with the run
    config_.groups = config.groups;
    config_.groups_exclude = config.groups_exclude;
  }
  config_.setting_rules = config.setting_rules;
  preparer_.CompareSettingsSoon();
  config_.refresh_interval = config.refresh_interval;
  config_.group_interval = config.group_interval;
  control_.pump().SetRate(config.bytes_per_second);
  if (std::exchange(config_.selection, config.selection) != config.selection) {
    patterns_are_checked_ = false;
    roster_.OnSelectionChanged();
  }
  WantRefresh();
}

// Groups are done when a pass over them has begun after the last record arrived.
bool Mirror::Done() {
  if (clusters_.is_replaced()) return true;
  if (!RecordsAreDone()) return false;
  if (config_.groups.size() == 0) return true;
  if (!last_group_pass_) {
    last_group_pass_ = groups_.passes_begun() + 1;
    groups_.BeginPassSoon();
  }
  return groups_.passes_done() >= *last_group_pass_ && mirror_maker_topics_.has_written_all();
}

bool Mirror::RecordsAreDone() {
  if (!has_share() || !preparer_.are_prepared() || partitions_.empty()) return false;
  const auto is_done = [this](const auto& entry) {
    const MirroredPartition& partition = *entry.second;
    return (partition.caught_up() && !repair_.IsDue(partition)) || partition.needs_help() ||
           !partition.is_copied_here();
  };
  auto undone = std::find_if_not(partitions_.lower_bound(last_undone_), partitions_.end(), is_done);
  if (undone == partitions_.end()) undone = std::ranges::find_if_not(partitions_, is_done);
  if (undone == partitions_.end()) return true;
  last_undone_ = undone->first;
  return false;
}

}  // namespace slipstream
