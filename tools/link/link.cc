#include "tools/link/link.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/deletion_settings.h"
#include "tools/link/proof/link_audit.h"
#include "tools/link/topics/source_identity.h"
#include "tools/link/topics/source_settings.h"
#include "tools/mirror/source_consumer.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kGiveAwayPause{200};  // between two tries to hand partitions over
constexpr std::chrono::seconds kLookAnyway{1};            // at all partitions, if nothing changes in the cluster
// The target's metadata may change a thousand times a second. So a look at all partitions or topics is followed by this
// pause for each of them.
constexpr std::chrono::microseconds kPausePerLook{20};
constexpr std::chrono::seconds kFindClusterAgain{1}, kRefreshPatience{60};

SubscriptionConfig SubscriptionOfLink(const LinkConfig& config) {
  SubscriptionConfig subscription = SubscriptionOf(config);
  subscription.pause_min = std::chrono::milliseconds(500);  // each refresh also places the topics at the target
  return subscription;
}

}  // namespace

Link::Link(const LinkParts& parts, LinkConfig config, NoticeSink notice)
    : parts_(parts),
      config_(std::move(config)),
      notice_(std::move(notice)),
      tasks_(parts.io),
      leadership_(parts.self, parts.member.image(), parts.catalog, parts.linked, config_.failback,
                  [this] { return source_.metadata().cluster_id; }),
      source_(tasks_, SubscriptionOfLink(config_), notice_),
      target_(tasks_, config_, parts.member, source_.metadata(), parts.linked, notice_,
              [this] { source_.RefreshSoon(); }),
      source_partitions_(tasks_, config_.source.client, source_.metadata(), "source"),
      partitions_(leadership_, target_, config_.failback, notice_,
                  [this] {
                    parts_.member.replicas()->OnLeadsAloneChanged();
                    source_.RefreshSoon();  // which gives the topic away
                  }),
      tombstones_(
          parts.io, source_.metadata(),
          {config_.source.client, config_.accepted_keys, std::make_unique<KeyMarkFile>(parts.logs.online_directories()),
           [this] { return ListCopies(); }, notice_}),
      records_(tasks_, config_, source_.metadata(), leadership_, partitions_, LinkedLogWriter(parts.queue, parts.logs),
               tombstones_, notice_, [this] { source_.RefreshSoon(); }),
      purged_gaps_(tasks_, config_, source_.metadata(), notice_, [this] { return ListCopiedGroups(); }),
      positions_(tasks_, config_, source_.metadata(), source_partitions_, leadership_, partitions_, records_,
                 tombstones_, purged_gaps_),
      ends_(tasks_, source_.metadata(), source_partitions_, partitions_),
      topics_(config_, source_, target_, parts.member.image(), parts.linked, leadership_, partitions_, notice_),
      promoted_watch_(tasks_, config_, source_.metadata(), parts.linked, notice_,
                      [this] { return parts_.catalog.cluster_id(); }),
      schemas_(tasks_, config_, notice_),
      audits_(tasks_, notice_),
      source_failure_(notice_, "the source does not respond, nothing new is copied"),
      target_failure_(
          notice_,
          "the target does not respond, so the link cannot create topics or hand them over to the target's brokers"),
      wake_(tasks_) {}

Link::~Link() = default;

void Link::Become(Phase next) {
  SLIP_CHECK_EQ(static_cast<int>(next), static_cast<int>(phase_) + 1);
  phase_ = next;
}

Link& Link::WithSource() {
  SLIP_CHECK(has_source());
  return *this;
}

asio::awaitable<absl::Status> Link::Run() {
  result_ = co_await FindTarget();
  if (has_target() && !stopping()) tasks_.Spawn(FollowSource());
  TellOfBegunCutOver();
  TellOfFinishedTopics();
  parts_.member.OnClusterChanged([this] {
    wake_.Interrupt();
    source_.Wake();
  });
  if (has_target()) co_await TendTarget();
  parts_.member.OnClusterChanged([] {});
  Stop();
  co_await tombstones_.Finish();
  co_await records_.WaitForFetches();
  co_await tasks_.WaitForAll();
  co_return result_;
}

