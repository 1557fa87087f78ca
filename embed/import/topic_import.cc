#include "embed/import/topic_import.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "fetcher/client/topic_filter.h"
#include "log/status.h"
#include "session/backoff.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kImportBackoff{50}, kImportBackoffMax{2000};
constexpr std::chrono::seconds kQuietTrouble{1};  // an election takes less, and is not worth a line
PartitionState StateOfImport(const ImportedPartition& partition, bool waits_for_embedder) {
  if (partition.step == ImportedPartition::Step::kStopped) return PartitionState::kStoppedByGap;
  if (!partition.trouble.ok() && !IsRetriable(partition.trouble)) return PartitionState::kFailed;
  if (partition.is_throttled || (waits_for_embedder && partition.trouble.ok())) return PartitionState::kThrottled;
  const bool has_responded = partition.trouble.ok() && partition.high_watermark >= Offset{0};
  return has_responded ? PartitionState::kFetching : PartitionState::kAwaitingLeader;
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
    : io_(io),
      config_(std::move(config)),
      waiting_(std::move(positions)),
      reporter_(io, notice),
      login_(io, config_.follow.client.security, notice),
      cluster_(io, config_.follow.bootstrap, config_.follow.client),
      missing_(io, config_.follow.client, cluster_.metadata(), "source", [this] { RefreshSoon(); }),
      tombstones_(io, cluster_.metadata(), TombstoneOptions(notice)),
      intake_(io, config_, cluster_.metadata(),
              {std::move(deliver), [this] { RefreshSoon(); }, reporter_, tombstones_}),
      refresh_pause_(io.get_executor()),
      report_pause_(io.get_executor()) {}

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
  TaskGroup tasks(io_);
  tasks.Spawn(missing_.Run());
  tasks.Spawn(tombstones_.Run());
  tasks.Spawn(ReportTroubles());
  int failures = 0;  // refreshes in a row that were followed by trouble
  while (!stopped_) {
    has_trouble_ = false;
    const absl::Status refreshed = co_await Refresh();
    if (refreshed.ok()) reported_failure_ = std::nullopt;
    // The first one is quiet: a broker may just have closed an idle connection.
    if (!refreshed.ok() && failures > 0 && !stopped_ &&
        std::exchange(reported_failure_, refreshed.code()) != refreshed.code())
      reporter_.Report({.kind = NoticeKind::kLeader,
                        .severity = IsRetriable(refreshed) ? NoticeSeverity::kWarning : NoticeSeverity::kError,
                        .text = absl::StrCat(refreshed.message(), "; trying again")});
    has_trouble_ = has_trouble_ || !refreshed.ok();
    const auto began = std::chrono::steady_clock::now();
    while (!stopped_) {
      const auto pause = has_trouble_ ? BackoffAfter(failures + 1, kImportBackoff, kImportBackoffMax, kNoJitter)
                                      : config_.follow.client.metadata_max_age;
      const auto left = began + pause - std::chrono::steady_clock::now();
      if (left.count() <= 0) break;
      co_await refresh_pause_.For(left);
    }
    const bool was_calm = std::chrono::steady_clock::now() - began > 2 * kImportBackoffMax;
    failures = has_trouble_ && !was_calm ? failures + 1 : 0;
  }
  co_await intake_.WaitForEnd();
  co_await tombstones_.Finish();
  co_await tasks.WaitForAll();
  reporter_.Flush();
  co_return FirstGap();
}

absl::Status TopicImport::FirstGap() const {
  for (const auto& [name, partition] : partitions_)
    if (partition.step == Step::kStopped) return Annotate(partition.trouble, name.ToString());
  return absl::OkStatus();
}

void TopicImport::Stop() {
  if (std::exchange(stopped_, true)) return;
  cluster_.Close();
  missing_.Close();
  intake_.Close();
  refresh_pause_.Interrupt();
  report_pause_.Interrupt();
}

void TopicImport::RefreshSoon() {
  if (!std::exchange(has_trouble_, true)) refresh_pause_.Interrupt();
}

asio::awaitable<absl::Status> TopicImport::Refresh() {
  SLIP_CO_RETURN_IF_ERROR(co_await cluster_.Refresh());
  if (stopped_) co_return absl::OkStatus();
  const ClusterMetadata& source = cluster_.metadata();
  if (source.cluster_id != config_.cluster_id)
    co_return OtherClusterError(config_.follow.bootstrap.front(), source.cluster_id, config_.cluster_id);
  RemoveDeleted();
  absl::Status status = AddNew();
  if (!std::exchange(has_explained_, true)) status.Update(ExplainMisses());
  for (auto& [name, partition] : partitions_) Assign(partition);
  const auto is_read = [this](const TopicPartition& name) { return partitions_.contains(name); };
  reporter_.ReportIfAny(leaderless_.Look(source, std::chrono::steady_clock::now(), is_read));
  co_return status;
}

