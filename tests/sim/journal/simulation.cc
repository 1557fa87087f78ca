#include "tests/sim/journal/simulation.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <boost/asio/co_spawn.hpp>

#include <array>

#include "log/base/status.h"
#include "log/compaction/compaction.h"
#include "log/journal/journal_replay.h"
#include "log/journal/journaled_log.h"
#include "log/log_manager.h"
#include "log/segment/segment_name.h"
#include "tests/sim/journal/expected_log.h"
#include "tests/support/log_checks.h"
#include "tests/support/simulated_disk.h"

namespace slipstream::sim {
namespace {

constexpr int kJournalSteps = 60;
constexpr int32_t kJournaledLogs = 4;
constexpr uint64_t kJournalWriteBytes = 2 * JournalLayout::kBlockBytes;
constexpr std::array kJournaledDirs = {"/one", "/two"};

TopicPartition Numbered(int32_t number) { return {"t", number}; }

// CheckJournalIsReplayed would not look, because the original of the disk holds the lock of this path.
bool HasRecordsOnlyInJournal(SimulatedDisk& disk, const std::filesystem::path& log_dir) {
  const StoredJournal journal = ReadJournal(disk, log_dir).value().value_or(StoredJournal{});
  for (const auto& [directory, runs] : journal.runs) {
    for (const JournaledRun& run : runs) {
      const auto segment = ReadWholeFile(disk, log_dir / directory / SegmentFileName(run.segment, kLogSuffix));
      if (segment.ok() && !absl::StartsWith(absl::ClippedSubstr(*segment, run.at.value), run.batches)) return true;
    }
  }
  return false;
}

class JournalSimulation {
 public:
  JournalSimulation(uint64_t seed, const JournalSimOptions& options, bool echo)
      : options_(options), random_(seed), trace_(clock_, echo) {
    config_.log_dirs.assign(kJournaledDirs.begin(), kJournaledDirs.end());
    config_.log.segment_bytes = options.segment_bytes;
    config_.log.cleanup_compact = true;
    config_.log.min_cleanable_dirty_ratio = 0;
    config_.log.retention_ms = std::chrono::milliseconds(-1);
    config_.num_recovery_threads = config_.num_sync_threads = 1;
    config_.clock = &clock_;
    config_.journal = {.layout = {options.ring_bytes, kJournalWriteBytes},
                       .entry_bytes_max = 4000,
                       .syncs_to_begin = 1,
                       .has_thread = false};
  }

  JournalSimOutcome Run() {
    Start();
    for (int step = 0; step < kJournalSteps && !trace_.violation(); ++step) {
      if (random_.Chance({1, 15})) {
        disk_->CrashAfter(random_.Below(25));
      } else if (random_.Chance({1, 60})) {
        disk_->FailCall(random_.Below(6), absl::UnavailableError("input/output error"));
      }
      Act();
      if (!IsBroken() && random_.Chance(options_.journal_works)) Expect(StepJournal(DrawLog()));
      if (!trace_.violation()) CheckCopy();
      if (!trace_.violation() && IsBroken()) Recover();
    }

    outcome_.violation = trace_.violation();
    outcome_.last_events.assign(trace_.last_events().begin(), trace_.last_events().end());
    outcome_.hash = trace_.hash();
    return outcome_;
  }

 private:
  using Work = absl::Status (JournalSimulation::*)(int32_t number);
  struct Step {
    const char* name;
    Work work;
    int weight;
  };

