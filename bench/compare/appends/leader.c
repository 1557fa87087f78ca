// The leader of three replicas on the C interface, for scripts/compare appends. replicas.py describes its arguments and
// commands. One thread takes the results, and begins the next writes with one call.
#include <pthread.h>
#include <slipstream/slipstream.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { kInFlightMax = 1024, kEventsMax = 256, kLatenciesMax = 1 << 25 };

static slipstream_replicas* replicas;
static size_t in_flight, partitions;
static slipstream_record records[kInFlightMax];
static int64_t began[kInFlightMax], latencies[kLatenciesMax];
static size_t recorded;
static atomic_long acknowledged;
static atomic_bool is_recording, is_finishing;
static _Thread_local slipstream_error error;

static void Check(slipstream_code code) {
  if (code == SLIPSTREAM_OK) return;
  fprintf(stderr, "leader: code %d: %s\n", code, error.message);
  _Exit(1);
}

static int64_t Now(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000 + now.tv_nsec;
}

static slipstream_append_request NextWrite(size_t writer, int64_t now) {
  began[writer] = now;
  return (slipstream_append_request){
      .size = sizeof(slipstream_append_request), .tag = writer, .partition = {"log", (int32_t)(writer % partitions)}};
}

static void* Write(void* unused) {
  static slipstream_append_request requests[kInFlightMax];
  size_t due = 0;
  for (; due < in_flight; ++due) requests[due] = NextWrite(due, Now());

  for (size_t unfinished = in_flight; unfinished > 0;) {
    Check(slipstream_replicas_append_records(replicas, requests, records, due, &error));
    slipstream_event* events[kEventsMax];
    size_t count = due = 0;
    Check(slipstream_replicas_poll(replicas, events, kEventsMax, -1, &count, &error));

    for (size_t i = 0; i < count; ++i) {
      if (events[i]->kind != SLIPSTREAM_EVENT_APPENDED) continue;
      Check(events[i]->code);
      const int64_t now = Now();
      ++acknowledged;
      if (is_recording && recorded < kLatenciesMax) latencies[recorded++] = now - began[events[i]->tag];
      if (is_finishing)
        --unfinished;
      else
        requests[due++] = NextWrite(events[i]->tag, now);
    }
    slipstream_events_free(events, count);
  }
  return unused;
}

static void Open(const char* directory, const char* port, int is_durable) {
  char listen[32];
  snprintf(listen, sizeof listen, "127.0.0.1:%s", port);
  const slipstream_replicas_options options = {
      .size = sizeof options,
      .broker_id = 1,
      .cluster_id = "appends",
      .log_dirs = directory,
      .listen = listen,
      .properties = is_durable ? "min.insync.replicas=2" : "min.insync.replicas=2\nflush.messages=none"};
  Check(slipstream_replicas_open(&options, &replicas, &error));

  for (size_t i = 0; i < partitions; ++i) {
    const slipstream_state state = {.size = sizeof state,
                                    .partition = {"log", (int32_t)i},
                                    .topic_id = {1},
                                    .leader = 1,
                                    .replicas = {3, {1, 2, 3}},
                                    .isr = {3, {1, 2, 3}}};
    Check(slipstream_replicas_become(replicas, &state, 1, NULL, &error));
  }
}

static int Compare(const void* first, const void* second) {
  const int64_t a = *(const int64_t*)first, b = *(const int64_t*)second;
  return (a > b) - (a < b);
}

int main(int count, char** words) {
  if (count != 8 || (in_flight = strtoul(words[6], NULL, 10)) > kInFlightMax) return 2;
  const size_t bytes = strtoul(words[5], NULL, 10);
  const void* const payload = calloc(bytes, 1);
  for (size_t i = 0; i < in_flight; ++i)
    records[i] = (slipstream_record){.size = sizeof records[i], .value = {payload, bytes}};
  partitions = strtoul(words[7], NULL, 10);
  Open(words[1], words[3], strcmp(words[4], "0") != 0);

  pthread_t writer = {0};
  for (char command[16]; scanf("%15s", command) == 1; fflush(stdout)) {
    if (strcmp(command, "write") == 0) pthread_create(&writer, NULL, Write, NULL);
    if (strcmp(command, "record") == 0 || strcmp(command, "stop") == 0) is_recording = command[0] == 'r';
    if (strcmp(command, "finish") != 0) {
      printf("%ld\n", acknowledged);
      continue;
    }

    is_finishing = 1;
    pthread_join(writer, NULL);
    qsort(latencies, recorded, sizeof latencies[0], Compare);
    printf("%ld %ld %ld\n", acknowledged, latencies[recorded / 2], latencies[recorded * 99 / 100]);
  }
  _Exit(0);
}
