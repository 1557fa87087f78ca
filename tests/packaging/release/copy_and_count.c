// Copies topics into a log dir, then reads the copy and prints how many records it has.
//   copy_and_count HOST:PORT TOPICS LOG_DIR PROPERTIES_FILE
#include <slipstream/slipstream.h>
#include <stdio.h>
#include <stdlib.h>

static slipstream_error error;

static void check(slipstream_code code) {
  if (code == SLIPSTREAM_OK) return;
  fprintf(stderr, "%s\n", error.message);
  exit(1);
}

static long count_records(slipstream_follower* follower, const slipstream_progress* copy) {
  long count = 0;
  for (int64_t offset = copy->log_start; offset < copy->log_end;) {
    slipstream_batches* batches;
    slipstream_reader* reader;
    const slipstream_record* record;
    check(slipstream_follower_read(follower, &copy->partition, offset, 1 << 20, &batches, &error));
    check(slipstream_reader_of_batches(batches, &reader, &error));
    while (check(slipstream_reader_next(reader, &record, &error)), record != NULL) ++count;
    offset = batches->next_offset;
    slipstream_free(reader);
    slipstream_free(batches);
  }
  return count;
}

int main(int argc, char** argv) {
  static char properties[4096];
  FILE* const file = argc == 5 ? fopen(argv[4], "r") : NULL;
  if (file == NULL || fread(properties, 1, sizeof properties - 1, file) == 0) return 2;
  fclose(file);
  const slipstream_follower_options options = {.size = sizeof options,
                                               .bootstrap_servers = argv[1],
                                               .topics = argv[2],
                                               .log_dirs = argv[3],
                                               .properties = properties};
  slipstream_follower* follower;
  slipstream_progress_list* list;
  check(slipstream_follower_start(&options, &follower, &error));
  check(slipstream_follower_wait_until_caught_up(follower, 100000, &error));
  check(slipstream_follower_progress(follower, &list, &error));
  long count = 0;
  for (size_t i = 0; i < list->count; ++i) count += count_records(follower, list->items[i]);
  printf("%ld records\n", count);
  slipstream_free(list);
  check(slipstream_follower_close(follower, &error));
  slipstream_follower_free(follower);
  return 0;
}