  void Act() {
    static constexpr Step kSteps[] = {{"sync", &JournalSimulation::WriteAndSync, 24},
                                      {"append", &JournalSimulation::Append, 3},
                                      {"flush", &JournalSimulation::Flush, 1},
                                      {"roll", &JournalSimulation::Roll, 2},
                                      {"truncation", &JournalSimulation::Truncate, 3},
                                      {"new start", &JournalSimulation::StartAnew, 1},
                                      {"deletion", &JournalSimulation::Delete, 1},
                                      {"setting aside", &JournalSimulation::SetAside, 1},
                                      {"move", &JournalSimulation::Move, 1},
                                      {"compaction", &JournalSimulation::Compact, 2},
                                      {"retention", &JournalSimulation::RaiseStart, 2},
                                      {"clean stop", &JournalSimulation::StopAndStart, 1}};
    int total = 0;
    for (const Step& step : kSteps) total += step.weight;

    const Step* step = kSteps;
    for (auto drawn = random_.Between(0, total - 1); drawn >= step->weight; ++step) drawn -= step->weight;
    const int32_t number = DrawLog();
    trace_.Tell(last_step_ = step->name, " of log ", number);
    Expect((this->*step->work)(number));
  }

  // --- The steps.

  absl::Status Append(int32_t number) {
    for (int64_t left = random_.Between(1, 3); left > 0; --left) {
      const Offset offset = Log(number).log_end_offset();
      trace_.Tell("  log ", number, " appends offset ", offset.value);
      SLIP_RETURN_IF_ERROR(AppendTo(Log(number), expected_[number].Draw(offset, epoch_, random_)));
    }
    return absl::OkStatus();
  }

  // Several logs wait at once, so they share a write.
  absl::Status WriteAndSync(int32_t first) {
    std::vector<int32_t> numbers;
    for (int32_t number = 0; number < kJournaledLogs; ++number)
      if (number == first || random_.Chance({1, 2})) numbers.push_back(number);
    for (const int32_t number : numbers) SLIP_RETURN_IF_ERROR(Append(number));

    absl::Status all;
    for (const int32_t number : numbers) {
      const Offset end = Log(number).log_end_offset();
      Begin(Log(number).SyncUpTo(queue_, end), [this, &all, number, end](const absl::Status& synced) {
        if (synced.ok()) expected_[number].Acknowledge(end);
        all.Update(synced);
      });
    }
    RunAll();
    return all;
  }

  absl::Status Flush(int32_t number) {
    SLIP_RETURN_IF_ERROR(Log(number).FlushBlocking());
    expected_[number].Acknowledge(Log(number).log_end_offset());
    return Checkpoint(OffsetsOf(Log(number)));
  }

  absl::Status Roll(int32_t number) {
    for (const size_t before = Log(number).segment_count(); Log(number).segment_count() == before;)
      SLIP_RETURN_IF_ERROR(random_.Chance({1, 2}) ? Append(number) : WriteAndSync(number));
    return absl::OkStatus();
  }

  absl::Status Truncate(int32_t number) {
    PartitionLog& log = Log(number);
    const Offset end = std::max({Offset{log.log_end_offset().value - random_.Between(1, 6)}, log.log_start_offset(),
                                 expected_[number].compacted_below()});
    if (end >= log.log_end_offset()) return absl::OkStatus();

    trace_.Tell("  to offset ", end.value);
    ++epoch_;
    expected_[number].AllowTruncationTo(end);
    SLIP_RETURN_IF_ERROR(Checkpoint(OffsetsForCut(log, end)));
    SLIP_RETURN_IF_ERROR(log.TruncateTo(end));
    expected_[number].RequireTruncationTo(end);
    return absl::OkStatus();
  }

  absl::Status StartAnew(int32_t number) {
    PartitionLog& log = Log(number);
    const Offset start{random_.Chance({1, 2}) ? 0 : random_.Between(0, log.log_end_offset().value + 5)};
    trace_.Tell("  at offset ", start.value);
    return RemoveAll(number, [&] {
      SLIP_RETURN_IF_ERROR(Checkpoint(OffsetsForStartAnew(log, start)));
      SLIP_RETURN_IF_ERROR(log.TruncateFullyAndStartAt(start));
      return absl::OkStatus();
    });
  }

  absl::Status Delete(int32_t number) {
    SLIP_RETURN_IF_ERROR(RemoveAll(number, [&] { return logs_->Delete(Numbered(number)); }));
    return CreateLog(number);
  }

