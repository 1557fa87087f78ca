// The functions of slipstream/c/requests.h.
#include <absl/container/inlined_vector.h>
#include <absl/strings/str_cat.h>

#include <array>
#include <chrono>
#include <new>
#include <utility>

#include "embed/c/event_block.h"
#include "embed/c/replicas_handle.h"

namespace slipstream::c {
namespace {

struct AppendEvent : Event {
  explicit AppendEvent(uint64_t tag) : Event(SLIPSTREAM_EVENT_APPENDED, tag) { shown()->appended = &details; }
  void Fill(const Replicas::Appended& appended) {
    copy.reset();
    details = {.size = sizeof details,
               .offset = appended.offset,
               .log_append_time = appended.log_append_time,
               .log_start = appended.log_start};
    try {
      invalid_records = appended.invalid_records;
    } catch (const std::bad_alloc&) {
      return;  // the result says that the batch was refused
    }
    details.invalid_records = invalid_records.data();
    details.invalid_record_count = static_cast<uint32_t>(invalid_records.size());
  }

  slipstream_appended details{};
  std::unique_ptr<std::byte[]> copy;  // of the batch
  std::vector<int32_t> invalid_records;
};

struct FetchEvent : Event {
  explicit FetchEvent(uint64_t tag) : Event(SLIPSTREAM_EVENT_FETCHED, tag) { shown()->fetched = &details; }
  void Fill(Replicas::Fetched& taken) {
    static_assert(sizeof(Replicas::AbortedRange) == sizeof(slipstream_aborted_range) &&
                  offsetof(Replicas::AbortedRange, first_offset) == offsetof(slipstream_aborted_range, first_offset));
    fetched = std::move(taken);
    const bool is_region = fetched.region.descriptor >= 0;
    details = {.size = sizeof details,
               .descriptor = fetched.region.descriptor,
               .position = fetched.region.position,
               .batches = is_region ? nullptr : reinterpret_cast<const uint8_t*>(fetched.records.batches.data()),
               .length = is_region ? fetched.region.bytes : fetched.records.batches.size(),
               .next_offset = fetched.records.next_offset,
               .log_start = fetched.log_start,
               .high_watermark = fetched.high_watermark,
               .last_stable_offset = fetched.last_stable_offset,
               .aborted = reinterpret_cast<const slipstream_aborted_range*>(fetched.aborted.data()),
               .aborted_count = static_cast<uint32_t>(fetched.aborted.size()),
               .diverging_epoch = fetched.diverging.leader_epoch,
               .diverging_end_offset = fetched.diverging.end_offset,
               .knows_end = fetched.knows_end ? 1 : 0,
               .offset = fetched.offset};
  }