asio::awaitable<absl::Status> Link::FindTarget() {
  absl::Status found = co_await target_.Find();
  // After a power cut this broker may be the first one: the only one that has the copies.
  while (!found.ok() && !absl::IsUnauthenticated(found) && !stopping() && !parts_.linked.topics().empty()) {
    target_failure_.Note(found);
    co_await wake_.For(kFindClusterAgain);
    if (stopping()) co_return absl::OkStatus();
    found = co_await target_.Find();
  }
  if (found.ok()) Become(Phase::kFindingSource);
  co_return found;
}

// The first run ends if there is no source. Later ones lead their copies, which others can read, and go on trying.
asio::awaitable<absl::Status> Link::FindSource() {
  const bool is_first_run = parts_.linked.topics().empty();
  const ClusterClient::TroubleSink trouble = [this](const absl::Status& why) { source_failure_.Note(why); };
  InterruptibleSleep pause(tasks_);
  absl::Status found = co_await source_.Find(trouble);
  while (!found.ok()) {
    if (is_first_run || absl::IsUnauthenticated(found) || stopping()) co_return Annotate(found, "source");
    source_failure_.Note(found);
    if (co_await pause.For(kFindClusterAgain)) found = co_await source_.Find(nullptr);
  }
  SLIP_CO_RETURN_IF_ERROR(CheckSourceIsNotTarget(source_.metadata(), parts_.catalog.cluster_id()));
  if (is_first_run) SLIP_CO_RETURN_IF_ERROR(topics_.CheckRules());
  if (is_first_run) SLIP_CO_RETURN_IF_ERROR(co_await schemas_.CopyFirst());
  topics_.RememberCopies();
  // Here, because Subscription::Run would end with this error, and nobody would lead the copies.
  const absl::Status checked = co_await source_.CheckSelection(/*needs_topics=*/false);
  source_failure_.Note(checked);
  co_return absl::OkStatus();
}

asio::awaitable<void> Link::FollowSource() {
  absl::Status result = co_await FindSource();
  if (stopping()) co_return;
  if (result.ok()) {
    StartWithSource();
    result = co_await source_.Run(*this);
  }
  result_ = result;
  Stop();
}

void Link::StartWithSource() {
  mirror_maker_topics_.emplace(
      tasks_, config_, target_.metadata(), [] {}, notice_);
  const CopyLookup copies{.find =
                              [this](const TopicPartition& name) {
                                const auto copied = partitions().find(name);
                                const bool is_copied = copied != partitions().end() &&
                                                       !parts_.linked.IsPromoted(copied->second->copy.target.topic);
                                return !is_copied ? nullptr : &copied->second->copy;
                              },
                          // A link does not store where its failback began.
                          .failover_end =
                              [this](const MirroredPartition& partition) {
                                return leadership_.WasTakenOver(partition.target.topic) ? partition.copied_to
                                                                                        : Offset();
                              }};
  groups_.emplace(tasks_, config_, source_.metadata(), target_.metadata(), copies, *mirror_maker_topics_, notice_);
  settings_.emplace(
      tasks_, config_, source_.metadata(), target_.metadata(), parts_.linked,
      [this](const std::string& copy) { return MayChangeSettings(copy); }, notice_);
  tasks_.Spawn(settings_->Run());
  tasks_.Spawn(target_.notes().Run());
  tasks_.Spawn(promoted_watch_.Run());
  tasks_.Spawn(tombstones_.Run());
  tasks_.Spawn(schemas_.Run());
  Become(Phase::kLinked);
  if (copies_groups()) tasks_.Spawn(groups_->Run());
  tasks_.Spawn(audits_.Run([this] { return Audit(); }, config_.intervals.refresh));
}