  absl::Status SetAside(int32_t number) {
    SLIP_RETURN_IF_ERROR(RemoveAll(number, [&] { return logs_->SetAside(Numbered(number)).status(); }));
    return CreateLog(number);
  }

  absl::Status Move(int32_t number) {
    const char* const other = kJournaledDirs[logs_->log_dir(Numbered(number)) == kJournaledDirs[0] ? 1 : 0];
    SLIP_ASSIGN_OR_RETURN(PartitionLog* const future, logs_->GetOrCreateFuture(Numbered(number), other));
    SLIP_RETURN_IF_ERROR(future->TruncateFullyAndStartAt(Log(number).local_log_start_offset()));
    SLIP_ASSIGN_OR_RETURN(const auto batches, ReadBatches(Log(number)));
    for (const std::vector<std::byte>& batch : batches) {
      SLIP_RETURN_IF_ERROR(AppendTo(*future, batch));
      if (random_.Chance({1, 4})) SLIP_RETURN_IF_ERROR(Finish(future->SyncUpTo(queue_, future->log_end_offset())));
    }

    if (future->log_end_offset() < Log(number).log_end_offset()) return logs_->DeleteFuture(Numbered(number));
    return logs_->PromoteFuture(Numbered(number)).status();
  }

  absl::Status Compact(int32_t number) {
    Log(number).UpdateHighWatermark(expected_[number].acknowledged());
    expected_[number].AllowCompactionBelow(expected_[number].acknowledged());
    return Log(number).Compact(clock_.WallTime(), {.dedupe_buffer_bytes = 4096, .has_own_thread = false}).status();
  }

  absl::Status RaiseStart(int32_t number) {
    PartitionLog& log = Log(number);
    log.UpdateHighWatermark(expected_[number].acknowledged());
    const Offset start{log.high_watermark().value - random_.Between(0, 3)};
    trace_.Tell("  to offset ", start.value);
    expected_[number].AllowRetentionBelow(start);
    SLIP_RETURN_IF_ERROR(log.MaybeIncrementLogStartOffset(start));
    return Checkpoint(OffsetsOf(log));
  }

  absl::Status StopAndStart(int32_t /*number*/) {
    std::array<Offset, kJournaledLogs> ends;
    for (int32_t number = 0; number < kJournaledLogs; ++number) ends[number] = Log(number).log_end_offset();
    SLIP_RETURN_IF_ERROR(logs_->Close());
    if (IsBroken()) return absl::OkStatus();

    for (int32_t number = 0; number < kJournaledLogs; ++number) expected_[number].Acknowledge(ends[number]);
    const std::unique_ptr<SimulatedDisk> copy = disk_->AfterPowerCut(Survives::kNothing, 0);
    for (const std::filesystem::path& log_dir : config_.log_dirs)
      if (copy->Exists(log_dir / kJournalFolder)) trace_.Report("LOG-230", "a clean stop leaves a journal");
    logs_.reset();
    disk_->Restart();
    return TryToStart();
  }

  absl::Status StepJournal(int32_t number) {
    trace_.Tell("the journal of log ", number, " works");
    Journal& journal = Log(number).journaled()->journal();
    while (journal.Step() && random_.Chance({3, 4})) continue;
    return absl::OkStatus();
  }

  // --- Crashes and starts.

  std::unique_ptr<SimulatedDisk> CutPower(const std::string& after) {
    constexpr Survives kSurvives[] = {Survives::kNothing, Survives::kEverything, Survives::kRandomPart,
                                      Survives::kRandomPart, Survives::kTornAnywhere};
    const Survives survives = random_.Pick(kSurvives);
    std::unique_ptr<SimulatedDisk> cut = disk_->AfterPowerCut(survives, random_.Next());
    ++outcome_.power_cuts;
    const auto lacks_records = [&](const char* log_dir) { return HasRecordsOnlyInJournal(*cut, log_dir); };
    if (std::ranges::any_of(kJournaledDirs, lacks_records)) ++outcome_.restores[after];
    return cut;
  }

