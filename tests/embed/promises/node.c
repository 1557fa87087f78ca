// A controller or a member in C, which sets nothing. clusters.py describes its arguments and its lines.
#define _POSIX_C_SOURCE 200809L

#include <inttypes.h>
#include <pthread.h>
#include <slipstream/slipstream.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static const slipstream_partition kOrders = {"orders", 0};
static const char kClusterId[] = "promises";
enum { kStore = -1, kProducerId = 7 };

static thread_local slipstream_error error;
static slipstream_replicas* member;
static int32_t broker_id;

typedef struct Line {
  char *tag, *command, *argument;  // or "message", a broker id and the bytes
} Line;

static bool ReadLine(Line* line) {
  static char* text;
  static size_t capacity;
  if (getline(&text, &capacity, stdin) < 0) return false;

  char* rest;
  line->tag = strtok_r(text, " \n", &rest);
  line->command = strtok_r(nullptr, " \n", &rest);
  line->argument = strtok_r(nullptr, " \n", &rest);
  return true;
}

static bool Is(const char* word, const char* wanted) { return strcmp(word, wanted) == 0; }

static void Warn(slipstream_code code) {
  if (code != SLIPSTREAM_OK) fprintf(stderr, "%s\n", error.message);
}

static void Check(slipstream_code code) {
  Warn(code);
  if (code != SLIPSTREAM_OK) _Exit(EXIT_FAILURE);
}

// Holds stdout until EndLine.
static void BeginResponse(uint64_t tag, int32_t kafka_error, const char* message) {
  if (kafka_error != 0) fprintf(stderr, "%s\n", message);
  flockfile(stdout);
  printf("%" PRIu64 " ok error=%d", tag, kafka_error);
}

static void BeginResponseOfCall(const Line* line, slipstream_code code) {
  BeginResponse(strtoull(line->tag, nullptr, 10), code == SLIPSTREAM_OK ? 0 : error.kafka_error, error.message);
}

static void EndLine(void) {
  printf("\n");
  fflush(stdout);
  funlockfile(stdout);
}

static void Respond(const Line* line, slipstream_code code) {
  BeginResponseOfCall(line, code);
  EndLine();
}

static void Send(int32_t broker, slipstream_bytes bytes) {
  flockfile(stdout);
  printf("message %d ", broker);
  for (size_t i = 0; i < bytes.length; ++i) printf("%02x", ((const uint8_t*)bytes.data)[i]);
  EndLine();
}

// Decodes in place.
static slipstream_bytes FromHex(char* hex) {
  const size_t length = strlen(hex) / 2;
  for (size_t i = 0; i < length; ++i) hex[i] = (char)strtol((char[]){hex[2 * i], hex[2 * i + 1], 0}, nullptr, 16);
  return (slipstream_bytes){hex, length};
}

static void PrintIds(const char* name, const slipstream_ids* ids) {
  printf(" %s=", name);
  for (uint32_t i = 0; i < ids->count; ++i) printf("%d,", ids->ids[i]);
}

static void Describe(slipstream_cluster* cluster, const Line* line) {
  const slipstream_view* view;
  Check(slipstream_cluster_view(cluster, &view, &error));

  slipstream_partition_info* found;
  const slipstream_code code = slipstream_view_describe_partition(view, &kOrders, &found, &error);
  BeginResponseOfCall(line, code);
  if (code == SLIPSTREAM_OK) {
    printf(" leader=%d", found->state->leader);
    PrintIds("replicas", &found->state->replicas);
    PrintIds("isr", &found->state->isr);
    PrintIds("offline", &found->offline);
    slipstream_free(found);
  }
  EndLine();
}

