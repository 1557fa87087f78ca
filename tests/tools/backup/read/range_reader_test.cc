#include "tools/backup/read/range_reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <set>

#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr uint64_t kRangeTestMiB = 1 << 20;

// Has the same bytes in each object. It responds only after it has had `responds_at` requests at once.
class GatedStore final : public ObjectStore {
 public:
  absl::Status ReadRange(const std::string&, uint64_t position, std::span<char> into) override {
    std::unique_lock lock(mutex);
    ++requests;
    bytes += into.size();
    request_bytes_max = std::max<uint64_t>(request_bytes_max, into.size());
    at_once_max = std::max(at_once_max, ++at_once);
    opened.notify_all();
    if (!opened.wait_for(lock, std::chrono::minutes(1), [this] { return at_once_max >= responds_at; })) responds_at = 0;
    --at_once;
    std::memcpy(into.data(), content.data() + position, into.size());
    return absl::OkStatus();
  }
  absl::Status Create(const std::string&, std::span<const absl::string_view>, ObjectKind) override { return unused; }
  absl::StatusOr<std::string> Read(const std::string&) override { return unused; }
  std::vector<std::pair<std::string, std::string>> ReadAbove(const std::string&) override { return {}; }
  absl::StatusOr<std::vector<StoredObject>> List(const std::string&, const std::string&) override { return unused; }
  absl::Status Delete(const std::string&) override { return unused; }
  absl::StatusOr<bool> Probe() override { return unused; }
  std::chrono::system_clock::time_point Now() const override { return {}; }
  const std::string& location() const override { return name; }
  uint64_t request_count() const override { return requests; }

  const absl::Status unused = absl::UnimplementedError("unused");
  const std::string name = "store";
  std::string content;
  std::mutex mutex;
  std::condition_variable opened;
  uint64_t responds_at = 0, at_once = 0, at_once_max = 0, requests = 0, bytes = 0, request_bytes_max = 0;
};

// Each object has one range of each partition.
struct StoredRanges {
  StoredRanges(size_t objects, int32_t partitions, uint64_t range_bytes) {
    store.content.resize(static_cast<uint64_t>(partitions) * range_bytes);
    for (size_t at = 0; at < store.content.size(); at += 1000) store.content[at] = static_cast<char>(at / 1000 % 251);
    plan.objects.resize(objects, {"data/object", store.content.size()});
    for (int32_t number = 0; number < partitions; ++number) {
      auto& [name, planned] = *plan.partitions.try_emplace({"t", number}).first;
      const uint64_t position = static_cast<uint64_t>(number) * range_bytes;
      const uint32_t crc = Crc32c(AsBytes(store.content).subspan(position, range_bytes));
      for (size_t object = 0; object < objects; ++object) {
        const Offset from{static_cast<int64_t>(object)};
        planned.ranges.Add({&name, object, position, range_bytes, crc, from, from + 1});
      }
    }
  }
  // Returns the ranges of every `step`th partition.
  std::vector<RangeList::Cursor> Cursors(int32_t first = 0, int32_t step = 1) const {
    std::vector<RangeList::Cursor> cursors;
    for (const auto& [name, planned] : plan.partitions)
      if (name.partition % step == first) cursors.push_back(planned.ranges.From(size_t{0}));
    return cursors;
  }
  // Returns how many ranges it has read and found right.
  size_t ReadSome(RangeReader& reader, size_t count = SIZE_MAX) const {
    for (size_t done = 0; done < count; ++done) {
      const std::optional<RangeReader::Read> read = reader.Next().value();
      if (!read || !read->damage.ok()) return done;
      EXPECT_TRUE(AsText(read->bytes) ==
                  absl::string_view(store.content).substr(read->range.position, read->range.size));
    }
    return count;
  }

  GatedStore store;
  RestorePlan plan;
};