  void CheckCopy() {
    const std::unique_ptr<SimulatedDisk> copy = CutPower(disk_->failed_one() ? "failed call" : last_step_);
    const absl::StatusOr<std::unique_ptr<LogManager>> logs = LogManager::Open(*copy, config_);
    if (!logs.ok()) return trace_.Report("INV-18", std::string(logs.status().message()));
    Check(**logs);
  }

  void Check(LogManager& logs) {
    for (const LogManager::OfflineDirectory& offline : logs.offline_directories())
      trace_.Report("INV-18", std::string(offline.cause.message()));
    for (int32_t number = 0; number < kJournaledLogs; ++number) {
      const absl::Status checked = expected_[number].Check(logs.Find(Numbered(number)));
      if (checked.ok()) continue;
      trace_.Report(absl::IsDataLoss(checked) ? "INV-19" : "LOG-228",
                    absl::StrCat("log ", number, ": ", checked.message()));
    }
    for (const std::string& notice : logs.LoadNotices())
      if (absl::StrContains(notice, "journal")) trace_.Report("LOG-229", notice);
  }

  // After a failed fsync the page cache has bytes that the disk lacks, so a power cut follows that start.
  void Recover() {
    const bool has_failed = disk_->failed_one() && !disk_->crashed();
    if (has_failed && logs_ != nullptr) logs_->Close().IgnoreError();
    disk_->CrashAfter(0);
    logs_.reset();

    for (bool is_first = true; is_first || random_.Chance({1, 3}); is_first = false) {
      if (random_.Chance({2, 3})) {
        trace_.Tell("the power fails");
        disk_ = CutPower(is_first ? last_step_ : "replay");
      }
      disk_->Restart();
      if (!has_failed && random_.Chance({1, 2})) break;

      trace_.Tell("a start begins, and is killed");
      disk_->CrashAfter(random_.Below(150));
      LogManager::Open(*disk_, config_).IgnoreError();
    }
    if (disk_->failed_one() || random_.Chance({1, 2})) disk_ = CutPower("replay");
    disk_->Restart();
    Start();
  }

  void Start() {
    trace_.Tell("starts");
    disk_->FailCall(uint64_t{1} << 62, absl::OkStatus());
    Expect(TryToStart());
  }

  absl::Status TryToStart() {
    SLIP_ASSIGN_OR_RETURN(logs_, LogManager::Open(*disk_, config_));
    if (IsBroken()) return absl::OkStatus();
    {
      const SimulatedDisk::Uncounted uncounted(*disk_);
      Check(*logs_);
      for (const TopicPartition& partition : logs_->partitions()) {
        if (expected_[partition.partition].compacted_below() > Offset{0}) continue;  // an epoch may lack batches
        SLIP_RETURN_IF_ERROR(CheckAgreesWithItsBatches(*disk_, *logs_->Find(partition)));
      }
    }

    for (const auto& [partition, log_dir] : logs_->futures()) SLIP_RETURN_IF_ERROR(logs_->DeleteFuture(partition));
    for (int32_t number = 0; number < kJournaledLogs; ++number) {
      if (logs_->Find(Numbered(number)) == nullptr) SLIP_RETURN_IF_ERROR(CreateLog(number));
      expected_[number].RequireTruncationTo(Log(number).log_end_offset());
      expected_[number].AllowRetentionBelow(Log(number).local_log_start_offset());
      if (random_.Chance({1, 3})) continue;

      Log(number).journaled()->journal().NoteSyncOfFiles();
      Log(number).journaled()->journal().Step();
    }
    return absl::OkStatus();
  }

  // --- Tools.

  int32_t DrawLog() { return static_cast<int32_t>(random_.Below(kJournaledLogs)); }
  PartitionLog& Log(int32_t number) { return *logs_->Find(Numbered(number)); }

