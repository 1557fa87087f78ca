// A broker on the library, which takes its steps from the command line and prints the result of each. It writes the
// library's files into an archive, and later opens them again.
//
//   embedded_broker LOG-DIRS [become|remove TOPIC LEADER-EPOCH]...
#include <inttypes.h>
#include <slipstream/slipstream.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { kBrokerEpoch = 7 };

static slipstream_error error;

static void Must(slipstream_code code) {
  if (code == SLIPSTREAM_OK) return;
  fprintf(stderr, "%s\n", error.message);
  exit(1);
}

static void TakeStep(slipstream_replicas* replicas, const char* step, const char* topic, const char* epoch) {
  slipstream_state state = {.size = sizeof state, .replicas = {1, {1}}};
  snprintf(state.partition.topic, sizeof state.partition.topic, "%s", topic);
  state.topic_id[0] = (uint8_t)topic[0];
  state.isr = state.replicas;
  state.leader = 1;
  state.leader_epoch = state.partition_epoch = (int32_t)strtol(epoch, NULL, 10);

  const slipstream_code code = strcmp(step, "remove") == 0
                                   ? slipstream_replicas_remove(replicas, &state, &error)
                                   : slipstream_replicas_become(replicas, &state, 1, NULL, &error);
  if (code != SLIPSTREAM_STALE) Must(code);
  puts(code == SLIPSTREAM_STALE ? "stale" : "done");
}

int main(int count, char** words) {
  if (count % 3 != 2) return 2;
  const slipstream_replicas_options options = {
      .size = sizeof options, .broker_id = 1, .cluster_id = "released", .log_dirs = words[1], .listen = "127.0.0.1:0"};
  slipstream_replicas* replicas;
  Must(slipstream_replicas_open(&options, &replicas, &error));

  int64_t epoch;
  Must(slipstream_replicas_clean_stop_epoch(replicas, &epoch, &error));
  printf("clean stop epoch %" PRId64 "\n", epoch);
  Must(slipstream_replicas_set_own_epoch(replicas, kBrokerEpoch, &error));
  for (int at = 2; at < count; at += 3) TakeStep(replicas, words[at], words[at + 1], words[at + 2]);

  Must(slipstream_replicas_close(replicas, &error));
  slipstream_replicas_free(replicas);
  return 0;
}
