#include "tools/mirror/records/outgoing_records.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "log/record/compression.h"
#include "log/record/crc32c.h"
#include "log/record/record_batch_writer.h"
#include "tests/support/run.h"
#include "tools/mirror/records/joined_batches.h"
#include "tools/mirror/records/waiting_batches.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;

struct Given {
  int64_t base_offset = 0;
  std::vector<int32_t> deltas;  // of the records
  size_t value_bytes = 1;
  int64_t producer_id = -1;
  bool is_transactional = false;
  std::optional<Timestamp> append_time = std::nullopt;
  Compression compression = Compression::kNone;
};

std::vector<std::byte> Build(const Given& given) {
  RecordBatchWriter writer({.base_offset = {given.base_offset},
                            .partition_leader_epoch = LeaderEpoch{5},
                            .compression = given.compression,
                            .log_append_time = given.append_time,
                            .producer_id = given.producer_id,
                            .producer_epoch = static_cast<int16_t>(given.producer_id < 0 ? -1 : 0),
                            .base_sequence = given.producer_id < 0 ? -1 : 0,
                            .is_transactional = given.is_transactional});
  for (const int32_t delta : given.deltas) {
    std::string value = absl::StrCat(given.base_offset + delta);
    value.resize(std::max(value.size(), given.value_bytes), '.');
    writer.AppendAt(delta, {.timestamp = {1000 + given.base_offset + delta}, .value = AsBytes(value)});
  }
  return *std::move(writer).Finish();
}

std::vector<std::byte> Marker(int64_t offset, int64_t producer_id, ControlType type,
                              LeaderEpoch epoch = LeaderEpoch{5}) {
  return BuildEndTransactionMarker({.base_offset = {offset},
                                    .partition_leader_epoch = epoch,
                                    .producer_id = producer_id,
                                    .producer_epoch = 0,
                                    .is_transactional = true,
                                    .is_control = true},
                                   type, 0, Timestamp{1});
}

// What a response holds, and what becomes of it.
struct Prepared {
  std::shared_ptr<std::vector<std::byte>> frame = std::make_shared<std::vector<std::byte>>();
  PartitionData data;

  explicit Prepared(const std::vector<std::vector<std::byte>>& batches) {
    for (const std::vector<std::byte>& batch : batches) frame->insert(frame->end(), batch.begin(), batch.end());
    data.records.bytes = *frame;
  }
  // Also does the work of the workers.
  OutgoingResponse At(int64_t fetch_offset, const OutgoingLimits& limits = {}) {
    OutgoingResponse response = BeforeWorkers(fetch_offset, limits);
    for (const OutgoingRecords& records : std::exchange(response.batches, {})) {
      const std::vector<OutgoingRecords> written = records.rewrite ? *RewriteBatches(records) : std::vector{records};
      response.batches.insert(response.batches.end(), written.begin(), written.end());
    }
    return response;
  }
  OutgoingResponse BeforeWorkers(int64_t fetch_offset, const OutgoingLimits& limits = {}) {
    absl::StatusOr<OutgoingResponse> response =
        PrepareRecords(data, Offset{fetch_offset}, LeaderEpoch{-1}, frame, limits);
    EXPECT_EQ(response.status(), absl::OkStatus());
    return *std::move(response);
  }
};

// The timestamps of a batch's records, which tell the records apart.
std::vector<int64_t> TimesOf(const OutgoingRecords& records) {
  const RecordBatchView batch(records.batch);
  EXPECT_TRUE(batch.CrcValid());
  EXPECT_EQ(batch.record_count(), batch.last_offset_delta() + 1);
  EXPECT_EQ(batch.record_count(), records.record_count);
  EXPECT_FALSE(batch.is_transactional() || batch.has_log_append_time());
  std::vector<std::byte> storage;
  const absl::StatusOr<ByteSpan> plain = PlainRecords(batch, 1 << 30, storage);
  std::vector<int64_t> times;
  for (RecordCursor cursor(batch, *plain); cursor.Next();) times.push_back(cursor.record().timestamp.value);
  return times;
}