  // A replica that leaves and returns has the same topic id.
  absl::Status CreateLog(int32_t number) {
    if (random_.Chance({1, 2})) ++topics_;
    return logs_->GetOrCreate(Numbered(number), Uuid{topics_, topics_}).status();
  }

  absl::Status RemoveAll(int32_t number, absl::FunctionRef<absl::Status()> remove) {
    expected_[number].AllowTruncationTo(Offset{0});
    SLIP_RETURN_IF_ERROR(remove());
    expected_[number] = {};
    return absl::OkStatus();
  }

  // LogManager reports a failed log dir only when it was the last one.
  absl::Status Checkpoint(const LogOffsets& offsets) {
    SLIP_RETURN_IF_ERROR(logs_->WriteCheckpoints(std::vector{offsets}));
    return logs_->IsOffline(offsets.partition) ? absl::UnavailableError("offline") : absl::OkStatus();
  }

  absl::Status AppendTo(PartitionLog& log, ByteSpan batch) {
    return Finish(log.AppendAsFollower(queue_, batch, WriteHint::kCached));
  }
  void Begin(asio::awaitable<absl::Status> work, std::function<void(const absl::Status&)> done) {
    ++running_;
    asio::co_spawn(io_, std::move(work), [this, done](const std::exception_ptr& thrown, const absl::Status& status) {
      if (thrown) std::rethrow_exception(thrown);
      --running_;
      done(status);
    });
  }
  void RunAll() {
    io_.restart();
    io_.poll();
    SLIP_CHECK_EQ(running_, 0);
  }
  absl::Status Finish(asio::awaitable<absl::Status> work) {
    absl::Status result;
    Begin(std::move(work), [&](const absl::Status& status) { result = status; });
    RunAll();
    return result;
  }

  bool IsBroken() const { return trace_.violation() || disk_->crashed() || disk_->failed_one(); }
  void Expect(const absl::Status& status) {
    if (!IsBroken() && !status.ok()) trace_.Report("INV-30", std::string(status.message()));
  }

  const JournalSimOptions& options_;
  Random random_;
  VirtualClock clock_;
  Trace trace_;
  JournalSimOutcome outcome_;
  LogManagerConfig config_;
  asio::io_context io_;
  BlockingIoQueue queue_;
  int running_ = 0;
  std::string last_step_;

  // These outlive a crash.
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>(SimulatedDisk::Options{.has_mounts = true});
  std::array<ExpectedLog, kJournaledLogs> expected_;
  int32_t epoch_ = 0;
  uint64_t topics_ = 1;

  std::unique_ptr<LogManager> logs_;
};

}  // namespace

JournalSimOptions JournalSimOptions::Draw(uint64_t seed) {
  Random random(seed);
  JournalSimOptions options;
  options.segment_bytes = static_cast<int32_t>(random.Between(3000, 12'000));
  options.ring_bytes = random.Between(8, 16) * JournalLayout::kBlockBytes;
  options.journal_works = {static_cast<uint32_t>(random.Between(1, 6)), 10};
  return options;
}

std::string JournalSimOptions::ToString() const {
  return absl::StrCat("segment bytes ", segment_bytes, ", ring bytes ", ring_bytes, ", the journal works ",
                      journal_works.part, "/", journal_works.of);
}

void JournalSimOutcome::Add(const JournalSimOutcome& other) {
  power_cuts += other.power_cuts;
  for (const auto& [after, count] : other.restores) restores[after] += count;
  hash = hash * 31 + other.hash;
}

std::string JournalSimOutcome::ToString() const {
  return absl::StrCat(
      power_cuts, " power cuts, hash ", absl::Hex(hash, absl::kZeroPad16),
      "\nreplays that restored records, after: ", absl::StrJoin(restores, ", ", absl::PairFormatter(" ")));
}

JournalSimOutcome SimulateJournals(uint64_t seed, const JournalSimOptions& options, bool echo) {
  return JournalSimulation(seed, options, echo).Run();
}

}  // namespace slipstream::sim