// Also notices topics that have another id than before.
void TopicImport::RemoveDeleted() {
  std::set<std::string> missing, deleted;
  for (auto next = partitions_.begin(); next != partitions_.end();) {
    const auto entry = next++;
    auto& [name, partition] = *entry;
    if (partition.step == Step::kStopped) continue;
    const auto topic = cluster_.metadata().topics.find(name.topic);
    if (topic == cluster_.metadata().topics.end()) {
      const bool is_deleted = missing_.FateOf(name.topic) == TopicFate::kDeleted;
      (is_deleted ? deleted : missing).insert(name.topic);
      if (!is_deleted) continue;
    } else {
      const Uuid& id = topic->second.topic_id;
      if (id.IsZero() || id == partition.source_topic_id) continue;
      intake_.Begin(partition, id);
      // A topic that was created again may have fewer partitions.
      if (partition.step != Step::kNew || topic->second.partitions.contains(name.partition)) continue;
    }
    partition.cursor.Withdraw();
    if (partition.step != Step::kNew) waiting_[name] = partition.position;
    partitions_.erase(entry);
  }
  missing_.Watch(missing);
  for (const std::string& topic : deleted)
    reporter_.Report({.kind = NoticeKind::kPartition,
                      .severity = NoticeSeverity::kWarning,
                      .text = absl::StrCat("topic ", topic, " was deleted at the source")});
}

absl::Status TopicImport::AddNew() {
  const FollowConfig& follow = config_.follow;
  const TopicFilter filter{config_.topics, config_.exclude};
  for (const auto& [topic, metadata] : cluster_.metadata().topics) {
    if ((follow.exclude_internal_topics && IsInternal(topic, metadata)) || !ValidateTopicName(topic).ok()) continue;
    SLIP_ASSIGN_OR_RETURN(const bool matches, filter.Matches(topic));
    if (!matches) continue;
    const auto named = follow.partitions.find(topic);
    for (const auto& [index, leader] : metadata.partitions) {
      if (index < 0 || (named != follow.partitions.end() && !named->second.contains(index))) continue;
      const TopicPartition name{topic, index};
      const auto [entry, is_new] = partitions_.try_emplace(name, name);
      if (!is_new) continue;
      if (const auto stored = waiting_.extract(name)) {
        entry->second.position = stored.mapped();
        entry->second.step = Step::kDelivering;
      }
      intake_.Begin(entry->second, metadata.topic_id);
    }
  }
  return absl::OkStatus();
}

absl::Status TopicImport::ExplainMisses() {
  TopicNames names;
  for (const auto& [topic, metadata] : cluster_.metadata().topics)
    (config_.follow.exclude_internal_topics && IsInternal(topic, metadata) ? names.internal : names.offered)
        .push_back(topic);
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, config_.topics.ExplainMisses(names));
  for (const std::string& miss : misses) reporter_.Report({.severity = NoticeSeverity::kWarning, .text = miss});
  return absl::OkStatus();
}

void TopicImport::Assign(ImportedPartition& partition) {
  // A leader that still responds shows that the metadata is behind.
  if (partition.step == Step::kStopped || intake_.Assign(partition) || partition.cursor.is_fetched()) return;
  has_trouble_ = true;
  const std::string& topic = partition.name().topic;
  if (missing_.FateOf(topic) == TopicFate::kForbidden) return partition.NoteTrouble(missing_.Forbidden(topic));
  if (!cluster_.metadata().LeaderOf(partition.name()))
    return partition.NoteTrouble(absl::UnavailableError("the source does not list it now"));
  partition.NoteTrouble(WithTrouble(absl::UnavailableError("it has no leader"), TroubleKind::kNoLeader));
}

asio::awaitable<void> TopicImport::ReportTroubles() {
  while (!stopped_) {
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

bool TopicImport::CaughtUp() const {
  return !partitions_.empty() && std::ranges::all_of(partitions_, [](const auto& entry) {
    const ImportedPartition& partition = entry.second;
    return partition.step == Step::kDelivering && partition.trouble.ok() && partition.first_end >= Offset{0} &&
           partition.position.offset >= partition.first_end;
  });
}

std::vector<PartitionSnapshot> TopicImport::PartitionSnapshots() const {
  std::vector<PartitionSnapshot> snapshots;
  for (const auto& [name, partition] : partitions_) {
    PartitionSnapshot& snapshot = snapshots.emplace_back();
    snapshot.partition = name;
    snapshot.state = StateOfImport(partition, intake_.waits_for_embedder());
    snapshot.cause = TroubleOf(partition.trouble);
    if (const auto leader = cluster_.metadata().LeaderOf(name); leader && leader->leader >= BrokerId{0})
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
