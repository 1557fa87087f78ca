#include "embed/import/topic_import.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kQuietTrouble{1};  // an election takes less, and is not worth a line
PartitionState StateOfImport(const ImportedPartition& partition, bool waits_for_embedder) {
  if (partition.step == ImportedPartition::Step::kStopped) return PartitionState::kStoppedByGap;
  if (!partition.trouble.ok() && !IsRetriable(partition.trouble)) return PartitionState::kFailed;
  if (partition.is_throttled || (waits_for_embedder && partition.trouble.ok())) return PartitionState::kThrottled;
  const bool has_responded = partition.trouble.ok() && partition.high_watermark >= Offset{0};
  return has_responded ? PartitionState::kFetching : PartitionState::kAwaitingLeader;
}

SubscriptionConfig SubscriptionOf(const ImportConfig& config) {
  const FollowConfig& follow = config.follow;
  const auto has_illegal_name = [](const std::string& name, const TopicMetadata&) {
    return !ValidateTopicName(name).ok();
  };
  return {
      .bootstrap = follow.bootstrap,
      .client = follow.client,
      .selection = {config.topics, config.exclude, follow.partitions, follow.exclude_internal_topics, has_illegal_name},
      .cluster_id = config.cluster_id};
}

}  // namespace

// The embedder stores the marks, as a part of the positions.
class TopicImport::MarksInPositions final : public KeyMarkStore {
 public:
  explicit MarksInPositions(TopicImport& owner) : owner_(owner) {}

  asio::awaitable<absl::StatusOr<KeyMarks>> Read() override {
    KeyMarks marks;
    for (const auto& [name, partition] : owner_.partitions_) marks[name] = partition.position.keys;
    co_return marks;
  }
  asio::awaitable<absl::Status> Write(KeyMarks changed) override {
    for (const auto& [name, mark] : changed) {
      const auto found = owner_.partitions_.find(name);
      if (found == owner_.partitions_.end()) continue;
      found->second.position.keys = mark;
      if (found->second.step != Step::kNew) owner_.intake_.DeliverPosition(found->second);
    }
    co_return absl::OkStatus();
  }

 private:
  TopicImport& owner_;
};

TopicImport::TopicImport(asio::io_context& io, ImportConfig config, ImportPositions positions,
                         std::function<void(BatchDelivery)> deliver, const NoticeReporter::Sink& notice)
    : tasks_(io),
      config_(std::move(config)),
      waiting_(std::move(positions)),
      reporter_(io, notice),
      source_(tasks_, SubscriptionOf(config_), notice),
      tombstones_(io, source_.metadata(), TombstoneOptions(notice)),
      intake_(io, config_, source_.metadata(),
              {std::move(deliver), [this] { source_.RefreshSoon(); }, reporter_, tombstones_}),
      audit_(tasks_, config_, source_, partitions_, reporter_, [this] { return HasReachedGoal(); }),
      report_pause_(tasks_) {
  tasks_.CloseOnCancel(intake_);
  for (const auto& [name, position] : waiting_) source_.Remember(name.topic, position.topic_id);
}

TombstoneWatch::Options TopicImport::TombstoneOptions(const NoticeReporter::Sink& notice) {
  const auto list_copies = [this] {
    std::vector<TombstoneWatch::Copy> copies;
    for (const auto& [name, partition] : partitions_) {
      const bool is_fetching = StateOfImport(partition, intake_.waits_for_embedder()) == PartitionState::kFetching;
      copies.push_back({name, is_fetching && partition.position.offset >= partition.readable_end});
    }
    return copies;
  };
  return {config_.follow.client, config_.accept_keys, std::make_unique<MarksInPositions>(*this), list_copies, notice};
}

asio::awaitable<absl::Status> TopicImport::Run() {
  tasks_.Spawn(tombstones_.Run());
  tasks_.Spawn(ReportTroubles());
  absl::Status result = co_await source_.Run(*this);
  Stop();
  co_await intake_.WaitForEnd();
  co_await tombstones_.Finish();
  co_await tasks_.WaitForAll();
  reporter_.Flush();
  result.Update(FirstGap());
  co_return result;
}