asio::awaitable<std::optional<AuditReport>> Link::Audit() {
  const auto is_cutting_over = [this] { return leadership_.is_ending() || !leadership_.paused().empty(); };
  if (!has_partitions_ || is_cutting_over()) co_return std::nullopt;
  if (parts_.linked.topics().empty() && std::chrono::steady_clock::now() < audit_empty_at_) co_return std::nullopt;
  const size_t promoted = parts_.linked.promoted().size();
  LinkAudit audit(parts_, *this, LinkAuditOrder());
  AuditReport report = co_await audit.Run();
  if (is_cutting_over() || parts_.linked.promoted().size() != promoted) co_return std::nullopt;
  // A failback may not have decided on any topic yet.
  const auto is_empty = [](const AuditItem& item) { return item.name.empty() && item.cause == Cause::kFlag; };
  if (config_.failback && std::ranges::all_of(report.items(), is_empty)) {
    audit_empty_at_ = std::chrono::steady_clock::now() + config_.intervals.refresh;
    co_return std::nullopt;
  }
  co_return report;
}

const DescribedSettings* Link::FindSourceSettings(const std::string& copy) const {
  if (!settings_) return nullptr;
  const auto found = settings_->known().find(copy);
  return found == settings_->known().end() ? nullptr : &found->second;
}

Admin::SettingChanges Link::FindUnprotected() const {
  Admin::SettingChanges changes;
  const ClusterImage& image = parts_.member.image();
  for (const auto& [copy, link] : parts_.linked.topics()) {
    // The image has the settings of a topic that is taken over once it has this broker as a replica.
    const AssignedPartition* const first = image.Find(TopicPartition{copy, 0});
    if (!IsCopying(copy) || first == nullptr || !first->HasReplica(parts_.self)) continue;
    if (auto wanted = SettingsToPutBack(image.OwnSettingsOf(copy), FindSourceSettings(copy)); !wanted.empty())
      changes[copy] = std::move(wanted);
  }
  return changes;
}

asio::awaitable<void> Link::ProtectCopies() {
  co_await target_turn_.Take();
  const TurnRelease release(target_turn_);
  if (stopping()) co_return;
  is_placing_ = true;
  Admin::SettingChanges changes = FindUnprotected();
  const auto may_have_had_records = [this](const std::string& copy) {
    const ClusterTopic* const topic = parts_.member.image().FindTopic(copy);
    return topic == nullptr || std::ranges::any_of(topic->partitions, [this](const auto& partition) {
             const HostedPartition* const hosted = Led(partition.second.partition);
             return hosted == nullptr || hosted->log.log_end_offset() > Offset{0};
           });
  };
  std::vector<std::string> overcompacted;
  for (const auto& [copy, settings] : changes) {
    const DescribedSettings* const source = FindSourceSettings(copy);
    if (source != nullptr && !IsCompacted(*source) && !parts_.linked.Of(copy).is_overcompacted &&
        IsCompacting(parts_.member.image().SettingsOf(copy)[kCleanupPolicy]) && may_have_had_records(copy))
      overcompacted.push_back(copy);
  }
  ReportOvercompacted(overcompacted, parts_.linked, notice_);
  const absl::Status changed = co_await target_.placement().PutSettingsBack(std::move(changes));
  is_placing_ = false;
  if (!stopping()) target_failure_.Note(changed);
}

asio::awaitable<void> Link::TendTarget() {
  auto place_at = std::chrono::steady_clock::time_point::min(), protect_at = place_at;
  while (!stopping()) {
    // At once: the next retention check of any replica may delete records.
    std::chrono::nanoseconds pause = kLookAnyway;
    if (const auto now = std::chrono::steady_clock::now(); now < protect_at) {
      pause = protect_at - now;
    } else if (FindUnprotected().empty()) {
      protect_at = now + std::ssize(parts_.linked.topics()) * kPausePerLook;
    } else {
      co_await ProtectCopies();
      protect_at = std::chrono::steady_clock::now() + kLookAnyway;
    }
    leadership_.ForgetUnlinked();
    const bool hands_over =
        leadership_.is_ending() || !leadership_.given_away().empty() || !parts_.linked.wanted_replicas().empty();
    if (hands_over) co_await HandOver();
    if (!has_source() && std::chrono::steady_clock::now() >= place_at) {
      ForgetPromoted();
      co_await PlaceTopics(MirroredTopics());
      place_at = std::chrono::steady_clock::now() + config_.intervals.refresh;
    }
    // GiveCopiesAway may have been called meanwhile.
    if (hands_over || !leadership_.given_away().empty()) pause = kGiveAwayPause;
    co_await wake_.For(pause);
  }
}

