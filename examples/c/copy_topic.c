// Copies a topic into a log dir, until the copy has everything that was there at the start.
//   cc -o copy_topic copy_topic.c $(pkg-config --cflags --libs slipstream)
//   ./copy_topic HOST:PORT TOPIC LOG_DIR
#include <inttypes.h>
#include <slipstream/slipstream.h>
#include <stdio.h>

static int fail(const char* message, slipstream_follower* follower) {
  fprintf(stderr, "copy_topic: %s\n", message);
  slipstream_follower_free(follower);
  return 1;
}

static void print_notices(slipstream_follower* follower) {
  slipstream_event* event;
  size_t count;
  while (slipstream_follower_poll(follower, &event, 1, 0, &count, NULL) == SLIPSTREAM_OK && count == 1) {
    if (event->kind == SLIPSTREAM_EVENT_NOTICE) puts(event->message);
    slipstream_free(event);
  }
}

int main(int argc, char** argv) {
  if (argc != 4) return fail("usage: copy_topic HOST:PORT TOPIC LOG_DIR", NULL);
  const slipstream_follower_options options = {
      .size = sizeof options, .bootstrap_servers = argv[1], .topics = argv[2], .log_dirs = argv[3]};
  slipstream_follower* follower;
  slipstream_error error;
  if (slipstream_follower_start(&options, &follower, &error)) return fail(error.message, NULL);

  slipstream_code code = SLIPSTREAM_TIMEOUT;
  for (int seconds = 0; code == SLIPSTREAM_TIMEOUT && seconds < 300; ++seconds) {
    code = slipstream_follower_wait_until_caught_up(follower, 1000, &error);
    print_notices(follower);
  }
  slipstream_progress_list* list;
  if (code || slipstream_follower_progress(follower, &list, &error)) return fail(error.message, follower);
  for (size_t i = 0; i < list->count; ++i) {
    const slipstream_progress* copy = list->items[i];
    printf("%s-%d ends at offset %" PRId64 "\n", copy->partition.topic, copy->partition.index, copy->log_end);
  }
  slipstream_free(list);

  if (slipstream_follower_close(follower, &error)) return fail(error.message, follower);
  slipstream_follower_free(follower);
  return 0;
}
