// Batches of the broker's own, and the reader.
#include <span>

#include "tests/embed/c/c_broker.h"

namespace slipstream::c_test {
namespace {

TEST(CRecords, BatchOfAProducerHasTheBytesThatAClientSends) {
  const slipstream_record record = {.size = sizeof record, .timestamp = 1000, .value = {"a", 1}};
  const slipstream_batch_producer producer = {
      .size = sizeof producer, .flags = SLIPSTREAM_TRANSACTIONAL, .producer_id = 7, .first_sequence = 3};
  slipstream_batches *plain = nullptr, *stamped = nullptr;
  MUST(slipstream_batch_make(&record, 1, &plain, &error));
  MUST(slipstream_batch_make_for(&producer, &record, 1, &stamped, &error));
  const Owned<slipstream_batches> first(plain), second(stamped);
  EXPECT_EQ(Bytes(stamped->bytes, stamped->bytes + stamped->length),
            InTransaction({plain->bytes, plain->bytes + plain->length}, 7, 3));
}

TEST(CRecords, EachAppendedRecordHasItsOwnEvent) {
  const Broker broker;
  broker.Become(StateOf({1, {1}}));
  slipstream_append_request requests[3];
  slipstream_record records[3];
  for (size_t i = 0; i < 3; ++i) {
    requests[i] = {.size = sizeof requests[i], .tag = i, .partition = kOrders};
    records[i] = {.size = sizeof records[i], .value = {&"abc"[i], 1}};
  }
  records[2].value.data = nullptr;
  EXPECT_ERROR(slipstream_replicas_append_records(broker.handle, requests, records, 3, &error),
               SLIPSTREAM_INVALID_ARGUMENT, "value.data");

  MUST(slipstream_replicas_append_records(broker.handle, requests, records, 2, &error));
  for (int64_t i = 0; i < 2; ++i) {
    const auto event = broker.Next(SLIPSTREAM_EVENT_APPENDED);
    EXPECT_EQ(event->tag, i);
    EXPECT_EQ(event->appended->offset, i);
  }
  EXPECT_EQ(ValuesOf(*broker.Read({})), "ab");
}

TEST(CRecords, ManyRecordsAreReadAtATime) {
  std::vector<std::string> values;
  for (size_t i = 0; i < 1000; ++i)
    values.push_back(std::string(i == 500 ? 100'000 : i % 200, 'v') + std::to_string(i));
  const Bytes batch = BatchOf(values);
  slipstream_reader* reader = nullptr;
  MUST(slipstream_reader_new_committed(batch.data(), batch.size(), 0, nullptr, 0, &reader, &error));
  const Owned<slipstream_reader> owned(reader);

  std::vector<std::string> read;
  int calls = 0;
  for (const slipstream_records* some = nullptr; calls == 0 || some->count > 0; ++calls) {
    MUST(slipstream_reader_next_records(reader, &some, &error));
    for (const slipstream_record* record : std::span(some->items, some->count))
      read.emplace_back(static_cast<const char*>(record->value.data), record->value.length);
  }
  EXPECT_EQ(read, values);
  EXPECT_LT(calls, 20);
}

TEST(CRecords, RepeatedBatchOfAProducerIsAppendedOnce) {
  const Broker broker;
  broker.Become(StateOf({1, {1}}));
  const slipstream_batch_producer producer = {.size = sizeof producer, .producer_id = 7, .producer_epoch = 2};
  for (int i = 0; i < 2; ++i) EXPECT_EQ(broker.Append(BatchOf({"a", "b"}, &producer))->appended->offset, 0);
  EXPECT_EQ(broker.Read({})->fetched->high_watermark, 2);
}

TEST(CRecords, ReaderOfAnEventHasOnlyCommittedRecordsByDefault) {
  const Broker broker;
  broker.Become(StateOf({1, {1}}));
  broker.Append(BatchOf({"a", "b"}));
  broker.Append(InTransaction(BatchOf({"X"}), 1, 0), "aborted");
  broker.EndTransaction(1, 0);
  broker.Append(BatchOf({"c"}));
  broker.Append(InTransaction(BatchOf({"Y"}), 2, 0), "open");

  EXPECT_EQ(ValuesOf(*broker.Read({})), "abc");
  EXPECT_EQ(ValuesOf(*broker.Read({.offset = 1})), "bc");
  EXPECT_EQ(ValuesOf(*broker.Read({.flags = SLIPSTREAM_READ_UNCOMMITTED})), "abXcY");

  for (const auto& [flags, end] : {std::pair(0U, 5), {SLIPSTREAM_READ_UNCOMMITTED, 6}}) {
    const slipstream_offset_request latest = {
        .size = sizeof latest, .flags = flags, .partition = kOrders, .timestamp = SLIPSTREAM_LATEST};
    slipstream_listed_offset listed = {.size = sizeof listed};
    MUST(slipstream_replicas_list_offset(broker.handle, &latest, &listed, &error));
    EXPECT_EQ(listed.offset, end);
  }
}

TEST(CRecords, EventWithoutBatchesHasNoReader) {
  const Broker broker;
  broker.Become(StateOf({1, {1}}));
  slipstream_reader* reader = nullptr;
  for (const auto& event : {broker.Append(BatchOf({"a"})), broker.Read({.flags = SLIPSTREAM_AS_REGION})})
    EXPECT_ERROR(slipstream_reader_of_event(event.get(), &reader, &error), SLIPSTREAM_INVALID_ARGUMENT, "no batches");
}

TEST(CRecords, HeadersAreWritten) {
  slipstream_header headers[] = {{{"trace", 5}, {"1", 1}}, {{"", 0}, {nullptr, 0}}};
  const slipstream_record record = {.size = sizeof record, .header_count = 2, .headers = headers};
  slipstream_batches* made = nullptr;
  MUST(slipstream_batch_make(&record, 1, &made, &error));
  const Owned<slipstream_batches> batch(made);
  slipstream_reader* opened = nullptr;
  MUST(slipstream_reader_of_batches(made, &opened, &error));
  const Owned<slipstream_reader> reader(opened);
  const slipstream_record* read = nullptr;
  MUST(slipstream_reader_next(opened, &read, &error));
  const auto text = [](slipstream_bytes bytes) {
    return bytes.data == nullptr ? "null" : std::string(static_cast<const char*>(bytes.data), bytes.length);
  };
  ASSERT_EQ(read->header_count, 2U);
  EXPECT_EQ(text(read->headers[0].key) + "=" + text(read->headers[0].value), "trace=1");
  EXPECT_EQ(text(read->headers[1].key) + "=" + text(read->headers[1].value), "=null");
  headers[1].key.data = nullptr;
  EXPECT_ERROR(slipstream_batch_make(&record, 1, &made, &error), SLIPSTREAM_INVALID_ARGUMENT, "key.data is NULL");
}

TEST(CRecords, WrongProducersAreRefused) {
  const slipstream_record record = {.size = sizeof record};
  for (slipstream_batch_producer producer : {slipstream_batch_producer{.flags = 2},
                                             {.producer_id = -1},
                                             {.producer_epoch = -1},
                                             {.producer_epoch = 65536},
                                             {.first_sequence = -1}}) {
    producer.size = sizeof producer;
    slipstream_batches* made = nullptr;
    EXPECT_ERROR(slipstream_batch_make_for(&producer, &record, 1, &made, &error), SLIPSTREAM_INVALID_ARGUMENT,
                 "producer");
  }
}

}  // namespace
}  // namespace slipstream::c_test
