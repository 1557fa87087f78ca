// The log of a heap backend: whenever the process is killed or the power fails, every batch that was applied is there,
// whole, and the one that was under way is there whole or not at all.
#include "log/state/heap_log.h"

#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <string>

#include "log/base/status.h"
#include "log/io/blocking_queue.h"
#include "log/state/heap_backend.h"
#include "tests/support/run.h"
#include "tests/support/simulated_disk.h"

namespace slipstream {
namespace {

class HeapLogCrash : public testing::Test {
 protected:
  static constexpr char kFile[] = "/slipstream-states";
  static constexpr int kBatches = 8, kShrinkAfter = 5;
  static constexpr size_t kValueBytes = 45'000;  // so that a synced backend shrinks its file in the sixth batch
  using Content = std::map<std::string, std::string>;

  static absl::StatusOr<std::unique_ptr<HeapBackend>> Open(SimulatedDisk& disk, bool sync) {
    const auto take_over = [](absl::string_view content, HeapBackend& into) {
      if (content != "old format") return absl::DataLossError("neither old nor new");
      return ApplyBatch(into, 0);
    };
    return HeapBackend::Open(disk, kFile, {.clock = [] { return Timestamp{1}; }, .log_dirs = {}, .sync = sync},
                             take_over);
  }
  // Changes two states, and every kind of state there is.
  static absl::Status ApplyBatch(HeapBackend& backend, int number) {
    SLIP_ASSIGN_OR_RETURN(const StateId values, backend.OpenState({.name = "values", .kind = StateKind::kValue}));
    SLIP_ASSIGN_OR_RETURN(const StateId lists, backend.OpenState({.name = "lists", .kind = StateKind::kList}));
    StateBatch batch;
    batch.Put(values, absl::StrCat("key ", number % 3), {.bytes = absl::StrCat(number, std::string(kValueBytes, 'x'))});
    batch.Delete(values, absl::StrCat("key ", (number + 1) % 3));
    batch.Append(lists, "all", {.bytes = absl::StrCat(number, ",")});
    return backend.Apply(batch);
  }
  static Content ContentOf(HeapBackend& backend) {
    Content content;
    for (const auto& [name, kind] : {std::pair("values", StateKind::kValue), std::pair("lists", StateKind::kList)}) {
      const StateId state = *backend.OpenState({.name = name, .kind = kind});
      const auto add = [&](absl::string_view key, absl::string_view value) {
        content[absl::StrCat(name, " ", key)] = std::string(value);
        return true;
      };
      EXPECT_EQ(backend.Scan(state, "", add), absl::OkStatus());
    }
    return content;
  }
  // The content after each number of batches, the first one being the old file.
  static std::vector<Content> Expected() {
    SimulatedDisk disk;
    HeapBackend backend(disk, {.clock = [] { return Timestamp{1}; }, .log_dirs = {}});
    std::vector<Content> expected;
    for (int i = 0; i <= kBatches; ++i) {
      EXPECT_EQ(ApplyBatch(backend, i), absl::OkStatus());
      expected.push_back(ContentOf(backend));
    }
    return expected;
  }
  // Takes the old file over and applies the batches until the disk fails. Returns how many were applied.
  static int Run(SimulatedDisk& disk, bool sync) {
    const auto backend = Open(disk, sync);
    if (!backend.ok()) return 0;
    BlockingIoQueue queue;
    for (int i = 1; i <= kBatches; ++i) {
      if (!ApplyBatch(**backend, i).ok()) return i - 1;
      if (!sync && i == kShrinkAfter && !RunToEnd((*backend)->ShrinkFile(queue)).ok()) return i;
    }
    return kBatches;
  }
  // Ends the process after every call to the disk, and checks each disk that `left` makes of it.
  static void Sweep(bool sync,
                    const std::function<void(SimulatedDisk&, const std::function<void(SimulatedDisk&)>&)>& left) {
    const std::vector<Content> expected = Expected();
    int seen_last = 0;
    for (uint64_t calls = 0; seen_last < kBatches; ++calls) {
      SimulatedDisk disk;
      ASSERT_EQ(ReplaceFile(disk, kFile, "old format"), absl::OkStatus());
      disk.CrashAfter(calls);
      const int applied = Run(disk, sync);
      seen_last = disk.crashed() ? 0 : applied;
      left(disk, [&](SimulatedDisk& after) {
        SCOPED_TRACE(absl::StrCat("dead after call ", calls, ", ", applied, " batches applied"));
        for (int again = 0; again < 2; ++again) {  // the second start finds what the first one left
          const auto backend = Open(after, sync);
          ASSERT_TRUE(backend.ok()) << backend.status();
          const Content content = ContentOf(**backend);
          ASSERT_TRUE(content == expected[applied] || (applied < kBatches && content == expected[applied + 1]));
        }
        const auto backend = Open(after, sync);
        ASSERT_EQ(ApplyBatch(**backend, 100), absl::OkStatus()) << "it does not go on";
        const Content last = ContentOf(**backend);
        ASSERT_EQ(ContentOf(**Open(after, sync)), last);
      });
      if (HasFailure()) return;
    }
  }
};

TEST_F(HeapLogCrash, AKillLosesNoBatchThatWasApplied) {
  for (const bool sync : {false, true})
    Sweep(sync, [](SimulatedDisk& disk, const auto& check) {
      disk.Restart();
      check(disk);
    });
}

TEST_F(HeapLogCrash, APowerCutLosesNoBatchThatWasSynced) {
  Sweep(/*sync=*/true, [](SimulatedDisk& disk, const auto& check) {
    for (const Survives survives : {Survives::kNothing, Survives::kEverything, Survives::kRandomPart,
                                    Survives::kTornAt512, Survives::kTornAnywhere})
      for (uint64_t seed = 0; seed < (survives == Survives::kRandomPart ? 5 : 1); ++seed)
        check(*disk.AfterPowerCut(survives, seed));
  });
}

// After a failed fsync the next one succeeds, though the system has dropped the bytes.
TEST_F(HeapLogCrash, NoFailedCallCostsABatchThatWasApplied) {
  const std::vector<Content> expected = Expected();
  bool failed_one = true;
  for (uint64_t number = 0; failed_one; ++number) {
    SimulatedDisk disk;
    ASSERT_EQ(ReplaceFile(disk, kFile, "old format"), absl::OkStatus());
    disk.FailCall(number, absl::UnavailableError("failed"));
    auto backend = Open(disk, /*sync=*/true);
    if (!backend.ok()) backend = Open(disk, /*sync=*/true);
    ASSERT_TRUE(backend.ok()) << backend.status();
    for (int i = 1; i <= kBatches; ++i) {
      const absl::Status applied = ApplyBatch(**backend, i);
      ASSERT_EQ(ContentOf(**backend), expected[applied.ok() ? i : i - 1]) << disk.failed_call();
      if (applied.ok()) continue;
      ASSERT_EQ(ApplyBatch(**backend, i), absl::OkStatus()) << disk.failed_call();
    }
    failed_one = disk.failed_one();
    const std::unique_ptr<SimulatedDisk> left = disk.AfterPowerCut(Survives::kNothing, 0);
    const auto after = Open(*left, /*sync=*/true);
    ASSERT_TRUE(after.ok()) << after.status();
    ASSERT_EQ(ContentOf(**after), expected[kBatches]) << "call " << number << ": " << disk.failed_call();
  }
}

TEST_F(HeapLogCrash, APowerCutLosesNothingAfterSyncFile) {
  const std::vector<Content> expected = Expected();
  SimulatedDisk disk;
  ASSERT_EQ(ReplaceFile(disk, kFile, "old format"), absl::OkStatus());
  const auto backend = Open(disk, /*sync=*/false);
  ASSERT_TRUE(backend.ok()) << backend.status();

  BlockingIoQueue queue;
  for (int i = 1; i <= kBatches; ++i) {
    ASSERT_EQ(ApplyBatch(**backend, i), absl::OkStatus());
    if (i == kShrinkAfter) {
      ASSERT_EQ(RunToEnd((*backend)->ShrinkFile(queue)), absl::OkStatus());
    }
    ASSERT_EQ(RunToEnd((*backend)->SyncFile(queue)), absl::OkStatus());
    const std::unique_ptr<SimulatedDisk> left = disk.AfterPowerCut(Survives::kNothing, 0);
    ASSERT_TRUE(ContentOf(**Open(*left, /*sync=*/false)) == expected[i]) << "batch " << i;
  }
}

}  // namespace
}  // namespace slipstream
