#include "tests/sim/flush/simulation.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>

#include "log/base/status.h"
#include "log/dir/directory_io.h"
#include "log/dir/write_back_pacer.h"
#include "log/io/blocking_queue.h"
#include "log/journal/journal.h"
#include "log/journal/journal_replay.h"
#include "log/producer_snapshot.h"
#include "tests/support/batches.h"
#include "tests/support/interleaving_queue.h"
#include "tests/support/log_checks.h"
#include "tests/support/simulated_disk.h"
#include "tests/support/snapshot_files.h"

namespace slipstream::sim {
namespace {

using StoredBatches = std::vector<std::vector<std::byte>>;

constexpr int kFlushSteps = 80;
constexpr int kActsBesideFlushMax = 40;  // without a limit, each flush could leave more work to the next one
constexpr uint64_t kNoCall = uint64_t{1} << 62;
constexpr const char* kFlushedDir = "/logs";
constexpr const char* kFlushedLog = "/logs/t-0";

class FlushSimulation {
 public:
  FlushSimulation(uint64_t seed, const FlushOptions& options, bool echo)
      : options_(options), random_(seed), trace_(clock_, echo) {
    SLIP_CHECK(disk_->CreateDirectories(kFlushedLog).ok() &&
               disk_->Open("/", OpenMode::kDirectory).value()->SyncFileSystem().ok());
    config_.segment_bytes = options.segment_bytes;
    config_.flush_bytes_max = options.flush_bytes_max;
    config_.index_interval_bytes = 500;
    serving_.before_work = serving_.on_wait = [this] { OnPause(); };
  }

  FlushOutcome Run() {
    Start();
    for (int step = 0; step < kFlushSteps && !trace_.violation(); ++step) {
      if (random_.Chance({1, 60})) disk_->CrashAfter(random_.Below(30));
      if (random_.Chance({1, 4})) {
        RunRound();
      } else {
        Act();
      }
      if (IsBroken()) CutPower();
    }
    if (!trace_.violation()) CutPower();

    outcome_.violation = trace_.violation();
    outcome_.last_events.assign(trace_.last_events().begin(), trace_.last_events().end());
    outcome_.hash = trace_.hash();
    return outcome_;
  }

 private:
  void Start() {
    health_ = std::make_shared<DirectoryHealth>();
    files_ = std::make_unique<DirectoryIo>(*disk_, health_);
    pacer_ = WriteBackPacer::Create(health_, {.piece_bytes = 4096, .has_thread = false});
    const auto store = [this](Offset point) {
      stored_recovery_point_ = point;
      return absl::OkStatus();
    };
    Require("INV-18", ReplayAndBeginJournal());
    const LogOpenOptions open{.recovery_point = stored_recovery_point_,
                              .on_recovery_point = store,
                              .health = health_,
                              .pacer = pacer_,
                              .journal = journal_};
    absl::StatusOr<std::unique_ptr<PartitionLog>> log =
        PartitionLog::Open(*files_, kFlushedLog, {"t", 0}, config_, open);
    if (!log.ok()) return Require("INV-18", log.status());

    log_ = *std::move(log);
    stored_recovery_point_ = log_->recovery_point();
    Require("INV-19", CheckKeptBatches());
    Require("INV-18", CheckAgreesWithItsBatches(*disk_, *log_));
    Require("INV-18", CheckProducers(*disk_, *log_, batches_, Offset{0}));
  }

  absl::Status ReplayAndBeginJournal() {
    if (!options_.has_journal) return absl::OkStatus();
    if (!CheckJournalIsReplayed(*disk_, kFlushedDir).ok()) ++outcome_.restores;
    SLIP_ASSIGN_OR_RETURN(std::optional<StoredJournal> stored, ReadJournal(*disk_, kFlushedDir));
    if (stored) {
      SLIP_RETURN_IF_ERROR(ReplayJournal(*disk_, kFlushedDir, *stored, /*threads=*/1));
      if (!stored->damage.empty()) return absl::DataLossError(stored->damage.front());
      for (const JournaledRun& run : stored->runs["t-0"])
        if (!run.misfit.empty()) return absl::InternalError(run.misfit);
    }
    SLIP_RETURN_IF_ERROR(RemoveJournal(*disk_, kFlushedDir));

    const JournalOptions options{
        .layout = {32 << 10, 8 << 10}, .entry_bytes_max = 6000, .syncs_to_begin = 1, .has_thread = false};
    journal_ = Journal::Create(*files_, kFlushedDir, health_, pacer_, clock_, options);
    journal_->NoteSyncOfFiles();
    if (random_.Chance({3, 4})) journal_->Step();
    return absl::OkStatus();
  }

