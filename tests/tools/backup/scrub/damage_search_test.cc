#include "tools/backup/scrub/damage_search.h"

#include <absl/strings/cord.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <mutex>
#include <random>

#include "log/base/status.h"
#include "log/record/crc32c.h"
#include "log/record/fast_compression.h"
#include "tools/backup/encryption/encrypted_store.h"
#include "tools/backup/prune.h"
#include "tools/backup/read/range_reader.h"
#include "tools/backup/read/staged_ranges.h"
#include "tools/backup/write/scrub.h"
#include "tools/backup/write/tail_changes.h"

namespace slipstream {
namespace {

using std::chrono::minutes;

class ScrubbedStore final : public ObjectStore {
 public:
  absl::Status Create(const std::string& name, std::span<const absl::string_view> pieces, ObjectKind) override {
    const std::lock_guard lock(mutex_);
    return objects.emplace(name, absl::StrJoin(pieces, "")).second ? absl::OkStatus() : absl::AlreadyExistsError(name);
  }
  absl::StatusOr<std::string> Read(const std::string& name) override {
    Count();
    const std::lock_guard lock(mutex_);
    const auto found = objects.find(name);
    if (found == objects.end()) return absl::NotFoundError(name);
    if (!absl::StartsWith(name, kDataFolder)) return found->second;
    ++data_reads;
    SLIP_RETURN_IF_ERROR(data_error);
    return found->second;
  }
  absl::Status ReadRange(const std::string& name, uint64_t position, std::span<char> into) override {
    SLIP_ASSIGN_OR_RETURN(const std::string content, Read(name));
    if (position + into.size() > content.size()) return absl::DataLossError(name);
    content.copy(into.data(), into.size(), position);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<StoredObject>> List(const std::string& folder, const std::string& after) override {
    Count();
    const std::lock_guard lock(mutex_);
    std::vector<StoredObject> listed;
    for (const auto& [name, content] : objects)
      if (absl::StartsWith(name, folder) && name > after) listed.push_back({name, content.size()});
    return listed;
  }
  absl::Status Delete(const std::string& name) override {
    Count();
    const std::lock_guard lock(mutex_);
    objects.erase(name);
    return absl::OkStatus();
  }
  std::vector<std::pair<std::string, std::string>> ReadAbove(const std::string&) override { return {}; }
  absl::StatusOr<bool> Probe() override { return true; }
  std::chrono::system_clock::time_point Now() const override { return now; }
  const std::string& location() const override { return location_; }
  uint64_t request_count() const override { return requests; }

  std::map<std::string, std::string> objects;
  std::chrono::system_clock::time_point now{std::chrono::hours(500'000)};
  std::atomic<uint64_t> requests = 0, interrupts_at = 0;
  std::function<void()> interruption;  // runs before that request
  uint64_t data_reads = 0;
  absl::Status data_error;

 private:
  void Count() {
    if (++requests == interrupts_at) interruption();
  }

  const std::string location_ = "store";
  std::mutex mutex_;
};

DamageOptions OnlyTheListing() {
  return {.is_due = [](const std::string&) { return false; }};
}
DamageOptions AWholeScrub() {
  return {.is_due = [](const std::string&) { return true; }};
}

// A backup of 20 minutes, with retention, a fork, a deleted topic and a prune. The parameter says if it is encrypted.
class DamageSearchTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    auto plain = std::make_unique<ScrubbedStore>();
    raw_ = plain.get();
    store_ = std::move(plain);
    if (GetParam()) store_ = MakeEncryptedStore(std::move(store_), Secret("a key of this test"));
    Catalog catalog = Catalog::OpenOrCreate(*store_, "cluster").value();
    for (const TopicPartition& name : {TopicPartition{"kept", 0}, {"kept", 1}, {"short", 0}, {"deleted", 0}})
      tails_[name].lineage.branch = ++last_branch_;
    for (int minute = 0; minute < 20; ++minute) {
      raw_->now += minutes(1);
      StoreMinute(catalog, minute);
      if (minute == 10) Prune(minutes(4));
    }
    Prune(minutes(7));
  }

  void StoreMinute(Catalog& catalog, int minute) {
    CatalogEntry entry;
    entry.first = catalog.head().header.number + 1;
    if (minute == 8) entry.tails[{"deleted", 0}] = std::nullopt;
    if (minute == 8) tails_.erase({"deleted", 0});
    if (minute == 13) ForkTail(tails_[{"kept", 1}], tails_[{"kept", 1}].end + -20, ++last_branch_);
    // The old states stay for the first object, and name the second one also after a prune has deleted it.
    for (const bool is_kept : {true, false}) entry.objects.push_back(StoreObject(is_kept, entry.first));
    RestorePoint restore_point{.summary = {.time = TimeOf(*store_), .entry = entry.first}};
    for (auto& [name, tail] : tails_) {
      if (name.topic != "kept") tail.start = std::max(Offset{0}, tail.end + -30);
      entry.tails[name] = tail;
      restore_point.marks[name] = {.lineage = tail.lineage, .start = tail.start, .end = tail.end};
      // As in earlier releases it falls with the deleted topic, whose pruned objects then look needed.
      restore_point.summary.last_branch = std::max(restore_point.summary.last_branch, tail.lineage.branch);
    }
    entry.header = {.number = entry.first,
                    .time = restore_point.summary.time,
                    .cluster_id = "cluster",
                    .writer = {.first_entry = 1, .id = WriterId(1, 1), .interval_ms = 60'000},
                    .last_branch = last_branch_,
                    .last_state = catalog.LastKnownState()};
    entry.restore_points = {restore_point.summary};
    catalog.head().AddChanges(restore_point, entry);
    if (minute % 3 == 0) catalog.WantState();
    ASSERT_TRUE(catalog.Append(entry).ok());
  }

  DataObject StoreObject(bool is_kept, int64_t entry) {
    DataObject object{.name = DataObjectName(WriterId(1, 1), objects_++), .entry = entry};
    std::string content;
    for (auto& [name, tail] : tails_) {
      if ((name.topic == "kept") != is_kept) continue;
      const std::string bytes(1 + random_() % 300, static_cast<char>(random_()));
      object.ranges.push_back(
          {name, tail.lineage.branch, tail.end, tail.end + 10, content.size(), bytes.size(), Crc32c(AsBytes(bytes))});
      tail.end = tail.end + 10;
      content += bytes;
    }
    content += EncodeObjectIndex(object.ranges);
    object.size = content.size();
    EXPECT_TRUE(CreateCatalogObject(*store_, object.name, content).ok());
    return object;
  }

  void Prune(minutes keep) {
    const absl::StatusOr<PruneResult> pruned = PruneBackup(*store_, {.keep = keep, .grace = minutes(0)});
    ASSERT_TRUE(pruned.ok()) << pruned.status();
    EXPECT_GT(pruned->deleted.objects, 0U);
  }

  BackupDamage Find(const DamageOptions& options) {
    return FindDamage(Catalog::Open(*store_).value(), options).value();
  }

  // Returns the entries of the restore points whose restore reads each data object.
  std::map<std::string, std::set<int64_t>> FindReaders() {
    const Catalog catalog = Catalog::Open(*store_).value();
    const BackupHistory history = ReadHistory(catalog).value();
    std::map<std::string, std::set<int64_t>> readers;
    for (const RestorePointSummary& summary : history.restore_points) {
      const RestorePlan plan = PlanRestore(catalog, ReadRestorePoint(catalog, summary).value(), AnyPartition).value();
      for (const StoredObject& object : plan.objects) readers[object.name].insert(summary.entry);
    }
    return readers;
  }

  ScrubbedStore* raw_ = nullptr;
  std::unique_ptr<ObjectStore> store_;
  std::map<TopicPartition, PartitionTail> tails_;
  BranchId last_branch_ = 0;
  uint64_t objects_ = 0;
  std::mt19937 random_{1};
};

// No checksum covers a few bits of gzip, such as its time, and they mean nothing.
bool HaveSameText(const std::string& one, const std::string& other) {
  std::vector<std::byte> first, second;
  return AppendDecompressed(Compression::kGzip, AsBytes(one), 1 << 20, first).ok() &&
         AppendDecompressed(Compression::kGzip, AsBytes(other), 1 << 20, second).ok() && first == second;
}

TEST_P(DamageSearchTest, EachOfTwoHundredDamagesIsFound) {
  const std::map<std::string, std::set<int64_t>> readers = FindReaders();
  const std::map<std::string, std::string> whole = raw_->objects;
  const Catalog catalog = Catalog::Open(*store_).value();
  std::vector<std::string> kept;
  for (const auto& [name, content] : whole)
    if (readers.contains(name) || absl::StartsWith(name, kLogFolder) || absl::StartsWith(name, kStateFolder))
      kept.push_back(name);
  // A killed run leaves no last entry either. So only the writer knows that this one existed.
  const std::string newest = NumberedName(kLogFolder, catalog.head().header.number);
  ASSERT_TRUE(Find(AWholeScrub()).objects.empty());
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const std::string& name = kept[random() % kept.size()];
    raw_->objects = whole;
    std::string& content = raw_->objects.at(name);
    const size_t at = random() % content.size();
    const bool is_missing = seed % 3 == 0 && name != newest, is_cut = seed % 6 == 1;
    SCOPED_TRACE(absl::StrCat("seed ", seed, ": ", name,
                              is_missing ? " missing"
                              : is_cut   ? " cut"
                                         : " changed",
                              " at ", at));
    if (is_missing) {
      raw_->objects.erase(name);
    } else if (is_cut) {
      content.resize(at);
    } else {
      do content[at] = static_cast<char>(random());
      while (content == whole.at(name));
      if (HaveSameText(content, whole.at(name))) continue;
    }
    const BackupDamage found = Find(is_missing ? OnlyTheListing() : AWholeScrub());
    const bool is_old_state =
        absl::StartsWith(name, kStateFolder) && name < NumberedName(kStateFolder, catalog.oldest_state());
    EXPECT_TRUE(found.objects.contains(is_old_state ? kStateFolder : name));
    if (!readers.contains(name)) continue;
    EXPECT_EQ(found.objects.size(), 1U);
    EXPECT_TRUE(is_missing ? found.restore_points == readers.at(name)
                           : std::ranges::includes(readers.at(name), found.restore_points));
    if (seed >= 50) continue;
    EXPECT_EQ(Find({.known = found.objects}).restore_points, found.restore_points) << "`backup list` reads no records";
  }
}

TEST_P(DamageSearchTest, ALostEntrySpoilsTheRestorePointsUpToTheNextState) {
  raw_->objects.erase(NumberedName(kLogFolder, 14));
  EXPECT_EQ(Find({}).restore_points, (std::set<int64_t>{14, 15}));
}

TEST_P(DamageSearchTest, ALaterEntryOrItsWriterMissesTheNewestState) {
  const std::string state = NumberedName(kStateFolder, 19);
  ASSERT_EQ(raw_->objects.erase(state), 1U);
  EXPECT_TRUE(Find({}).objects.contains(state));
  ASSERT_EQ(raw_->objects.erase(NumberedName(kLogFolder, 20)), 1U);
  EXPECT_TRUE(Find({}).objects.empty()) << "a kill before the state leaves the same objects";
  EXPECT_TRUE(Find({.last_state = 19}).objects.contains(state));
}

TEST_P(DamageSearchTest, APruneAtAnyTimeIsNoDamage) {
  const std::map<std::string, std::string> whole = raw_->objects;
  const std::function<void()> search = [&] { EXPECT_TRUE(Find(AWholeScrub()).objects.empty()); };
  const std::function<void()> prune = [&] { Prune(minutes(3)); };
  for (const bool is_prune_inside : {true, false}) {
    raw_->interruption = is_prune_inside ? prune : search;
    for (uint64_t request = 1; request == 1 || raw_->requests >= raw_->interrupts_at; request += 5) {
      SCOPED_TRACE(request);
      raw_->objects = whole;
      raw_->interrupts_at = raw_->requests + request;
      (is_prune_inside ? search : prune)();
    }
  }
}

TEST_P(DamageSearchTest, DamageIsNewOnceAndEndsWithItsRepair) {
  const std::string name = FindReaders().begin()->first, whole = raw_->objects.at(name);
  const BackupConfig config{.rechecks = true};
  Scrub scrub(config, {});
  const auto find_new = [&] {
    const Scrub::Search search = scrub.Begin(TimeOf(*store_), /*reads=*/true);
    return scrub.End(search, Find(search.options)).size();
  };
  raw_->objects.at(name)[0] ^= 1;
  EXPECT_EQ(find_new(), 1U);
  EXPECT_EQ(find_new(), 0U);
  EXPECT_TRUE(scrub.note().damaged.contains(name));
  raw_->objects.at(name) = whole;
  EXPECT_EQ(find_new(), 0U);
  EXPECT_TRUE(scrub.note().damaged.empty());
}

TEST_P(DamageSearchTest, TheSharesOfAPeriodReadEachObjectOnce) {
  const uint64_t all = Find(AWholeScrub()).read_objects;
  const BackupConfig config{.scrub = std::chrono::hours(4 * 24)};
  ScrubNote note;
  raw_->data_reads = 0;
  for (int day = 0; day < 4; ++day, raw_->now += std::chrono::hours(24)) {
    Scrub scrub(config, note);
    const Scrub::Search search = scrub.Begin(TimeOf(*store_), /*reads=*/true);
    const BackupDamage found = Find(search.options);
    EXPECT_LT(found.read_objects, all / 2);
    scrub.End(search, found);
    note = scrub.note();
  }
  EXPECT_EQ(raw_->data_reads, all);
}

TEST_P(DamageSearchTest, ArchivedObjectsAreNoDamage) {
  raw_->data_error = absl::UnauthenticatedError("archived");
  EXPECT_FALSE(FindDamage(Catalog::Open(*store_).value(), AWholeScrub()).ok());
  raw_->data_error.SetPayload("slipstream/s3-code", absl::Cord("InvalidObjectState"));
  const BackupDamage found = Find(AWholeScrub());
  EXPECT_TRUE(found.objects.empty());
  EXPECT_GT(found.archived, 0U);
}

TEST_P(DamageSearchTest, StagedPartitionsNeedTheRequestsOfARestore) {
  const Catalog catalog = Catalog::Open(*store_).value();
  const RestorePlan plan = PlanRestore(catalog, *catalog.head().restore_point, AnyPartition).value();
  std::vector<TopicPartition> partitions;
  uint64_t ranges = 0;
  for (const auto& [name, planned] : plan.partitions) {
    partitions.push_back(name);
    ranges += planned.ranges.size();
  }
  for (const uint64_t room : {uint64_t{1} << 20, uint64_t{0}}) {
    StagedRanges staged(*store_, plan, room);
    staged.Expect(partitions);
    raw_->data_reads = 0;
    for (const TopicPartition& name : partitions) {
      staged.Prepare(name);
      const RangeList& list = plan.partitions.at(name).ranges;
      RangeReader reader(staged, plan, {list.From(size_t{0})});
      for (size_t i = 0; i < list.size(); ++i) ASSERT_TRUE(reader.Next().value()->damage.ok());
    }
    EXPECT_EQ(raw_->data_reads, room > 0 ? plan.requests : ranges);
  }
  EXPECT_LT(plan.requests, ranges);
}

INSTANTIATE_TEST_SUITE_P(PlainAndEncrypted, DamageSearchTest, testing::Bool());

}  // namespace
}  // namespace slipstream
