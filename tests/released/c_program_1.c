// A program as somebody wrote it for the C interface of 3eb8ffd6. This file never changes. test_c_interface.py builds
// it, and names the header with -include.
//
//   c_program_1 DIRECTORY BOOTSTRAP-SERVER     leads a partition, then copies the topic orders. Prints what it sees
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { kPatienceMs = 100000, kFence = 0xa5 };

static slipstream_error error;
static const slipstream_partition kOrders = {"orders", 0};

static void Check(bool holds, const char* what) {
  if (holds) return;
  fprintf(stderr, "%s: %s\n", what, error.message);
  exit(1);
}
#define MUST(call) Check((call) == SLIPSTREAM_OK, #call)

// Declares a struct that other bytes follow. A later library must neither take them for new fields, nor write to them.
#define FENCED(type, name)                       \
  struct {                                       \
    type it;                                     \
    unsigned char after[256];                    \
  } name;                                        \
  memset(&name, 0, sizeof name);                 \
  memset(name.after, kFence, sizeof name.after); \
  name.it.size = sizeof name.it
#define CHECK_FENCE(name) \
  for (size_t at = 0; at < sizeof name.after; ++at) Check(name.after[at] == kFence, "the bytes after " #name)

static void PrintRecords(const char* label, const void* batches, size_t length) {
  slipstream_reader* reader;
  MUST(slipstream_reader_new(batches, length, 0, &reader, &error));
  for (;;) {
    const slipstream_record* record;
    MUST(slipstream_reader_next(reader, &record, &error));
    if (!record) break;
    printf("%s %" PRId64 " %.*s=%.*s\n", label, record->offset, (int)record->key.length, (const char*)record->key.data,
           (int)record->value.length, (const char*)record->value.data);
  }
  slipstream_free(reader);
}

static slipstream_event* AwaitResult(slipstream_replicas* replicas, int32_t kind, uint64_t tag) {
  for (;;) {
    slipstream_event* event;
    size_t count;
    MUST(slipstream_replicas_poll(replicas, &event, 1, kPatienceMs, &count, &error));
    Check(count == 1, "no event");
    if (event->kind == kind) {
      Check(event->tag == tag && event->code == SLIPSTREAM_OK, event->message);
      return event;
    }
    slipstream_free(event);
  }
}

static void BecomeLeader(slipstream_replicas* replicas) {
  const int32_t alive[] = {1};
  bool changed;
  FENCED(slipstream_state, state);
  state.it.partition = kOrders;
  state.it.topic_id[0] = 7;
  MUST(slipstream_controller_spread_replicas(alive, 1, 1, 1, &state.it.replicas, &error));
  MUST(slipstream_controller_create(&state.it, alive, 1, &changed, &error));
  CHECK_FENCE(state);
  printf("created: changed %d, leader %" PRId32 ", isr %" PRIu32 "\n", changed, state.it.leader, state.it.isr.count);
  MUST(slipstream_replicas_become(replicas, &state.it, 1, NULL, &error));
}

static void Append(slipstream_replicas* replicas) {
  slipstream_record records[2] = {{.size = sizeof *records, .timestamp = 1000, .key = {"a", 1}, .value = {"one", 3}},
                                  {.size = sizeof *records, .timestamp = 2000, .key = {"b", 1}, .value = {"two", 3}}};
  slipstream_batches* batch;
  MUST(slipstream_batch_make(records, 2, &batch, &error));
  FENCED(slipstream_append_request, request);
  request.it.tag = 11;
  request.it.partition = kOrders;
  MUST(slipstream_replicas_append(replicas, &request.it, batch->bytes, batch->length, NULL, &error));
  slipstream_free(batch);
  slipstream_event* event = AwaitResult(replicas, SLIPSTREAM_EVENT_APPENDED, 11);
  printf("appended at %" PRId64 "\n", event->appended->offset);
  slipstream_free(event);
}

static void Read(slipstream_replicas* replicas) {
  FENCED(slipstream_read_request, request);
  request.it.tag = 12;
  request.it.partition = kOrders;
  MUST(slipstream_replicas_read(replicas, &request.it, &error));
  slipstream_event* event = AwaitResult(replicas, SLIPSTREAM_EVENT_FETCHED, 12);
  PrintRecords("fetched", event->fetched->batches, event->fetched->length);
  printf("high watermark %" PRId64 "\n", event->fetched->high_watermark);
  slipstream_events_free(&event, 1);
}

static void Describe(slipstream_replicas* replicas) {
  FENCED(slipstream_offset_request, request);
  FENCED(slipstream_listed_offset, listed);
  request.it.partition = kOrders;
  request.it.timestamp = 1500;
  MUST(slipstream_replicas_list_offset(replicas, &request.it, &listed.it, &error));
  CHECK_FENCE(listed);
  printf("listed %" PRId64 " of time %" PRId64 "\n", listed.it.offset, listed.it.timestamp);

  FENCED(slipstream_counters, counters);
  MUST(slipstream_replicas_counters(replicas, &counters.it, &error));
  CHECK_FENCE(counters);
  printf("appends %" PRIu64 ", leaders %" PRIu64 "\n", counters.it.appends, counters.it.leaders);

  slipstream_replica_list* list;
  MUST(slipstream_replicas_list(replicas, &list, &error));
  for (size_t i = 0; i < list->count; ++i)
    printf("replica of %s: role %" PRId32 ", end %" PRId64 "\n", list->items[i]->state->partition.topic,
           list->items[i]->role, list->items[i]->log_end);
  slipstream_free(list);

  const slipstream_partition absent = {"absent", 0};
  const slipstream_code code = slipstream_replicas_delete_records(replicas, &absent, 0, &error);
  printf("absent: code %" PRId32 " and %" PRId32 ", Kafka's %" PRId32 "\n", code, error.code, error.kafka_error);
}

static void Lead(const char* log_dir) {
  FENCED(slipstream_replicas_options, options);
  options.it.broker_id = 1;
  options.it.cluster_id = "released";
  options.it.log_dirs = log_dir;
  options.it.listen = "127.0.0.1:0";
  options.it.properties = "retention.ms=-1\n";
  slipstream_replicas* replicas;
  MUST(slipstream_replicas_open(&options.it, &replicas, &error));
  BecomeLeader(replicas);
  Append(replicas);
  Read(replicas);
  Describe(replicas);
  MUST(slipstream_replicas_close(replicas, &error));
  slipstream_replicas_free(replicas);
}

// Without a log dir the follower delivers.
static slipstream_follower* CatchUp(const char* servers, const char* log_dir) {
  FENCED(slipstream_follower_options, options);
  options.it.flags = log_dir ? 0 : SLIPSTREAM_DELIVER;
  options.it.bootstrap_servers = servers;
  options.it.topics = "orders";
  options.it.log_dirs = log_dir;
  slipstream_follower* follower;
  MUST(slipstream_follower_start(&options.it, &follower, &error));
  MUST(slipstream_follower_wait_until_caught_up(follower, kPatienceMs, &error));
  return follower;
}

static void Copy(const char* servers, const char* log_dir) {
  slipstream_follower* follower = CatchUp(servers, log_dir);
  slipstream_progress_list* list;
  MUST(slipstream_follower_progress(follower, &list, &error));
  for (size_t i = 0; i < list->count; ++i)
    printf("copy of %s: end %" PRId64 "\n", list->items[i]->partition.topic, list->items[i]->log_end);
  slipstream_free(list);
  slipstream_batches* batches;
  MUST(slipstream_follower_read(follower, &kOrders, 0, 1 << 20, &batches, &error));
  PrintRecords("copied", batches->bytes, batches->length);
  slipstream_free(batches);
  MUST(slipstream_follower_close(follower, &error));
  slipstream_follower_free(follower);
}

static void Deliver(const char* servers) {
  slipstream_follower* follower = CatchUp(servers, NULL);
  MUST(slipstream_follower_stop(follower, &error));
  for (bool has_ended = false; !has_ended;) {
    slipstream_event* event;
    size_t count;
    MUST(slipstream_follower_poll(follower, &event, 1, kPatienceMs, &count, &error));
    Check(count == 1, "no event");
    if (event->kind == SLIPSTREAM_EVENT_DELIVERY && event->delivery->length > 0)
      PrintRecords("delivered", event->delivery->batches, event->delivery->length);
    has_ended = event->kind == SLIPSTREAM_EVENT_NOTICE && event->notice->about == SLIPSTREAM_ABOUT_END;
    slipstream_free(event);
  }
  slipstream_follower_free(follower);
}

int main(int count, char** words) {
  char log_dir[4096];
  Check(count == 3, "usage: c_program_1 DIRECTORY BOOTSTRAP-SERVER");
  snprintf(log_dir, sizeof log_dir, "%s/led", words[1]);
  Lead(log_dir);
  snprintf(log_dir, sizeof log_dir, "%s/copied", words[1]);
  Copy(words[2], log_dir);
  Deliver(words[2]);
  return 0;
}