  // The log must be a prefix of what was appended, and reach at least as far as a flush has promised.
  absl::Status CheckKeptBatches() {
    SLIP_ASSIGN_OR_RETURN(StoredBatches found, ReadBatches(*log_));
    const bool is_prefix = found.size() <= batches_.size() && std::equal(found.begin(), found.end(), batches_.begin());
    batches_ = std::move(found);
    if (!is_prefix) return absl::InternalError("the log has batches that were truncated or never appended");
    if (log_->log_end_offset() >= promised_) return absl::OkStatus();
    return absl::InternalError(
        absl::StrCat("the log ends at ", log_->log_end_offset().value, ", but was flushed up to ", promised_.value));
  }

  void CutPower() {
    constexpr Survives kSurvives[] = {Survives::kNothing, Survives::kEverything, Survives::kRandomPart,
                                      Survives::kTornAnywhere};
    trace_.Tell("the power fails");
    ++outcome_.power_cuts;
    disk_->CrashAfter(0);
    log_.reset();
    journal_.reset();
    const Survives survives = random_.Pick(kSurvives);  // first: compilers differ in the order of arguments
    disk_ = disk_->AfterPowerCut(survives, random_.Next());
    Start();
  }

  // Runs a flush or a sync, and all that begin beside it.
  void RunRound() {
    acts_left_ = kActsBesideFlushMax;
    BeginRound();
    flushing_io_.restart();
    flushing_io_.poll();
    SLIP_CHECK_EQ(running_, 0);
    trace_.Tell("the recovery point is ", log_->recovery_point().value, ", the synced offset ",
                log_->synced_offset().value);
    if (IsBroken()) return;

    NoteSynced();
    if (random_.Chance({2, 3})) stored_recovery_point_ = log_->recovery_point();
    const SimulatedDisk::Uncounted uncounted(*disk_);
    const std::vector<Offset> snapshots = ListProducerSnapshots(*disk_, kFlushedLog).value();
    if (!snapshots.empty() && snapshots.back() > log_->log_end_offset())
      trace_.Report("LOG-202", absl::StrCat("snapshot ", snapshots.back().value, " is above the log end offset"));
  }

  void BeginRound() {
    if (running_++ > 0) ++outcome_.overlaps;
    const bool is_flush = random_.Chance({1, options_.has_journal ? 4U : 2U});
    asio::co_spawn(flushing_io_, is_flush ? Flush() : Sync(), [this](const std::exception_ptr& thrown) {
      if (thrown) std::rethrow_exception(thrown);
      --running_;
    });
  }

  asio::awaitable<void> Flush() {
    trace_.Tell("a flush begins");
    ++outcome_.flushes;
    const auto flush = log_->NeedsOnlyFlushSealed() ? &PartitionLog::FlushSealed : &PartitionLog::Flush;
    Expect(co_await (*log_.*flush)(serving_));
  }

  asio::awaitable<void> Sync() {
    const Offset offset{std::max<int64_t>(0, log_->log_end_offset().value - random_.Between(0, 2))};
    trace_.Tell("a sync up to ", offset.value, " begins");
    ++outcome_.syncs;
    const uint64_t truncations = log_->truncations();
    const absl::Status synced = co_await log_->SyncUpTo(serving_, offset);
    if (absl::IsAborted(synced) && log_->truncations() != truncations) co_return;

    Expect(synced);
    if (synced.ok() && !disk_->crashed()) promised_ = std::max(promised_, offset);
  }

  void NoteSynced() {
    if (!IsBroken()) promised_ = std::max(promised_, log_->synced_offset());
  }

  void OnPause() {
    if (!log_->files_turn().is_free()) return;
    for (; acts_left_ > 0 && !IsBroken() && random_.Chance(options_.act_at_pause); --acts_left_) Act();
  }

  void Act() {
    NoteSynced();
    if (journal_ != nullptr && random_.Chance({1, 15})) return StepJournal();
    switch (random_.Below(running_ > 0 ? 13 : 12)) {
      case 0: return Truncate();
      case 1: return BeginEpoch();
      case 2:
      case 3:
      case 4: return StepPacer();
      case 12: return BeginRound();
      default: return Append();
    }
  }

  void Append() {
    const int64_t offset = log_->log_end_offset().value;
    BatchSpec spec{.base_offset = offset, .leader_epoch = epoch_, .base_timestamp = 1000 + offset};
    spec.value_bytes = random_.Below(2000);
    spec.fill = static_cast<uint8_t>(random_.Next());
    if (random_.Chance({1, 2})) {
      spec.producer_id = random_.Between(1, 3);
      spec.producer_epoch = 0;
      spec.base_sequence = static_cast<int32_t>(offset);
    }

    trace_.Tell("appends offset ", offset, " in epoch ", epoch_);
    const size_t segments = log_->segment_count();
    batches_.push_back(MakeBatch(spec));
    Expect(RunWithoutWaiting(log_->AppendAsFollower(blocking_, batches_.back(), WriteHint::kCached), appending_io_));
    if (running_ > 0) outcome_.rolls += log_->segment_count() - segments;
  }