TEST(OutgoingRecords, LargeBatchesPassWhereTheyAre) {
  Prepared prepared(
      {Build({.base_offset = 10, .deltas = {0, 1}, .value_bytes = 140'000, .compression = Compression::kNone}),
       Build({.base_offset = 12, .deltas = {0}, .value_bytes = 20'000})});
  const std::byte* first = prepared.frame->data();
  const OutgoingResponse response = prepared.At(10);
  ASSERT_THAT(response.batches, SizeIs(2));
  EXPECT_EQ(response.batches[0].batch.data(), first);
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1010, 1011));
  EXPECT_EQ(response.next_offset, Offset{13});
  EXPECT_EQ(response.last_epoch, LeaderEpoch{5});
}

TEST(OutgoingRecords, BatchesOfAFewLargeRecordsAreJoinedInPlace) {
  std::vector<std::vector<std::byte>> batches;
  for (int64_t offset = 0; offset < 12; offset += 2)
    batches.push_back(Build({.base_offset = offset, .deltas = {0, 1}, .value_bytes = 50'000}));
  Prepared prepared(batches);
  const OutgoingResponse response = prepared.At(0);
  ASSERT_THAT(response.batches, SizeIs(2));
  EXPECT_EQ(response.batches[0].batch.data(), prepared.frame->data());
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1000, 1001, 1002, 1003, 1004, 1005, 1006, 1007, 1008, 1009));
  EXPECT_THAT(TimesOf(response.batches[1]), ElementsAre(1010, 1011));
}

TEST(OutgoingRecords, BatchesOfManyRecordsAreNotJoined) {
  std::vector<int32_t> deltas(20);
  std::iota(deltas.begin(), deltas.end(), 0);
  Prepared prepared({Build({.base_offset = 0, .deltas = deltas, .value_bytes = 1'000}),
                     Build({.base_offset = 20, .deltas = deltas, .value_bytes = 1'000})});
  EXPECT_THAT(prepared.At(0).batches, SizeIs(2));
}

TEST(OutgoingRecords, SmallUncompressedBatchesAreJoined) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0}}), Build({.base_offset = 1, .deltas = {0, 1}}),
                     Build({.base_offset = 3, .deltas = {0}})});
  const OutgoingResponse response = prepared.At(0);
  ASSERT_THAT(response.batches, SizeIs(1));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1000, 1001, 1002, 1003));
  EXPECT_EQ(RecordBatchView(response.batches[0].batch).compression_code(), 0);
  ASSERT_THAT(response.batches[0].source_runs, SizeIs(1));
}

TEST(OutgoingRecords, CompressedBatchesStayClosedUntilTheyAreJoined) {
  for (const auto codec : {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    Prepared prepared({Build({.base_offset = 0, .deltas = {0}, .compression = codec}),
                       Build({.base_offset = 1, .deltas = {0, 1}, .compression = codec}),
                       Build({.base_offset = 3, .deltas = {0}, .compression = codec})});
    const std::vector<std::byte> received = *prepared.frame;
    const OutgoingResponse response = prepared.At(0);
    ASSERT_THAT(response.batches, SizeIs(3));
    EXPECT_EQ(response.batches[0].batch.data(), prepared.frame->data());
    const std::vector<OutgoingRecords> joined = JoinWaiting(response.batches, kJoinedBytesMax);
    EXPECT_EQ(*prepared.frame, received);
    ASSERT_THAT(joined, SizeIs(1));
    EXPECT_THAT(TimesOf(joined[0]), ElementsAre(1000, 1001, 1002, 1003));
    EXPECT_EQ(RecordBatchView(joined[0].batch).compression_code(), static_cast<int8_t>(codec));
    ASSERT_THAT(joined[0].source_runs, SizeIs(1));
  }
}

TEST(OutgoingRecords, ABatchThatFitsNoRequestIsSplit) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0, 1, 2, 3}, .value_bytes = 20'000}),
                     Build({.base_offset = 4, .deltas = {0}, .value_bytes = 60'000})});
  const OutgoingResponse response = prepared.At(0, {.joined_bytes_max = 50'000, .batch_bytes_max = 50'000});
  ASSERT_THAT(response.batches, SizeIs(3));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1000, 1001));
  EXPECT_EQ(response.batches[0].source_next, Offset{2});
  EXPECT_THAT(TimesOf(response.batches[1]), ElementsAre(1002, 1003));
  EXPECT_THAT(TimesOf(response.batches[2]), ElementsAre(1004));
}

// Each batch comes in a response of its own.
class WaitingBatchesTest : public testing::Test {
 protected:
  void Add(const Given& given, const OutgoingLimits& limits = {}) {
    OutgoingResponse response = Prepared({Build(given)}).BeforeWorkers(given.base_offset, limits);
    ASSERT_THAT(response.batches, SizeIs(1));
    waiting_.Add(std::move(response.batches[0]));
  }
  void AddCompressed(int64_t count, size_t value_bytes = 1) {
    for (int64_t offset = 0; offset < count; ++offset)
      Add({.base_offset = offset, .deltas = {0}, .value_bytes = value_bytes, .compression = Compression::kZstd});
  }
  void LetRequestsBeTheLimit() {
    const auto later = std::chrono::steady_clock::now() + std::chrono::hours(1);
    for (const auto now : {later, later + std::chrono::seconds(1)})
      workers_.choice.OnConfirmed(Compression::kZstd, 1, now);
  }
  std::vector<OutgoingRecords> TakeAll(size_t joined_bytes_max = kJoinedBytesMax) {
    std::vector<OutgoingRecords> all;
    while (!waiting_.empty()) {
      const int before = joins_;
      if (std::optional<OutgoingRecords> next = waiting_.Next(joined_bytes_max))
        all.push_back(*std::move(next));
      else
        RunUntil(io_, [&] { return joins_ > before; });
    }
    EXPECT_EQ(waiting_.bytes(), 0u);
    return all;
  }

  asio::io_context io_;
  JoinWorkers workers_{io_, 4};
  int joins_ = 0;
  absl::Status written_;
  WaitingBatches waiting_{workers_, [this](const absl::Status& written) {
                            ++joins_;
                            written_.Update(written);
                          }};
};

TEST_F(WaitingBatchesTest, SmallUncompressedOnesAreAlwaysJoined) {
  for (const Given& given : {Given{.base_offset = 0, .deltas = {0, 3}}, Given{.base_offset = 4, .deltas = {0}},
                             Given{.base_offset = 6, .deltas = {0}, .value_bytes = 70'000},
                             Given{.base_offset = 7, .deltas = {0}}, Given{.base_offset = 8, .deltas = {0}}})
    Add(given);
  const std::vector<OutgoingRecords> joined = TakeAll();
  ASSERT_THAT(joined, SizeIs(3));
  EXPECT_THAT(TimesOf(joined[0]), ElementsAre(1000, 1003, 1004));
  EXPECT_THAT(TimesOf(joined[1]), ElementsAre(1006));
  EXPECT_THAT(TimesOf(joined[2]), ElementsAre(1007, 1008));
  EXPECT_EQ(joined[0].source_next, Offset{5});
  ASSERT_THAT(joined[0].source_runs, SizeIs(2));
  EXPECT_EQ(joined[0].source_runs[1].first, Offset{3});
  EXPECT_EQ(joined[0].source_runs[1].count, 2);
}

TEST_F(WaitingBatchesTest, TheyStayAloneIfJoinedOnesAreTooLarge) {
  for (const size_t joined_bytes_max : {160u, 0u}) {  // a batch has 69 bytes
    for (const int64_t offset : {0, 1, 2}) Add({.base_offset = offset, .deltas = {0}});
    EXPECT_THAT(TakeAll(joined_bytes_max), SizeIs(joined_bytes_max == 0 ? 3 : 2));
  }
}

TEST_F(WaitingBatchesTest, CompressedOnesWaitAsTheyAre) {
  AddCompressed(20);
  EXPECT_THAT(TakeAll(), SizeIs(20));
}

TEST_F(WaitingBatchesTest, AllKindsAreJoinedIfRequestsAreTheLimit) {
  AddCompressed(5);
  Add({.base_offset = 5, .deltas = {0}, .value_bytes = 70'000});
  Add({.base_offset = 6, .deltas = {0}, .compression = Compression::kLz4});
  LetRequestsBeTheLimit();
  const std::vector<OutgoingRecords> joined = TakeAll();
  ASSERT_THAT(joined, SizeIs(2));
  EXPECT_THAT(TimesOf(joined[0]), ElementsAre(1000, 1001, 1002, 1003, 1004, 1005));
  EXPECT_EQ(RecordBatchView(joined[0].batch).compression_code(), static_cast<int8_t>(Compression::kZstd));
  EXPECT_THAT(TimesOf(joined[1]), ElementsAre(1006));
}

TEST_F(WaitingBatchesTest, ThoseOfOneRoundTripStayClosed) {
  AddCompressed(kUnderWayMax);
  LetRequestsBeTheLimit();
  EXPECT_THAT(TakeAll(), SizeIs(kUnderWayMax));
}

TEST_F(WaitingBatchesTest, AJoinedBatchUnpacksToAboutEightMegabytes) {
  AddCompressed(12, 1 << 20);
  LetRequestsBeTheLimit();
  const std::vector<OutgoingRecords> joined = TakeAll();
  ASSERT_THAT(joined, SizeIs(2));
  EXPECT_THAT(TimesOf(joined[0]), SizeIs(8));
  EXPECT_EQ(joined[0].source_next, Offset{8});
}

TEST_F(WaitingBatchesTest, AWorkersResultIsDroppedAfterClear) {
  AddCompressed(10);
  LetRequestsBeTheLimit();
  EXPECT_FALSE(waiting_.Next(kJoinedBytesMax));
  waiting_.Clear();
  Add({.base_offset = 50, .deltas = {0}});
  io_.run();
  EXPECT_EQ(joins_, 0);
  const std::vector<OutgoingRecords> left = TakeAll();
  ASSERT_THAT(left, SizeIs(1));
  EXPECT_THAT(TimesOf(left[0]), ElementsAre(1050));
}

TEST_F(WaitingBatchesTest, RewrittenOnesKeepTheirPlace) {
  std::vector<int64_t> expected, times;
  for (int64_t offset = 0; offset < 90; offset += 3) {
    const int32_t last = offset % 9 == 3 ? 1 : 2;  // two of three have a hole, and the earlier ones take longer
    Add({.base_offset = offset,
         .deltas = {0, last},
         .value_bytes = static_cast<size_t>(90 - offset) * 1000,
         .compression = Compression::kZstd});
    expected.insert(expected.end(), {1000 + offset, 1000 + offset + last});
  }
  EXPECT_FALSE(waiting_.Next(kJoinedBytesMax));
  for (const OutgoingRecords& records : TakeAll()) {
    for (const int64_t time : TimesOf(records)) times.push_back(time);
    EXPECT_EQ(records.source_next, Offset{times.back() - 999});
  }
  EXPECT_EQ(times, expected);
  EXPECT_EQ(joins_, 20);
}

TEST_F(WaitingBatchesTest, NoneIsLeftIfNoRecordHasAKey) {
  Add({.base_offset = 0, .deltas = {0, 1}}, {.only_with_key = true});
  EXPECT_GT(waiting_.bytes(), 0u);
  EXPECT_THAT(TakeAll(), SizeIs(0));
  EXPECT_EQ(written_, absl::OkStatus());
}

TEST_F(WaitingBatchesTest, OnlyTheFirstMegabytesAreWrittenAhead) {
  for (int64_t offset = 0; offset < 20; offset += 2)
    Add({.base_offset = offset, .deltas = {0, 1}, .value_bytes = 600'000}, {.batch_bytes_max = 700'000});
  io_.run();
  EXPECT_EQ(joins_, 4);
  EXPECT_THAT(TakeAll(), SizeIs(20));
}

TEST_F(WaitingBatchesTest, AWorkerReportsUnreadableRecords) {
  std::vector<std::byte> bad = Build({.base_offset = 9, .deltas = {0, 2}, .compression = Compression::kZstd});
  bad[kBatchHeaderBytes] ^= std::byte{1};
  WriteBigEndian<uint32_t>(bad, BatchField::kCrc, Crc32c(ByteSpan(bad).subspan(BatchField::kAttributes)));
  waiting_.Add(Prepared({bad}).BeforeWorkers(9).batches.at(0));
  io_.run();
  EXPECT_EQ(written_.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(written_.message()), ::testing::HasSubstr("offset 9"));
  EXPECT_FALSE(waiting_.Next(kJoinedBytesMax));
}

TEST(JoinWorkers, OnlyTheWorkLeavesTheThreadOfItsUser) {
  std::vector<std::jthread> users;
  for (const size_t threads_max : {0u, 1u, 4u, 4u}) {
    users.emplace_back([threads_max] {
      const std::thread::id own = std::this_thread::get_id();
      const auto release = [own](void*) { EXPECT_EQ(std::this_thread::get_id(), own); };
      asio::io_context io;
      JoinWorkers workers(io, threads_max);
      int done = 0;
      for (int job = 0; job < 100; ++job) {
        if (job == 50) io.run();  // the others end with `workers`
        workers.Run([=, response = std::shared_ptr<void>(
                            nullptr, release)] { EXPECT_EQ(std::this_thread::get_id() == own, threads_max == 0); },
                    [&] { done += std::this_thread::get_id() == own ? 1 : 0; });
      }
      EXPECT_EQ(done, 50);
    });
  }
}

TEST(OutgoingRecords, NoCodecRunsBeforeTheWorkers) {
  const Given zstd{.base_offset = 0, .deltas = {0, 1}, .compression = Compression::kZstd};
  Given with_hole = zstd, with_append_time = zstd;
  with_hole.deltas = {0, 2};
  with_append_time.append_time = Timestamp{77};
  const std::vector<std::pair<Given, OutgoingLimits>> cases = {{with_hole, {}},
                                                               {with_append_time, {}},
                                                               {zstd, {.batch_bytes_max = 70}},
                                                               {zstd, {.only_with_key = true}},
                                                               {zstd, {.without_compression = true}}};
  for (const auto& [given, limits] : cases) {
    const OutgoingResponse response = Prepared({Build(given)}).BeforeWorkers(0, limits);
    ASSERT_THAT(response.batches, SizeIs(1));
    EXPECT_NE(response.batches[0].rewrite, nullptr);
    EXPECT_EQ(response.has_holes, given.deltas.back() == 2);
    EXPECT_EQ(response.batches[0].source_next, response.next_offset);
  }
}

// The first or the last records are noise, so the ratio of the whole batch is wrong for each piece.
TEST(OutgoingRecords, PiecesFitHoweverUnevenlyRecordsCompress) {
  std::mt19937 random(1);
  for (const auto codec : {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    for (const int noise_from : {0, 300}) {
      RecordBatchWriter writer({.partition_leader_epoch = LeaderEpoch{5}, .compression = codec});
      for (int i = 0; i < 400; ++i) {
        std::string value(500, '.');
        if (i >= noise_from && i < noise_from + 100)
          std::ranges::generate(value, [&] { return static_cast<char>(random()); });
        writer.Append({.timestamp = {i}, .value = AsBytes(value)});
      }
      const OutgoingResponse response = Prepared({*std::move(writer).Finish()}).At(0, {.batch_bytes_max = 6'000});
      int64_t next = 0;
      for (const OutgoingRecords& piece : response.batches) {
        EXPECT_LE(piece.batch.size(), 6'000u);
        EXPECT_EQ(piece.source_runs.front().first, Offset{next});
        for (const int64_t time : TimesOf(piece)) EXPECT_EQ(time, next++);
        EXPECT_EQ(piece.source_next, Offset{next});
        EXPECT_EQ(piece.source_epoch, LeaderEpoch{next == 400 ? 5 : -1});
      }
      EXPECT_EQ(next, 400);
      EXPECT_LE(response.batches.size(), 20u);
    }
  }
}

TEST(OutgoingRecords, HolesAreClosedAndRemembered) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0, 3, 4}, .value_bytes = 20'000})});
  const OutgoingResponse response = prepared.At(0);
  ASSERT_THAT(response.batches, SizeIs(1));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1000, 1003, 1004));
  ASSERT_THAT(response.batches[0].source_runs, SizeIs(2));
  EXPECT_EQ(response.batches[0].source_runs[1].first, Offset{3});
  EXPECT_EQ(response.batches[0].source_runs[1].count, 2);
}

TEST(OutgoingRecords, RecordsBelowTheFetchOffsetAreLeftOut) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0, 1, 2, 3}, .value_bytes = 20'000})});
  const OutgoingResponse response = prepared.At(2);
  ASSERT_THAT(response.batches, SizeIs(1));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1002, 1003));
}

TEST(OutgoingRecords, AppendTimesBecomeTheRecordsOwn) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0, 1}, .value_bytes = 20'000, .append_time = Timestamp{77}})});
  const OutgoingResponse response = prepared.At(0);
  ASSERT_THAT(response.batches, SizeIs(1));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(77, 77));
}