  slipstream_fetched details{};
  Replicas::Fetched fetched;
};

struct MarkerEvent final : Event {
  explicit MarkerEvent(uint64_t tag) : Event(SLIPSTREAM_EVENT_MARKER_WRITTEN, tag) {}
  void Fill() {}
};

// `begin` passes the request on, with the `done` that it is given. That has only two pointers, so a std::function
// allocates nothing for it.
template <class Kind, class Begin>
void BeginRequest(slipstream_replicas& handle, std::unique_ptr<Kind> event, const Begin& begin) {
  const std::shared_lock guard(handle.beginning);
  if (handle.is_closed) RefuseClosed();
  begin(*handle.replicas,
        [events = &handle.events, waiting = event.get()](const Replicas::Status& status, auto&... result) {
          waiting->SetResult(status);
          waiting->Fill(result...);
          events->Push(std::unique_ptr<Event>(waiting));
        });
  event.release();  // NOLINT(bugprone-unused-return-value): `done` owns it
}

// As BeginRequest, for a call with many requests and an event for each.
template <class Kind, class Begin>
void BeginRequests(slipstream_replicas& handle, std::vector<std::unique_ptr<Kind>> events, const Begin& begin) {
  const auto waiting = std::make_shared<decltype(events)>(std::move(events));
  const std::shared_lock guard(handle.beginning);
  if (handle.is_closed) RefuseClosed();
  begin(*handle.replicas, [queue = &handle.events, waiting](auto& results) {
    for (size_t i = 0; i < results.size(); ++i) {
      auto& [status, details] = results[i];
      std::unique_ptr<Kind>& event = (*waiting)[i];
      event->SetResult(status);
      event->Fill(details);
      queue->Push(std::move(event));
    }
  });
}

template <class Request>
bool HasFlag(const Request& request, uint32_t flag) {
  return (request.flags & flag) != 0;
}

template <class Request>
int32_t LeaderEpochOf(const Request& request) {
  return HasFlag(request, SLIPSTREAM_CHECK_LEADER_EPOCH) ? request.leader_epoch : -1;
}

// Returns `value` as the type that Kafka's protocol has for it.
template <class Narrow>
Narrow ReadNarrow(int32_t value, const char* name) {
  if (!std::in_range<Narrow>(value))
    RefuseArgument(absl::StrCat(name, " is ", value, ", which does not fit into ", 8 * sizeof(Narrow), " bits"));
  return static_cast<Narrow>(value);
}

// `event` gets the copy of the batch, unless that is borrowed.
Replicas::AppendRequest ToAppendRequest(const slipstream_append_request& given, const slipstream_append_batch& batch,
                                        AppendEvent& event) {
  CheckFlags(given.flags, SLIPSTREAM_CHECK_LEADER_EPOCH | SLIPSTREAM_ACKS_LEADER | SLIPSTREAM_FLUSH | SLIPSTREAM_BORROW,
             "request");
  const auto [data, length, transactional_id] = batch;
  const auto* const bytes = static_cast<const std::byte*>(data);
  if (length > 0) Need(bytes, "batch");
  if (!std::in_range<int32_t>(length))
    RefuseArgument(absl::StrCat("length is ", length, ", but a batch must be smaller than 2 GiB"));
  Replicas::AppendRequest append{
      .partition = ReadPartition(&given.partition),
      .batch = {bytes, length},
      .acks = HasFlag(given, SLIPSTREAM_ACKS_LEADER) ? Replicas::Acks::kLeader : Replicas::Acks::kAll,
      .leader_epoch = LeaderEpochOf(given),
      .flush = HasFlag(given, SLIPSTREAM_FLUSH),
      .topic_id = std::to_array(given.topic_id)};
  if (given.timeout_ms != 0) append.timeout = ReadDuration(given.timeout_ms, "timeout_ms");
  if (given.version != 0) append.version = ReadNarrow<int16_t>(given.version, "version");
  if (transactional_id != nullptr) append.transactional_id = transactional_id;

  if (length > 0 && !HasFlag(given, SLIPSTREAM_BORROW)) {
    event.copy = std::make_unique_for_overwrite<std::byte[]>(length);
    std::memcpy(event.copy.get(), bytes, length);
    append.batch = {event.copy.get(), length};
  }
  return append;
}

Replicas::RecordRequest ToRecordRequest(const slipstream_append_request& given, const slipstream_record& record,
                                        AppendEvent& event) {
  Replicas::AppendRequest terms = ToAppendRequest(given, {}, event);
  Replicas::RecordRequest request{.partition = std::move(terms.partition),
                                  .acks = terms.acks,
                                  .timeout = terms.timeout,
                                  .leader_epoch = terms.leader_epoch,
                                  .flush = terms.flush,
                                  .topic_id = terms.topic_id};
  ReadRecord(record, request);
  return request;
}

// Does not throw, since earlier records of the call have begun.
void BeginRecord(slipstream_replicas& handle, const Replicas::RecordRequest& request,
                 std::unique_ptr<AppendEvent> event) {
  AppendEvent* const waiting = event.release();
  try {
    handle.replicas->AppendRecord(request, [events = &handle.events, waiting](const auto& status, int64_t offset) {
      waiting->SetResult(status);
      waiting->Fill({.offset = offset});
      events->Push(std::unique_ptr<Event>(waiting));
    });
  } catch (const std::bad_alloc&) {
    waiting->SetResult(slipstream_error{SLIPSTREAM_FAILED, -1, "out of memory"});
    waiting->Fill({});
    handle.events.PushAndWake(std::unique_ptr<Event>(waiting));
  }
}

Replicas::ReadRequest ToReadRequest(const slipstream_read_request& given) {
  CheckFlags(given.flags,
             SLIPSTREAM_CHECK_LEADER_EPOCH | SLIPSTREAM_CHECK_LAST_EPOCH | SLIPSTREAM_READ_UNCOMMITTED |
                 SLIPSTREAM_LEADER_ONLY | SLIPSTREAM_AS_REGION,
             "request");
  Replicas::ReadRequest read{
      .partition = ReadPartition(&given.partition),
      .offset = given.offset,
      .wait = ReadDuration(given.wait_ms, "wait_ms"),
      .read_committed = !HasFlag(given, SLIPSTREAM_READ_UNCOMMITTED),
      .leader_epoch = LeaderEpochOf(given),
      .last_fetched_epoch = HasFlag(given, SLIPSTREAM_CHECK_LAST_EPOCH) ? given.last_fetched_epoch : -1,
      .leader_only = HasFlag(given, SLIPSTREAM_LEADER_ONLY),
      .as_region = HasFlag(given, SLIPSTREAM_AS_REGION),
      .topic_id = std::to_array(given.topic_id)};
  if (given.bytes_min != 0) read.bytes_min = given.bytes_min;
  if (given.bytes_max != 0) read.bytes_max = given.bytes_max;
  return read;
}

std::vector<Replicas::Partition> ReadPartitions(const slipstream_partition* given, size_t count, const char* name) {
  std::vector<Replicas::Partition> partitions;
  for (const slipstream_partition& one : ReadArray(given, count, name)) partitions.push_back(ReadPartition(&one));
  return partitions;
}

}  // namespace

extern "C" {

slipstream_code slipstream_replicas_append_records(slipstream_replicas* replicas,
                                                   const slipstream_append_request* requests,
                                                   const slipstream_record* records, size_t count,
                                                   slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    absl::InlinedVector<std::pair<Replicas::RecordRequest, std::unique_ptr<AppendEvent>>, 1> appends;
    for (size_t i = 0; i < count; ++i) {
      const slipstream_append_request given = ReadElement(requests, i, "requests");
      auto event = std::make_unique<AppendEvent>(given.tag);
      Replicas::RecordRequest request = ToRecordRequest(given, ReadElement(records, i, "records"), *event);
      appends.emplace_back(std::move(request), std::move(event));
    }

    const std::shared_lock guard(handle.beginning);
    if (handle.is_closed) RefuseClosed();
    for (auto& [request, event] : appends) BeginRecord(handle, request, std::move(event));
  });
}