TEST(RangeReaderTest, ASlowStoreGetsSixteenRequestsWhateverTheRanges) {
  struct Shape {
    size_t objects;
    int32_t partitions;
    uint64_t range_bytes;
  };
  for (const Shape shape : {Shape{1, 1, 64 * kRangeTestMiB}, Shape{2, 8, 8 * kRangeTestMiB},
                            Shape{5, 7, 2 * kRangeTestMiB + 1}, Shape{5, 160, 100'000}, Shape{40, 1, 2000}}) {
    SCOPED_TRACE(shape.range_bytes);
    StoredRanges stored(shape.objects, shape.partitions, shape.range_bytes);
    stored.store.responds_at = 16;
    RangeReader reader(stored.store, stored.plan, stored.Cursors());
    EXPECT_EQ(stored.ReadSome(reader), shape.objects * static_cast<size_t>(shape.partitions));
    EXPECT_GE(stored.store.at_once_max, 16U);
    EXPECT_LE(stored.store.request_bytes_max, 4 * kRangeTestMiB);
    EXPECT_EQ(stored.store.bytes, shape.objects * stored.store.content.size());
  }
}

TEST(RangeReaderTest, AChangedByteInAnyRequestIsDamage) {
  for (const uint64_t at : {uint64_t{0}, 5 * kRangeTestMiB, 9 * kRangeTestMiB - 1}) {
    StoredRanges stored(1, 1, 9 * kRangeTestMiB);
    stored.store.content[at] ^= 1;
    RangeReader reader(stored.store, stored.plan, stored.Cursors());
    const RangeReader::Read read = reader.Next().value().value();
    EXPECT_TRUE(absl::IsDataLoss(read.damage));
    EXPECT_TRUE(read.bytes.empty());
  }
}

TEST(RangeReaderTest, ReadersOfInterleavedPartitionsDownloadEachByteOnce) {
  StoredRanges stored(6, 400, 20'000);
  const auto downloads = std::make_shared<ObjectDownloads>(stored.store, stored.plan);
  std::deque<RangeReader> readers;
  for (int32_t i = 0; i < 4; ++i) readers.emplace_back(downloads, stored.Cursors(i, 4));
  std::vector<std::jthread> threads;
  threads.reserve(readers.size());
  for (RangeReader& reader : readers) threads.emplace_back([&] { EXPECT_EQ(stored.ReadSome(reader), 600U); });
  threads.clear();
  EXPECT_EQ(stored.store.bytes, 6 * stored.store.content.size());
}

TEST(RangeReaderTest, ADownloadThatAllHaveReadGivesItsMemoryToTheNext) {
  constexpr size_t kObjects = 200;
  StoredRanges stored(kObjects, 4, 1000);
  const auto downloads = std::make_shared<ObjectDownloads>(stored.store, stored.plan);
  RangeReader even(downloads, stored.Cursors(0, 2)), odd(downloads, stored.Cursors(1, 2));
  std::set<const std::byte*> places;
  for (size_t i = 0; i < 2 * kObjects; ++i) {
    for (RangeReader* const reader : {&even, &odd}) {
      const RangeReader::Read read = reader->Next().value().value();
      if (read.range.position == 0) places.insert(read.bytes.data());
    }
  }
  EXPECT_LE(places.size(), kObjects / 2);
  EXPECT_EQ(stored.store.bytes, kObjects * stored.store.content.size());
}

TEST(RangeReaderTest, ReadersShareOneLimitOfMemory) {
  StoredRanges stored(20, 4, kRangeTestMiB);
  {
    const auto downloads = std::make_shared<ObjectDownloads>(stored.store, stored.plan, 8 * kRangeTestMiB);
    std::deque<RangeReader> readers;
    for (int32_t i = 0; i < 4; ++i) readers.emplace_back(downloads, stored.Cursors(i, 4));
    for (RangeReader& reader : readers) EXPECT_EQ(stored.ReadSome(reader, 1), 1U);
  }
  EXPECT_LE(stored.store.bytes, 8 * kRangeTestMiB);
}

TEST(RangeReaderTest, APartitionThatIsLeftOutGetsNoFurtherDownloads) {
  StoredRanges stored(20, 2, 3 * kRangeTestMiB);
  RangeReader reader(stored.store, stored.plan, stored.Cursors(), /*ahead_bytes=*/1);
  reader.LeaveOut(reader.Next().value().value().range);
  EXPECT_EQ(stored.ReadSome(reader), 20U);
  EXPECT_EQ(stored.store.requests, 21U);
}

}  // namespace
}  // namespace slipstream