absl::Status TopicImport::FirstGap() const {
  for (const auto& [name, partition] : partitions_)
    if (partition.step == Step::kStopped) return Annotate(partition.trouble, name.ToString());
  return absl::OkStatus();
}

absl::Status TopicImport::FirstLoss() const {
  const absl::Status gap = FirstGap();
  return gap.ok() ? deleted_too_early_ : gap;
}

asio::awaitable<absl::Status> TopicImport::OnRefresh(const SourceUpdate& update) {
  const absl::Status& failure = update.status;
  // The first failure is quiet: a broker may just have closed an idle connection.
  if (update.failures > 1 && std::exchange(reported_failure_, failure.code()) != failure.code())
    reporter_.Report({.kind = NoticeKind::kLeader,
                      .severity = IsRetriable(failure) ? NoticeSeverity::kWarning : NoticeSeverity::kError,
                      .text = absl::StrCat(failure.message(), "; trying again"),
                      .trouble = TroubleOf(failure)});
  if (!failure.ok()) co_return absl::OkStatus();
  reported_failure_ = std::nullopt;
  for (const TopicEvent& event : update.events) {
    if (event.is_listed()) TakeListed(event.topic);
    if (event.kind == TopicEvent::Kind::kForbidden) AddForbidden(event.topic);
    if (event.kind == TopicEvent::Kind::kDeleted) RemoveDeleted(event.topic);
  }
  for (auto& [name, partition] : partitions_) Assign(partition);
  co_return absl::OkStatus();
}

void TopicImport::TakeListed(const std::string& topic) {
  const TopicMetadata& listed = source_.metadata().topics.at(topic);
  const Uuid& id = listed.topic_id;
  for (auto entry = partitions_.lower_bound({topic, 0}); entry != partitions_.end() && entry->first.topic == topic;) {
    ImportedPartition& partition = entry->second;
    const bool has_other_id = partition.step != Step::kStopped && !id.IsZero() && id != partition.source_topic_id;
    if (has_other_id) intake_.Begin(partition, id);
    // A topic that was created again may have fewer partitions.
    const bool is_gone =
        has_other_id && partition.step == Step::kNew && !listed.partitions.contains(entry->first.partition);
    entry = is_gone ? Remove(entry) : std::next(entry);
  }
  for (const auto& [index, leader] : listed.partitions) Add({topic, index}, id);
}

void TopicImport::AddForbidden(const std::string& topic) {
  for (auto next = waiting_.lower_bound({topic, 0}); next != waiting_.end() && next->first.topic == topic;) {
    const ImportPositions::value_type stored = *next++;  // Add takes it away
    Add(stored.first, stored.second.topic_id);
  }
}

void TopicImport::RemoveDeleted(const std::string& topic) {
  const size_t before = partitions_.size();
  for (auto entry = partitions_.lower_bound({topic, 0}); entry != partitions_.end() && entry->first.topic == topic;) {
    const ImportedPartition& partition = entry->second;
    if (partition.position.offset < partition.goal && config_.follow.fetcher.gap_policy == GapPolicy::kStop)
      deleted_too_early_.Update(absl::OutOfRangeError(
          absl::StrCat(entry->first.ToString(), ": gap: deleted at the source before all records were delivered")));
    entry = partition.step == Step::kStopped ? std::next(entry) : Remove(entry);
  }
  if (partitions_.size() < before)
    reporter_.Report({.kind = NoticeKind::kPartition,
                      .severity = NoticeSeverity::kWarning,
                      .text = absl::StrCat("topic ", topic, " was deleted at the source")});
}

void TopicImport::Add(const TopicPartition& name, const Uuid& topic_id) {
  if (name.partition < 0 || !source_.selection().SelectsPartition(name.topic, name.partition)) return;
  const auto [entry, is_new] = partitions_.try_emplace(name, name);
  if (!is_new) return;
  if (const auto stored = waiting_.extract(name)) {
    entry->second.position = stored.mapped();
    entry->second.step = Step::kDelivering;
  }
  intake_.Begin(entry->second, topic_id);
}