TEST(OutgoingRecords, AbortedTransactionsAndMarkersAreLeftOut) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0}, .producer_id = 1, .is_transactional = true}),
                     Build({.base_offset = 1, .deltas = {0}, .producer_id = 2, .is_transactional = true}),
                     Marker(2, 1, ControlType::kAbort), Marker(3, 2, ControlType::kCommit),
                     Build({.base_offset = 4, .deltas = {0}, .producer_id = 1, .is_transactional = true}),
                     Marker(5, 1, ControlType::kCommit)});
  prepared.data.aborted_transactions = {{.producer_id = 1, .first_offset = Offset{0}}};
  const OutgoingResponse response = prepared.At(0);
  ASSERT_THAT(response.batches, SizeIs(1));
  EXPECT_THAT(TimesOf(response.batches[0]), ElementsAre(1001, 1004));
  EXPECT_EQ(response.next_offset, Offset{6});
}

// Everything about the copied records that must arrive.
std::string Describe(const Record& record) {
  std::string text = absl::StrCat(record.timestamp.value, " key ", record.key ? AsText(*record.key) : "none", " value ",
                                  record.value ? AsText(*record.value) : "none");
  for (RecordHeaders left = record.headers; std::optional<RecordHeader> header = left.Next();)
    absl::StrAppend(&text, " ", header->key, "=", header->value ? AsText(*header->value) : "none");
  return text;
}