asio::awaitable<void> Link::HandOver() {
  co_await target_turn_.Take();
  const TurnRelease release(target_turn_);
  absl::Status at_target;
  if (leadership_.is_ending() && !gives_all_copies_away()) at_target = co_await target_.placement().ClaimLeadership();
  if (at_target.ok()) at_target = co_await target_.placement().GiveAway(leadership_.given_away());
  if (!stopping()) target_failure_.Note(at_target);
}

asio::awaitable<void> Link::WatchLoss(TaskGroup& owner, LossWatch::FindPosition find_position) {
  return loss_.emplace(owner, config_.source.client, source_, std::move(find_position), notice_).Run();
}

int64_t Link::CountUncopied() {
  if (!loss_) return 0;
  int64_t offsets = 0;
  for (const auto& [name, deleted] : loss_->Look().deleted) offsets += deleted.offsets;
  for (const auto& [name, partition] : partitions()) offsets += IsLinked(*partition) ? loss_->CountUncopied(name) : 0;
  return offsets;
}

asio::awaitable<absl::Status> Link::OnRefresh(const SourceUpdate& update) {
  if (leadership_.is_ending()) co_return absl::OkStatus();
  source_failure_.Note(update.status);
  if (update.turned_away) target_.TurnToAnother();  // the doubt may be about either cluster
  ForgetPromoted();
  const MirroredTopics topics = topics_.NameTopics();
  for (const auto& [name, partition] : partitions())
    if (partition->copy.state() == MirrorState::kRunning && !leadership_.IsHeld(partition->copy.target.topic))
      records_.Fetch(*partition);
  // Placing a topic may ask the source, and a failover would have to wait for these requests.
  MirroredTopics to_place = update.status.ok() ? topics : MirroredTopics();
  co_await PlaceTopics(std::move(to_place));
  if (stopping() || leadership_.is_ending()) co_return absl::OkStatus();
  topics_.AddPartitions(topics_.WithoutHeld(topics));
  topics_.StopMissing(/*source_responds=*/update.status.ok());
  has_partitions_ = true;
  co_return absl::OkStatus();
}

asio::awaitable<std::chrono::nanoseconds> Link::BetweenRefreshes() {
  if (leadership_.is_ending()) co_return kLookAnyway;
  const auto now = std::chrono::steady_clock::now();
  if (now < look_at_) co_return look_at_ - now;
  look_at_ = now + std::ssize(partitions()) * kPausePerLook;
  positions_.BeginWhereLeading();
  ends_.AskLeaders();
  parts_.linked.SetTroubles(partitions_.FindTroubles(parts_.linked)).IgnoreError();  // the next look tries again
  parts_.linked.NoteOvercompacted({}).IgnoreError();                                 // repeats a write that has failed
  co_return kLookAnyway;
}

asio::awaitable<void> Link::PlaceTopics(MirroredTopics topics) {
  co_await target_turn_.Take();
  const TurnRelease release(target_turn_);
  if (stopping() || leadership_.is_ending()) co_return;
  is_placing_ = true;
  absl::Status at_target = co_await target_.Refresh();
  topics = topics_.WithoutHeld(std::move(topics));
  if (at_target.ok() && !topics.empty()) at_target = co_await target_.placement().Create(topics);
  if (at_target.ok()) at_target = co_await target_.placement().ClaimLeadership();
  if (at_target.ok()) at_target = co_await target_.placement().GiveAway(leadership_.given_away());
  is_placing_ = false;
  if (!stopping()) target_failure_.Note(at_target);
}

std::vector<TombstoneWatch::Copy> Link::ListCopies() const {
  std::vector<TombstoneWatch::Copy> copies;
  for (const auto& [name, partition] : partitions()) copies.push_back({name, partition->copy.has_everything()});
  return copies;
}

