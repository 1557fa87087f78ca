// The functions of slipstream/c/records.h.
#include <absl/strings/str_cat.h>

#include <limits>
#include <memory>
#include <optional>
#include <span>

#include "embed/c/c_types.h"
#include "embed/c/record_copies.h"
#include "slipstream/records.h"

struct slipstream_reader {
  slipstream_record record;  // the last one
};

namespace slipstream::c {
namespace {

struct ReaderAllocation final : Allocated<slipstream_reader> {
  ReaderAllocation(std::span<const std::byte> batches, int64_t from, std::span<const slipstream_aborted_range> aborted)
      : reader(batches, from, aborted) {}
  RecordReader reader;
  RecordReader::Record record;
  std::vector<slipstream_header> headers;
  RecordCopies copies;
};

slipstream_reader* MakeReader(const void* batches, size_t length, int64_t from, const slipstream_aborted_range* aborted,
                              size_t aborted_count) {
  return std::make_unique<ReaderAllocation>(c::ReadBytes(batches, length, "batches"), from,
                                            ReadArray(aborted, aborted_count, "aborted"))
      .release()
      ->shown();
}

std::vector<Replicas::Record> ReadRecords(const slipstream_record* records, size_t count) {
  if (count == 0) RefuseArgument("count is 0, but a batch needs a record");
  std::vector<Replicas::Record> all;
  for (const slipstream_record& record : ReadStructs(records, count, "records")) {
    Replicas::RecordRequest read;
    ReadRecord(record, read);
    Replicas::Record& copy = all.emplace_back(Replicas::Record{.timestamp = read.timestamp});
    copy.key = read.key;
    copy.value = read.value;
    for (const auto& [key, value] : read.headers) copy.headers.emplace_back(std::string(key)).value = value;
  }
  return all;
}

Replicas::BatchProducer ReadBatchProducer(const slipstream_batch_producer& producer) {
  CheckFlags(producer.flags, SLIPSTREAM_TRANSACTIONAL, "producer");
  if (producer.producer_epoch < 0 || producer.producer_epoch > std::numeric_limits<int16_t>::max())
    RefuseArgument(absl::StrCat("producer: producer_epoch is ", producer.producer_epoch, ", but must be 0 to 32767"));
  return {producer.producer_id, static_cast<int16_t>(producer.producer_epoch), producer.first_sequence,
          (producer.flags & SLIPSTREAM_TRANSACTIONAL) != 0};
}

slipstream_bytes ShowBytes(std::optional<std::string_view> bytes) {
  if (!bytes) return {nullptr, 0};
  return {bytes->empty() ? "" : bytes->data(), bytes->size()};
}

}  // namespace

extern "C" {

slipstream_code slipstream_batch_make(const slipstream_record* records, size_t count, slipstream_batches** batch,
                                      slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(batch, "batch");
    std::vector<std::byte> bytes = Replicas::MakeBatch(ReadRecords(records, count));
    if (bytes.empty()) RefuseArgument("records: they do not fit into one batch");
    *batch = ShowBatches({std::move(bytes), static_cast<int64_t>(count)});
  });
}

slipstream_code slipstream_batch_make_for(const slipstream_batch_producer* producer, const slipstream_record* records,
                                          size_t count, slipstream_batches** batch, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(batch, "batch");
    const Replicas::BatchProducer writer = ReadBatchProducer(ReadStruct(producer, "producer"));
    std::vector<std::byte> bytes;
    Check(Replicas::MakeProducerBatch(writer, ReadRecords(records, count), bytes));
    *batch = ShowBatches({std::move(bytes), static_cast<int64_t>(count)});
  });
}

slipstream_code slipstream_reader_of_event(const slipstream_event* event, slipstream_reader** reader,
                                           slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(reader, "reader");
    if (const slipstream_delivery* const delivery = Need(event, "event").delivery) {
      *reader = MakeReader(delivery->batches, delivery->length, 0, nullptr, 0);
      return;
    }
    const slipstream_fetched* const fetched = event->fetched;
    if (fetched == nullptr || fetched->descriptor >= 0) RefuseArgument("event: it has no batches in memory");
    *reader = MakeReader(fetched->batches, fetched->length, fetched->offset, fetched->aborted, fetched->aborted_count);
  });
}

slipstream_code slipstream_reader_of_batches(const slipstream_batches* batches, slipstream_reader** reader,
                                             slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(reader, "reader");
    const slipstream_batches& read = Need(batches, "batches");
    *reader = MakeReader(read.bytes, read.length, read.offset, read.aborted, read.aborted_count);
  });
}

slipstream_code slipstream_reader_new_committed(const void* batches, size_t length, int64_t from,
                                                const slipstream_aborted_range* aborted, size_t aborted_count,
                                                slipstream_reader** reader, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(reader, "reader");
    *reader = MakeReader(batches, length, from, aborted, aborted_count);
  });
}

slipstream_code slipstream_reader_next(slipstream_reader* reader, const slipstream_record** record,
                                       slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(record, "record");
    auto& owner = static_cast<ReaderAllocation&>(*Allocation::Of(&Need(reader, "reader")));
    if (!owner.reader.Next(owner.record)) {
      if (!owner.reader.error().empty()) throw Failure{SLIPSTREAM_FAILED, -1, owner.reader.error()};
      return;
    }
    owner.headers.clear();
    for (const RecordReader::Header& header : owner.record.headers)
      owner.headers.push_back({ShowBytes(header.key), ShowBytes(header.value)});
    reader->record = {.size = sizeof(slipstream_record),
                      .header_count = static_cast<uint32_t>(owner.headers.size()),
                      .headers = owner.headers.data(),
                      .offset = owner.record.offset,
                      .timestamp = owner.record.timestamp,
                      .key = ShowBytes(owner.record.key),
                      .value = ShowBytes(owner.record.value)};
    *record = &reader->record;
  });
}

// The records before corrupt bytes come first, and the next call fails.
slipstream_code slipstream_reader_next_records(slipstream_reader* reader, const slipstream_records** records,
                                               slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(records, "records");
    auto& owner = static_cast<ReaderAllocation&>(*Allocation::Of(&Need(reader, "reader")));
    owner.copies.Clear();
    while (!owner.copies.is_full() && owner.reader.Next(owner.record)) owner.copies.Add(owner.record);

    const slipstream_records& shown = owner.copies.Show();
    if (shown.count == 0 && !owner.reader.error().empty()) throw Failure{SLIPSTREAM_FAILED, -1, owner.reader.error()};
    *records = &shown;
  });
}

}  // extern "C"
}  // namespace slipstream::c