  // Each batch has one record, so its offset is its place in `batches_`.
  void Truncate() {
    const Offset offset{std::max<int64_t>(0, log_->log_end_offset().value - random_.Between(1, 8))};
    trace_.Tell("truncates to ", offset.value);
    if (running_ > 0) ++outcome_.truncations;
    promised_ = std::min(promised_, offset);
    stored_recovery_point_ = std::min(stored_recovery_point_, log_->RecoveryPointForCut(offset));
    Expect(log_->TruncateTo(offset));
    if (!IsBroken()) batches_.resize(static_cast<size_t>(offset.value));
  }

  // A follower learns of an epoch from its first batch.
  void BeginEpoch() {
    trace_.Tell("epoch ", ++epoch_, " begins");
    if (running_ > 0) ++outcome_.epochs;
    Append();
  }

  void StepJournal() {
    trace_.Tell("the journal works");
    journal_->Step();
  }

  void StepPacer() {
    if (random_.Chance(options_.piece_fails)) disk_->FailCall(0, absl::UnavailableError("input/output error"));
    const bool had_failed = disk_->failed_one();
    pacer_->Step();
    disk_->FailCall(kNoCall, absl::OkStatus());
    if (had_failed || !disk_->failed_one()) return;

    trace_.Tell("a piece fails; the pacer has not reported it yet");
    ++outcome_.failed_pieces;
  }

  // No queue of this simulation suspends, so the work ends at once.
  static absl::Status RunWithoutWaiting(asio::awaitable<absl::Status> work, asio::io_context& io) {
    std::optional<absl::Status> result;
    asio::co_spawn(io, std::move(work), [&](const std::exception_ptr& thrown, absl::Status status) {
      if (thrown) std::rethrow_exception(thrown);
      result = std::move(status);
    });
    io.restart();
    io.poll();
    return result.value();
  }

  bool IsBroken() const { return trace_.violation() || disk_->crashed() || health_->offline(); }
  void Expect(const absl::Status& status) {
    if (!IsBroken()) Require("INV-30", status);
  }
  void Require(const char* rule, const absl::Status& status) {
    if (!status.ok()) trace_.Report(rule, std::string(status.message()));
  }

  const FlushOptions& options_;
  Random random_;
  VirtualClock clock_;
  Trace trace_;
  FlushOutcome outcome_;
  LogConfig config_;
  asio::io_context flushing_io_, appending_io_;
  InterleavingQueue serving_;
  BlockingIoQueue blocking_;
  int running_ = 0;    // flushes and syncs
  int acts_left_ = 0;  // beside them

  // These outlive a power cut.
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>();
  StoredBatches batches_;  // all that the log may have
  Offset promised_{0};     // the highest synced offset, unless a truncation has lowered it
  Offset stored_recovery_point_{0};
  int32_t epoch_ = 0;

  std::shared_ptr<DirectoryHealth> health_;
  std::unique_ptr<DirectoryIo> files_;
  std::shared_ptr<WriteBackPacer> pacer_;
  std::shared_ptr<Journal> journal_;  // may be nullptr
  std::unique_ptr<PartitionLog> log_;
};

}  // namespace

FlushOptions FlushOptions::Draw(uint64_t seed) {
  Random random(seed);
  FlushOptions options;
  options.segment_bytes = static_cast<int32_t>(random.Between(3000, 40'000));
  options.flush_bytes_max = random.Chance({1, 2}) ? 1 : random.Between(2000, 20'000);
  options.act_at_pause = {static_cast<uint32_t>(random.Between(1, 5)), 10};
  if (random.Chance({1, 2})) options.piece_fails = {1, static_cast<uint32_t>(random.Between(2, 10))};
  options.has_journal = random.Chance({1, 2});
  return options;
}

std::string FlushOptions::ToString() const {
  return absl::StrCat("segment bytes ", segment_bytes, ", bytes for a snapshot ", flush_bytes_max, ", acts at a pause ",
                      act_at_pause.part, "/", act_at_pause.of, ", failing pieces ", piece_fails.part, "/",
                      piece_fails.of, has_journal ? ", a journal" : "");
}

void FlushOutcome::Add(const FlushOutcome& other) {
  flushes += other.flushes;
  syncs += other.syncs;
  overlaps += other.overlaps;
  power_cuts += other.power_cuts;
  failed_pieces += other.failed_pieces;
  restores += other.restores;
  rolls += other.rolls;
  truncations += other.truncations;
  epochs += other.epochs;
  hash = hash * 31 + other.hash;
}

std::string FlushOutcome::ToString() const {
  return absl::StrCat(flushes, " flushes and ", syncs, " syncs, beside ", overlaps, " others, ", rolls, " rolls, ",
                      truncations, " truncations and ", epochs, " new epochs; ", failed_pieces, " failed pieces, ",
                      power_cuts, " power cuts, ", restores, " replays that restored records, hash ",
                      absl::Hex(hash, absl::kZeroPad16));
}

FlushOutcome SimulateFlushes(uint64_t seed, const FlushOptions& options, bool echo) {
  return FlushSimulation(seed, options, echo).Run();
}

}  // namespace slipstream::sim
