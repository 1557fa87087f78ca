#include "embed/table/table_applier.h"

#include <absl/strings/str_cat.h>

#include <exception>
#include <future>
#include <utility>

#include "embed/replicas/without_exceptions.h"
#include "log/base/advice.h"
#include "log/base/status.h"
#include "slipstream/records.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kAtOnce{0};
constexpr std::chrono::milliseconds kPollInterval{50};  // for changes that end no waiting read, such as a first role
constexpr std::chrono::milliseconds kRecordsWait{1'000};
constexpr std::chrono::milliseconds kAfterFailure{1'000};

}  // namespace

TableApplier::TableApplier(TableLog log, TableStore& store, TableThreads& threads, Listener listener)
    : partition_(store.position().partition),
      log_(log),
      store_(store),
      tasks_(threads),
      listener_(std::move(listener)),
      status_(TableIsLoading(partition_)) {}

// The threads of RocksDB inherit the blocked signals from the thread that opens it.
Replicas::Status TableApplier::Start() {
  std::promise<Replicas::Status> opened;
  tasks_.Post([&] { opened.set_value(WithoutExceptions([this] { return ToStatus(OpenStore()); })); });
  Replicas::Status status = opened.get_future().get();
  if (status.ok()) tasks_.Post([this] { Begin(); });
  return status;
}

void TableApplier::ReportDamage(absl::Status damage) {
  const std::lock_guard guard(damage_mutex_);
  damage_ = std::move(damage);
}

// Runs a part of a step. If that ends the step, the next one follows.
void TableApplier::Run(const std::function<std::optional<Pause>()>& part) {
  listener_.fitness.SetBusy(true);
  std::optional<Pause> pause;
  try {
    pause = part();
  } catch (const std::exception& thrown) {
    store_.Close();  // it may have half a batch in memory
    pause = FailOnStore(absl::InternalError(thrown.what()));
  }
  listener_.fitness.SetBusy(false);

  if (status_.code == Replicas::Code::kClosed) {
    store_.Close();
    return store_.Unlock();
  }
  // Never in the past, so that a table that loads lets the others on its threads take their turns.
  if (pause) tasks_.Post([this] { Begin(); }, std::max(step_began_ + *pause, std::chrono::steady_clock::now()));
}

void TableApplier::Begin() {
  step_began_ = std::chrono::steady_clock::now();
  Run([this] { return BeginRead(); });
}

absl::Status TableApplier::OpenStore() {
  absl::Status opened = store_.Open();
  if (absl::IsDataLoss(opened)) {
    SLIP_RETURN_IF_ERROR(Discard(Explain(opened).fact));  // its advice is for other files
    opened = store_.Open();
  }
  Publish();
  return opened;
}

std::optional<TableApplier::Pause> TableApplier::BeginRead() {
  absl::Status damage;
  {
    const std::lock_guard guard(damage_mutex_);
    damage = damage_;
  }
  if (const absl::Status discarded = damage.ok() ? damage : Discard(damage.message()); !discarded.ok())
    return FailOnStore(discarded);
  if (const absl::Status opened = store_.is_open() ? absl::OkStatus() : OpenStore(); !opened.ok())
    return FailOnStore(opened);
  store_.Tidy();

  // The first read in each leader epoch begins with the last batch that the table has, to compare it.
  const TablePosition& position = store_.position();
  const Step step{.compares = !checked_in_ && position.last_batch >= Offset{0},
                  .waits = is_at_end_ && checked_in_ >= LeaderEpoch{0}};
  TableLog::Request request{.from = step.compares ? position.last_batch : position.next,
                            .leader_epoch = checked_in_.value_or(LeaderEpoch{}),
                            .wants_leaders_end = !has_caught_up_};
  if (step.waits) request.wait = has_caught_up_ ? kRecordsWait : kPollInterval;
  is_at_end_ = false;

  // The shard's thread must not use `this`: the table may be gone by then.
  log_.Read(position, request, [this, step, tasks = tasks_](TableLog::Result& result) {
    tasks.Post([this, step, read = std::move(result)] { Run([&] { return EndRead(step, read); }); });
  });
  return std::nullopt;
}

TableApplier::Pause TableApplier::EndRead(const Step& step, const TableLog::Result& read) {
  const TablePosition position = store_.position();
  if (step.waits && !read.status.ok()) return kAtOnce;  // its facts may be those before the wait
  if (read.status.kafka_error == static_cast<int16_t>(KafkaError::kReplicaNotAvailable)) return kPollInterval;

  has_replica_ = read.facts && !read.facts->topic_id.IsZero();
  if (!read.facts && read.status.code != Replicas::Code::kNotLeader) return Fail(read.status);
  if (!has_replica_) return Fail(ToStatus(KafkaError::kUnknownTopicOrPartition, partition_));

  const TableLogFacts& log = *read.facts;
  CheckRetention(log);
  if (const char* const why = FindBreak(position, log)) return Rebuild(why, log);
  if (log.start > position.next)
    return Fail(TableError(partition_, Replicas::Code::kOutOfRange, KafkaError::kOffsetOutOfRange,
                           absl::StrCat("it needs the records from offset ", position.next.value,
                                        " on, but the log has deleted those below ", log.start.value)));

  if (checked_in_ && checked_in_ != log.leader_epoch) return SetChecked(std::nullopt);
  if (step.compares && log.start > position.last_batch) return SetChecked(log.leader_epoch);  // the batch is deleted
  if (!read.status.ok()) return Fail(read.status);
  if (step.compares && BeginsWithOtherBatch(position, read.fetched.records.batches))
    return Rebuild("the log has other records at the same offsets", log);

  // After a crash the high watermark may be below that batch for a while.
  if (!checked_in_ && log.last_stable > position.last_batch) checked_in_ = log.leader_epoch;
  const bool could_wait = checked_in_ >= LeaderEpoch{0};
  const Pause pause = Apply(read);
  const bool is_idle = is_at_end_ && store_.position().next == position.next && (step.waits || !could_wait);
  return is_idle ? kPollInterval : pause;
}

// The table keeps applying records, so that it serves at once if the settings are corrected in time.
void TableApplier::CheckRetention(const TableLogFacts& log) {
  if (log.leader_epoch < LeaderEpoch{0}) return;
  if (std::exchange(is_refused_, log.RefusesTable()) || !is_refused_) return;
  listener_.notice(
      {.severity = NoticeSeverity::kError, .text = TableIsRefused(partition_).message, .partitions = {partition_}});
}

TableApplier::Pause TableApplier::Apply(const TableLog::Result& read) {
  const TablePosition& position = store_.position();
  const std::vector<std::byte>& batches = read.fetched.records.batches;
  StateBatch changes;
  uint64_t records = 0;
  RecordReader reader(batches, position.next.value, read.fetched.aborted);
  for (RecordReader::Record record; reader.Next(record); ++records) {
    const auto view = [](std::string_view text) { return absl::string_view(text.data(), text.size()); };
    if (record.key)
      store_.AddChange(changes, view(*record.key), record.value ? std::optional(view(*record.value)) : std::nullopt);
  }
  if (!reader.error().empty())
    return Fail(TableError(partition_, Replicas::Code::kFailed, KafkaError::kCorruptMessage, reader.error()));

  const TablePosition advanced = AdvancePosition(position, *read.facts, batches);
  const absl::Status applied = advanced == position ? absl::OkStatus() : store_.Apply(std::move(changes), advanced);
  if (!applied.ok()) return FailOnStore(applied);

  status_ = {};
  counts_.records += records;
  is_at_end_ = advanced.next >= read.facts->last_stable;
  has_caught_up_ = advanced.serves() && (has_caught_up_ || HasCaughtUp(advanced, *read.facts));
  Publish();
  return kAtOnce;
}

// A table that cannot be built again stays on the disk, since a follower's log may continue it later.
TableApplier::Pause TableApplier::Rebuild(absl::string_view why, const TableLogFacts& log) {
  if (log.start > Offset{0})
    return Fail(TableError(
        partition_, Replicas::Code::kOutOfRange, KafkaError::kOffsetOutOfRange,
        absl::StrCat(why, ". It cannot be built again, because the log has deleted the records below offset ",
                     log.start.value)));

  const absl::Status discarded = Discard(why);
  return discarded.ok() ? kAtOnce : FailOnStore(discarded);
}

absl::Status TableApplier::Discard(absl::string_view why) {
  status_ = TableIsLoading(partition_, absl::StrCat("it is built again from the log, because ", why));
  listener_.notice({.text = status_.message, .partitions = {partition_}});
  checked_in_.reset();
  has_caught_up_ = false;
  ++counts_.rebuilds;
  Publish();

  absl::Status discarded = store_.Discard();
  ReportDamage(absl::OkStatus());
  Publish();
  return discarded;
}

TableApplier::Pause TableApplier::FailOnStore(const absl::Status& error) {
  if (absl::IsDataLoss(error)) ReportDamage(error);
  return Fail(TableError(partition_, Replicas::Code::kFailed, KafkaError::kKafkaStorageError, error.message()));
}

TableApplier::Pause TableApplier::Fail(Replicas::Status status) {
  const bool is_gap = status.code == Replicas::Code::kOutOfRange;
  const bool needs_operator = is_gap || status.code == Replicas::Code::kFailed;
  if (needs_operator && status.code != status_.code)
    listener_.notice({.kind = is_gap ? NoticeKind::kGap : NoticeKind::kPartition,
                      .severity = NoticeSeverity::kError,
                      .text = status.message,
                      .partitions = {partition_}});

  status_ = std::move(status);
  checked_in_.reset();
  has_caught_up_ = false;
  Publish();
  return needs_operator ? kAfterFailure : kPollInterval;
}

TableApplier::Pause TableApplier::SetChecked(std::optional<LeaderEpoch> epoch) {
  checked_in_ = epoch;
  Publish();
  return kAtOnce;
}

void TableApplier::Publish() {
  const TablePosition& position = store_.position();
  Table::Progress progress = counts_;
  progress.status = status_.ok() ? StatusOfPosition(position) : status_;
  if (is_refused_ && status_.ok()) progress.status = TableIsRefused(partition_);
  progress.next_offset = position.next.value;
  listener_.publish({progress.status, position, checked_in_}, progress);

  const bool has_all_of_log = status_.ok() && is_at_end_;
  listener_.fitness.SetServing(has_caught_up_, /*has_work=*/has_replica_ && !has_all_of_log);
}

}  // namespace slipstream