TopicImport::Partitions::iterator TopicImport::Remove(Partitions::iterator entry) {
  auto& [name, partition] = *entry;
  partition.cursor.Withdraw();
  if (partition.step != Step::kNew) waiting_[name] = partition.position;
  return partitions_.erase(entry);
}

void TopicImport::Assign(ImportedPartition& partition) {
  // A leader that still responds shows that the metadata is behind.
  if (partition.step == Step::kStopped || intake_.Assign(partition) || partition.cursor.is_fetched()) return;
  source_.RefreshSoon();
  const std::string& topic = partition.name().topic;
  if (source_.FateOf(topic) == TopicFate::kForbidden) return partition.NoteTrouble(source_.Forbidden(topic));
  if (!source_.metadata().LeaderOf(partition.name()))
    return partition.NoteTrouble(absl::UnavailableError("the partition is missing from the source's metadata"));
  partition.NoteTrouble(WithTrouble(absl::UnavailableError("the partition has no leader"), TroubleKind::kNoLeader));
}

asio::awaitable<void> TopicImport::ReportTroubles() {
  while (!tasks_.cancelled()) {
    for (auto& [name, partition] : partitions_) ReportTrouble(partition);
    co_await report_pause_.For(kQuietTrouble);
  }
}

void TopicImport::ReportTrouble(ImportedPartition& partition) {
  const TopicPartition& name = partition.name();
  if (partition.transaction.TakeIfLong())
    reporter_.Report(name, {NoticeKind::kPartition, NoticeSeverity::kWarning, partition.transaction.Describe(name), "",
                            TroubleKind::kOpenTransaction});
  const absl::Status& trouble = partition.trouble;
  if (trouble.ok() || partition.is_trouble_reported || TroubleOf(trouble) == TroubleKind::kNoLeader) return;
  if (std::chrono::steady_clock::now() - partition.trouble_since < kQuietTrouble) return;
  partition.is_trouble_reported = true;
  const bool may_pass = IsRetriable(trouble);
  reporter_.Report(name, {may_pass ? NoticeKind::kLeader : NoticeKind::kPartition,
                          may_pass ? NoticeSeverity::kWarning : NoticeSeverity::kError, std::string(trouble.message()),
                          "trying again", TroubleOf(trouble)});
}

std::string TopicImport::DescribeOpenTransaction() const {
  for (const auto& [name, partition] : partitions_)
    if (partition.transaction.is_open() && partition.position.offset < partition.goal)
      return absl::StrCat(name.ToString(), ": ", partition.transaction.Describe(name));
  return "";
}

bool TopicImport::HasReachedGoal() const {
  return !partitions_.empty() && source_.is_settled() && std::ranges::all_of(partitions_, [](const auto& entry) {
    const ImportedPartition& partition = entry.second;
    return partition.step == Step::kDelivering && partition.trouble.ok() && partition.goal >= Offset{0} &&
           partition.position.offset >= partition.goal;
  });
}

std::vector<PartitionSnapshot> TopicImport::PartitionSnapshots() const {
  std::vector<PartitionSnapshot> snapshots;
  for (const auto& [name, partition] : partitions_) {
    PartitionSnapshot& snapshot = snapshots.emplace_back();
    snapshot.partition = name;
    snapshot.state = StateOfImport(partition, intake_.waits_for_embedder());
    snapshot.cause = TroubleOf(partition.trouble);
    if (const auto leader = source_.metadata().LeaderOf(name); leader && leader->leader >= BrokerId{0})
      snapshot.leader = leader->leader;
    snapshot.log_end_offset = partition.position.offset;
    snapshot.log_start_offset = std::clamp(partition.log_start, Offset{0}, partition.position.offset);
    snapshot.keys_in_doubt = partition.position.keys.is_in_doubt || tombstones_.IsInDoubt(name);
    if (partition.high_watermark < Offset{0}) continue;
    snapshot.high_watermark = partition.high_watermark;
    if (partition.trouble.ok())
      snapshot.lag = std::max<int64_t>(partition.high_watermark - partition.position.offset, 0);
  }
  return snapshots;
}

}  // namespace slipstream