static int64_t NowMs(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

static void StoreAndReply(slipstream_cluster* cluster) {
  slipstream_piece_list* pieces;
  Check(slipstream_cluster_take_change(cluster, NowMs(), &pieces, &error));
  for (size_t i = 0; i < pieces->count; ++i) Send(kStore, pieces->items[i]->bytes);
  slipstream_free(pieces);

  slipstream_reply_list* replies;
  Check(slipstream_cluster_on_stored(cluster, NowMs(), &replies, &error));
  for (size_t i = 0; i < replies->count; ++i) Send(replies->items[i]->broker_id, replies->items[i]->bytes);
  slipstream_free(replies);

  slipstream_text_list* notices;
  Check(slipstream_cluster_take_notices(cluster, &notices, &error));
  for (size_t i = 0; i < notices->count; ++i) fprintf(stderr, "%s\n", notices->items[i]);
  slipstream_free(notices);
}

static void RunController(char** pieces, size_t count) {
  slipstream_bytes stored[count + 1];
  for (size_t i = 0; i < count; ++i) stored[i] = FromHex(pieces[i]);
  const slipstream_cluster_options options = {.size = sizeof options, .cluster_id = kClusterId};
  slipstream_cluster* cluster;
  Check(slipstream_cluster_load(&options, stored, count, &cluster, &error));

  for (Line line; ReadLine(&line); StoreAndReply(cluster)) {
    if (Is(line.tag, "message")) {
      const slipstream_bytes report = FromHex(line.argument);
      Warn(slipstream_cluster_on_report(cluster, 0, report.data, report.length, &error));
    } else if (Is(line.command, "create")) {
      const slipstream_new_topic topic = {.size = sizeof topic, .name = kOrders.topic};
      Respond(&line, slipstream_cluster_create_topic(cluster, &topic, &error));
    } else if (Is(line.command, "elect")) {
      Respond(&line, slipstream_cluster_elect(cluster, &kOrders, SLIPSTREAM_ELECT_UNCLEAN, &error));
    } else if (Is(line.command, "describe")) {
      Describe(cluster, &line);
    }
  }
}

static void PrintKeys(const slipstream_event* event) {
  slipstream_reader* reader;
#ifdef SLIPSTREAM_READ_UNCOMMITTED
  Check(slipstream_reader_of_event(event, &reader, &error));
#else  // an earlier release
  Check(slipstream_reader_new(event->fetched->batches, event->fetched->length, 0, &reader, &error));
#endif

  printf(" keys=");
  for (const slipstream_record* record;;) {
    Check(slipstream_reader_next(reader, &record, &error));
    if (record == nullptr) break;
    printf("%.*s,", (int)record->key.length, (const char*)record->key.data);
  }
  slipstream_free(reader);
}

static void Handle(const slipstream_event* event) {
  switch (event->kind) {
    case SLIPSTREAM_EVENT_REPORT: Send(broker_id, (slipstream_bytes){event->report, event->report_length}); break;
    case SLIPSTREAM_EVENT_NOTICE: fprintf(stderr, "%s\n", event->message); break;
    case SLIPSTREAM_EVENT_TRANSACTION_CHECK:
      Check(slipstream_replicas_answer(member, event->check->id, 0, &error));
      break;
    case SLIPSTREAM_EVENT_APPENDED:
    case SLIPSTREAM_EVENT_FETCHED:
    case SLIPSTREAM_EVENT_MARKER_WRITTEN:
      BeginResponse(event->tag, event->kafka_error, event->message);
      if (event->appended != nullptr) printf(" offset=%" PRId64, event->appended->offset);
      if (event->fetched != nullptr && event->code == SLIPSTREAM_OK) PrintKeys(event);
      EndLine();
      break;
  }
}

static void* TakeEvents(void*) {
  for (;;) {
    slipstream_event* event;
    size_t count;
    Check(slipstream_replicas_poll(member, &event, 1, -1, &count, &error));
    if (count == 0) continue;

    Handle(event);
    slipstream_free(event);
  }
  return nullptr;
}

static void Append(uint64_t tag, const char* key, bool is_transactional) {
  const slipstream_record record = {.size = sizeof record, .key = {key, strlen(key)}};
  const slipstream_batch_producer producer = {
      .size = sizeof producer, .flags = SLIPSTREAM_TRANSACTIONAL, .producer_id = kProducerId};
  slipstream_batches* batch;
  Check(is_transactional ? slipstream_batch_make_for(&producer, &record, 1, &batch, &error)
                         : slipstream_batch_make(&record, 1, &batch, &error));

  const slipstream_append_request request = {.size = sizeof request, .tag = tag, .partition = kOrders};
  const char* transactional_id = is_transactional ? "transaction" : nullptr;
  Check(slipstream_replicas_append(member, &request, batch->bytes, batch->length, transactional_id, &error));
  slipstream_free(batch);
}

static void Execute(const Line* line) {
  const uint64_t tag = strtoull(line->tag, nullptr, 10);
  if (Is(line->command, "append") || Is(line->command, "begin")) {
    Append(tag, line->argument, Is(line->command, "begin"));
  } else if (Is(line->command, "abort")) {
    const slipstream_marker_request request = {
        .size = sizeof request, .tag = tag, .partition = kOrders, .producer_id = kProducerId};
    Check(slipstream_replicas_write_marker(member, &request, &error));
  } else if (Is(line->command, "read")) {
    const slipstream_read_request request = {.size = sizeof request, .tag = tag, .partition = kOrders};
    Check(slipstream_replicas_read(member, &request, &error));
  } else if (Is(line->command, "latest")) {
    const slipstream_offset_request request = {
        .size = sizeof request, .partition = kOrders, .timestamp = SLIPSTREAM_LATEST};
    slipstream_listed_offset listed = {.size = sizeof listed};
    BeginResponseOfCall(line, slipstream_replicas_list_offset(member, &request, &listed, &error));
    printf(" offset=%" PRId64, listed.offset);
    EndLine();
  }
}

static void RunMember(const char* log_dir, const char* address) {
  const slipstream_replicas_options replicas = {.size = sizeof replicas,
                                                .flags = SLIPSTREAM_WITH_TRANSACTIONS,
                                                .broker_id = broker_id,
                                                .cluster_id = kClusterId,
                                                .log_dirs = log_dir,
                                                .listen = address};
  const slipstream_member_options options = {.size = sizeof options};
  Check(slipstream_member_open(&replicas, &options, &member, &error));
  pthread_t events;
  if (pthread_create(&events, nullptr, TakeEvents, nullptr) != 0) abort();

  for (Line line; ReadLine(&line);) {
    if (Is(line.tag, "message")) {
      const slipstream_bytes reply = FromHex(line.argument);
      Warn(slipstream_member_apply(member, reply.data, reply.length, &error));
    } else {
      Execute(&line);
    }
  }
}

int main(int argc, char** argv) {
  if (Is(argv[1], "controller")) {
    RunController(argv + 2, (size_t)argc - 2);
  } else {
    broker_id = atoi(argv[1]);
    RunMember(argv[2], argv[3]);
  }
  _Exit(EXIT_SUCCESS);
}