slipstream_code slipstream_replicas_append(slipstream_replicas* replicas, const slipstream_append_request* request,
                                           const void* batch, size_t length, const char* transactional_id,
                                           slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    const slipstream_append_request given = ReadStruct(request, "request");
    Need(static_cast<const std::byte*>(batch), "batch");
    auto event = std::make_unique<AppendEvent>(given.tag);
    Replicas::AppendRequest append = ToAppendRequest(given, {batch, length, transactional_id}, *event);
    BeginRequest(handle, std::move(event), [&](Replicas& open, auto done) { open.Append(std::move(append), done); });
  });
}

slipstream_code slipstream_replicas_append_all(slipstream_replicas* replicas, const slipstream_append_request* requests,
                                               const slipstream_append_batch* batches, size_t count,
                                               slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    const std::vector<slipstream_append_request> given = ReadStructs(requests, count, "requests");
    if (count > 0) Need(batches, "batches");

    std::vector<std::unique_ptr<AppendEvent>> events = MakeEventBlock<AppendEvent>(given);
    std::vector<Replicas::AppendRequest> appends;
    appends.reserve(count);
    for (size_t i = 0; i < count; ++i) appends.push_back(ToAppendRequest(given[i], batches[i], *events[i]));
    BeginRequests(handle, std::move(events),
                  [&](Replicas& open, auto done) { open.AppendAll(std::move(appends), std::move(done)); });
  });
}

slipstream_code slipstream_replicas_answer(slipstream_replicas* replicas, uint64_t check_id, int32_t kafka_error,
                                           slipstream_error* error) {
  return Call(error,
              [&] { ReplicasOf(replicas).AnswerCheck(check_id, ReadNarrow<int16_t>(kafka_error, "kafka_error")); });
}

slipstream_code slipstream_replicas_write_marker(slipstream_replicas* replicas,
                                                 const slipstream_marker_request* request, slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    const slipstream_marker_request given = ReadStruct(request, "request");
    CheckFlags(given.flags, SLIPSTREAM_COMMIT, "request");
    Replicas::Marker marker{
        .partition = ReadPartition(&given.partition),
        .producer_id = given.producer_id,
        .producer_epoch = ReadNarrow<int16_t>(given.producer_epoch, "producer_epoch"),
        .commit = HasFlag(given, SLIPSTREAM_COMMIT),
        .coordinator_epoch = given.coordinator_epoch,
        .transaction_version = ReadNarrow<int8_t>(given.transaction_version, "transaction_version")};
    BeginRequest(handle, std::make_unique<MarkerEvent>(given.tag),
                 [&](Replicas& open, auto done) { open.WriteMarker(std::move(marker), done); });
  });
}

slipstream_code slipstream_replicas_read(slipstream_replicas* replicas, const slipstream_read_request* request,
                                         slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    const slipstream_read_request given = ReadStruct(request, "request");
    Replicas::ReadRequest read = ToReadRequest(given);
    BeginRequest(handle, std::make_unique<FetchEvent>(given.tag),
                 [&](Replicas& open, auto done) { open.Read(std::move(read), done); });
  });
}