// Batches of one to 40 records with gaps, and timestamps so far apart that records grow when they are joined.
std::vector<std::vector<std::byte>> RandomBatches(std::mt19937& random) {
  const auto upto = [&](int32_t max) { return std::uniform_int_distribution<int32_t>(0, max)(random); };
  std::vector<std::vector<std::byte>> batches;
  for (int64_t offset = upto(5), end = offset + 400; offset < end; offset += upto(3)) {
    RecordBatchWriter writer(
        {.base_offset = {offset},
         .compression = upto(9) == 0 ? Compression::kLz4 : Compression::kNone,
         .log_append_time = upto(9) == 0 ? std::optional(Timestamp{upto(1'000'000)}) : std::nullopt});
    int32_t delta = 0;
    for (int32_t left = upto(3) == 0 ? upto(40) : 0; left >= 0; --left, delta += 1 + (upto(9) == 0 ? upto(3) : 0)) {
      const std::string value(static_cast<size_t>(upto(9) == 0 ? upto(30'000) : upto(20)),
                              static_cast<char>('a' + upto(25)));
      const std::string key = absl::StrCat(offset + delta);
      const RecordHeader header{.key = "h", .value = AsBytes(key)};
      writer.AppendAt(delta, {.timestamp = {upto(3) == 0 ? upto(2'000'000'000) : 1'000},
                              .key = upto(1) == 0 ? std::optional(AsBytes(key)) : std::nullopt,
                              .value = upto(5) == 0 ? std::nullopt : std::optional(AsBytes(value)),
                              .headers = std::span(&header, static_cast<size_t>(upto(1)))});
    }
    batches.push_back(*std::move(writer).Finish());
    offset += delta;
  }
  return batches;
}

TEST(OutgoingRecords, EveryRecordArrivesOnceAndUnchanged) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Prepared prepared(RandomBatches(random));
    const Offset fetch_offset{static_cast<int64_t>(seed % 20)};
    std::vector<std::string> expected, copied;
    std::vector<int64_t> expected_offsets, copied_offsets;
    ASSERT_TRUE(ForEachCopiedRecord(prepared.data, fetch_offset, [&](const Record& record) {
                  expected.push_back(Describe(record));
                  expected_offsets.push_back(record.offset.value);
                }).ok());
    OutgoingResponse response = prepared.At(fetch_offset.value, {.batch_bytes_max = seed % 3 == 0 ? 20'000 : SIZE_MAX});
    if (seed % 2 == 0) response.batches = JoinWaiting(response.batches, 100'000);
    for (const OutgoingRecords& records : response.batches) {
      EXPECT_THAT(TimesOf(records), SizeIs(static_cast<size_t>(records.record_count)));
      const RecordBatchView batch(records.batch);
      std::vector<std::byte> storage;
      const absl::StatusOr<ByteSpan> plain = PlainRecords(batch, 1 << 30, storage);
      int64_t newest = -1;
      for (RecordCursor cursor(batch, *plain); cursor.Next();) {
        copied.push_back(Describe(cursor.record()));
        newest = std::max(newest, cursor.record().timestamp.value);
      }
      EXPECT_EQ(batch.max_timestamp().value, newest);
      for (const SourceRun& run : records.source_runs)
        for (int32_t i = 0; i < run.count; ++i) copied_offsets.push_back(run.first.value + i);
    }
    EXPECT_EQ(copied, expected);
    EXPECT_EQ(copied_offsets, expected_offsets);
  }
}

// What would happen: the leader takes a fetch with the epoch before for a diverging one.
TEST(OutgoingRecords, AMarkerMayBeginALeaderEpoch) {
  Prepared prepared({Build({.base_offset = 0, .deltas = {0}, .producer_id = 1, .is_transactional = true}),
                     Marker(1, 1, ControlType::kCommit, LeaderEpoch{6})});
  EXPECT_EQ(prepared.At(0).last_epoch, LeaderEpoch{6});
}

TEST(OutgoingRecords, ACorruptBatchIsNamed) {
  std::vector<std::byte> bad = Build({.base_offset = 9, .deltas = {0}});
  bad.back() ^= std::byte{1};
  Prepared prepared({bad});
  const absl::Status status = PrepareRecords(prepared.data, Offset{9}, LeaderEpoch{-1}, prepared.frame).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(status.message()), ::testing::HasSubstr("offset 9"));
}

}  // namespace
}  // namespace slipstream