// A topic that was taken over goes back as it was if it turns out to be no copy, until the link has written to it.
bool Link::MayChangeSettings(const std::string& copy) const {
  const AssignedPartition* const first = parts_.member.image().Find(TopicPartition{copy, 0});
  if (!IsCopying(copy) || first == nullptr || !first->HasReplica(parts_.self)) return false;  // it may be another's
  return !parts_.linked.WasTakenOver(copy) || partitions_.HasChanged(parts_.linked.Find(copy)->source_topic);
}

void Link::TellOfBegunCutOver() {
  std::vector<std::string> begun;
  for (const auto& [name, topic] : parts_.linked.promoted())
    if (parts_.linked.StateOf(name) == LinkState::kPromoting) begun.push_back(name);
  if (parts_.linked.has_cut_over_begun())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = "a cut-over has begun here: run slipstream mirror promote again to finish it"});
  else if (!begun.empty())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the cut-over of ", NameSomeTopics(begun),
                                  " has begun: run slipstream mirror promote --topic again to finish it")});
}

void Link::TellOfFinishedTopics() {
  std::vector<std::string> finished;
  for (const auto& [name, topic] : parts_.linked.finished())
    if (IsFinished(name) && !IsLinked(name) && IsWanted(topic.link.source_topic, config_).value_or(true))
      finished.push_back(name);
  if (!finished.empty())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the cut-over of ", NameSomeTopics(finished), " is complete, so these topics ",
                                  "are not copied any more; stop the link unless it copies other topics")});
}

std::set<std::string> Link::ListCopiedGroups() const {
  std::set<std::string> names;
  if (!groups_) return names;
  for (const auto& [name, group] : groups_->groups()) names.insert(name);
  return names;
}

void Link::ForgetPromoted() {
  partitions_.ForgetPromoted(parts_.linked);
  std::vector<std::string> deleted;
  for (const auto& [name, topic] : parts_.linked.promoted())
    if (parts_.linked.StateOf(name) == LinkState::kPromoted &&
        parts_.member.image().FindTopic(topic.topic_id) == nullptr)
      deleted.push_back(name);
  parts_.linked.BecomeForgotten(deleted).IgnoreError();  // the next refresh tries again
}

asio::awaitable<absl::Status> Link::RefreshSource() {
  SLIP_CHECK(has_source() && HasStoppedCopying(/*awaits_source=*/true));
  source_.client().TurnToAnother();  // the present broker may have been fenced since it was chosen
  return source_.AwaitRefresh(kRefreshPatience);
}

void Link::PauseCopying(ChosenCopies copies) {
  leadership_.Pause(std::move(copies));
  for (const auto& [name, partition] : partitions())
    if (leadership_.paused().Has(partition->copy.target.topic)) partition->Detach();
  parts_.member.replicas()->OnLeadsAloneChanged();
}

bool Link::HasStoppedCopying(bool awaits_source) const {
  if (is_placing_ || (settings_ && settings_->is_changing_copies())) return false;
  return std::ranges::none_of(partitions(), [this, awaits_source](const auto& entry) {
    const LinkedPartition& partition = *entry.second;
    return leadership_.paused().Has(partition.copy.target.topic) &&
           (partition.is_appending || partition.is_setting_position || (awaits_source && partition.is_searching));
  });
}

void Link::ResumeCopying() {
  const ChosenCopies paused = leadership_.EndPause();
  ForgetPromoted();
  if (leadership_.is_ending()) return;
  parts_.member.replicas()->OnLeadsAloneChanged();
  for (const auto& [name, partition] : partitions())
    if (paused.Has(partition->copy.target.topic) && !partition->copy.needs_help() && partition->copy.is_copied_here())
      partition->SearchAgain(absl::OkStatus());
  source_.RefreshSoon();
}

void Link::GiveCopiesAway(const ChosenCopies& copies) {
  leadership_.GiveAway(copies);
  wake_.Interrupt();
}

}  // namespace slipstream