slipstream_code slipstream_replicas_read_all(slipstream_replicas* replicas, const slipstream_read_request* requests,
                                             size_t count, const slipstream_read_limits* limits,
                                             slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas& handle = NeedOpen(replicas, "replicas");
    std::vector<slipstream_read_request> given = ReadStructs(requests, count, "requests");
    const slipstream_read_limits given_limits = ReadStruct(limits, "limits");
    Replicas::ReadLimits of_all{.wait = ReadDuration(given_limits.wait_ms, "wait_ms")};
    if (given_limits.bytes_min != 0) of_all.bytes_min = given_limits.bytes_min;
    if (given_limits.bytes_max != 0) of_all.bytes_max = given_limits.bytes_max;

    std::vector<Replicas::ReadRequest> reads;
    reads.reserve(count);
    for (slipstream_read_request& request : given) {
      request.wait_ms = 0;  // only that of the limits counts, so it is not checked either
      reads.push_back(ToReadRequest(request));
    }
    BeginRequests(handle, MakeEventBlock<FetchEvent>(given),
                  [&](Replicas& open, auto done) { open.ReadAll(std::move(reads), of_all, std::move(done)); });
  });
}

slipstream_code slipstream_replicas_choose_readable(slipstream_replicas* replicas, const slipstream_partition* added,
                                                    size_t added_count, const slipstream_partition* removed,
                                                    size_t removed_count, slipstream_error* error) {
  return Call(error, [&] {
    Replicas& open = ReplicasOf(replicas);
    Check(open.ChooseReadable(ReadPartitions(added, added_count, "added"),
                              ReadPartitions(removed, removed_count, "removed")));
  });
}

slipstream_code slipstream_replicas_list_offset(slipstream_replicas* replicas, const slipstream_offset_request* request,
                                                slipstream_listed_offset* listed, slipstream_error* error) {
  return Call(error, [&] {
    const Replicas& open = ReplicasOf(replicas);
    const slipstream_offset_request given = ReadStruct(request, "request");
    CheckFlags(given.flags, SLIPSTREAM_CHECK_LEADER_EPOCH | SLIPSTREAM_READ_UNCOMMITTED, "request");
    WriteStruct({.leader_epoch = -1, .offset = -1, .timestamp = -1}, listed, "listed");
    Replicas::ListedOffset found;
    Check(
        open.ListOffset({ReadPartition(&given.partition), given.timestamp, !HasFlag(given, SLIPSTREAM_READ_UNCOMMITTED),
                         LeaderEpochOf(given), std::to_array(given.topic_id)},
                        found));
    WriteStruct({.leader_epoch = found.leader_epoch, .offset = found.offset, .timestamp = found.timestamp}, listed,
                "listed");
  });
}

slipstream_code slipstream_replicas_find_offset(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                int64_t timestamp, int64_t* offset, slipstream_error* error) {
  return Call(error, [&] {
    Need(offset, "offset") = -1;
    Check(ReplicasOf(replicas).FindOffset(ReadPartition(partition), timestamp, *offset));
  });
}

slipstream_code slipstream_replicas_find_epoch_end(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                   int32_t epoch, int32_t leader_epoch, int32_t* found_epoch,
                                                   int64_t* end_offset, slipstream_error* error) {
  return Call(error, [&] {
    Need(found_epoch, "found_epoch") = -1;
    Need(end_offset, "end_offset") = -1;
    Replicas::EpochEnd end;
    Check(ReplicasOf(replicas).FindEpochEnd(ReadPartition(partition), epoch, leader_epoch, end));
    *found_epoch = end.leader_epoch;
    *end_offset = end.end_offset;
  });
}

slipstream_code slipstream_replicas_delete_records(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                   int64_t offset, slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).DeleteRecords(ReadPartition(partition), offset)); });
}

slipstream_code slipstream_replicas_delete_records_confirmed(slipstream_replicas* replicas,
                                                             const slipstream_partition* partition, int64_t offset,
                                                             int32_t timeout_ms, int64_t* low_watermark,
                                                             slipstream_error* error) {
  return Call(error, [&] {
    Need(low_watermark, "low_watermark") = -1;
    Check(ReplicasOf(replicas).DeleteRecordsConfirmed(ReadPartition(partition), offset, ReadTimeout(timeout_ms),
                                                      *low_watermark));
  });
}

slipstream_code slipstream_replicas_producers(slipstream_replicas* replicas, const slipstream_partition* partition,
                                              slipstream_producer_list** list, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Replicas::ActiveProducer> producers;
    Check(ReplicasOf(replicas).ListProducers(ReadPartition(partition), producers));
    auto owner = std::make_unique<AllocatedList<slipstream_producer_list, PlainItem<slipstream_producer>>>();
    for (const Replicas::ActiveProducer& producer : producers)
      owner->Add().shown = {.size = sizeof(slipstream_producer),
                            .producer_epoch = producer.producer_epoch,
                            .last_sequence = producer.last_sequence,
                            .coordinator_epoch = producer.coordinator_epoch,
                            .producer_id = producer.producer_id,
                            .last_timestamp = producer.last_timestamp,
                            .transaction_start = producer.transaction_start};
    *list = owner.release()->shown();
  });
}

}  // extern "C"
}  // namespace slipstream::c
