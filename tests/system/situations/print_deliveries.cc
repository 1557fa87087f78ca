// A Follower without log dirs, for test_library.py. Prints each step and each change of the progress, until SIGTERM.
//   print_deliveries HOST:PORT TOPICS PROPERTIES POSITION [--until caught-up] [--accept-keys TOPICS]
#include <slipstream/slipstream.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>

namespace {

volatile std::sig_atomic_t is_terminated = 0;

void Must(slipstream_code code) {
  if (code != SLIPSTREAM_OK) std::abort();
}

// One line for each delivery, so that a kill cannot separate the records from their position.
void PrintDelivery(const slipstream_event& event) {
  const slipstream_delivery& delivery = *event.delivery;
  std::string line = "step " + std::to_string(delivery.step) + " " + std::to_string(delivery.next_offset);
  slipstream_reader* reader = nullptr;
  Must(slipstream_reader_of_event(&event, &reader, nullptr));
  for (const slipstream_record* record = nullptr; slipstream_reader_next(reader, &record, nullptr) == 0 && record;)
    line += " " + std::to_string(record->offset) + ":" +
            std::string(static_cast<const char*>(record->value.data), record->value.length);
  slipstream_free(reader);
  std::cout << line + " | " + delivery.position + "\n" << std::flush;
}

void PrintEvents(slipstream_follower* follower, int32_t timeout_ms) {
  slipstream_event* event = nullptr;
  for (size_t count = 0;
       slipstream_follower_poll(follower, &event, 1, timeout_ms, &count, nullptr) == 0 && count > 0;) {
    if (event->kind == SLIPSTREAM_EVENT_DELIVERY) PrintDelivery(*event);
    if (event->kind == SLIPSTREAM_EVENT_NOTICE) std::cerr << event->message << std::endl;
    slipstream_free(event);
  }
}

// Returns the progress of the first partition, with a state of -1 if there is none.
slipstream_progress ProgressOf(slipstream_follower* follower) {
  slipstream_progress_list* list = nullptr;
  Must(slipstream_follower_progress(follower, &list, nullptr));
  const slipstream_progress progress = list->count > 0 ? *list->items[0] : slipstream_progress{.state = -1};
  slipstream_free(list);
  return progress;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) return 2;
  const std::string_view flag = argc == 7 ? argv[5] : "";
  const slipstream_follower_options options = {.size = sizeof options,
                                               .flags = SLIPSTREAM_DELIVER,
                                               .bootstrap_servers = argv[1],
                                               .topics = argv[2],
                                               .properties = argv[3],
                                               .accept_keys = flag == "--accept-keys" ? argv[6] : nullptr,
                                               .positions = argv[4]};
  std::signal(SIGTERM, [](int) { is_terminated = 1; });
  slipstream_follower* follower = nullptr;
  slipstream_error error;
  slipstream_code code = slipstream_follower_start(&options, &follower, &error);
  if (code == SLIPSTREAM_OK) {
    for (std::string printed; is_terminated == 0;) {
      PrintEvents(follower, 200);
      const slipstream_progress now = ProgressOf(follower);
      const std::string line = "progress " + std::to_string(now.state) + " " + std::to_string(now.lag) + " " +
                               std::to_string(now.keys_in_doubt) + "\n";
      if (line != printed) std::cout << (printed = line) << std::flush;
      if (flag == "--until" && (now.state == SLIPSTREAM_STOPPED_BY_GAP || (now.state >= 0 && now.lag == 0))) break;
    }
    code = slipstream_follower_close(follower, &error);
    PrintEvents(follower, 0);
    slipstream_follower_free(follower);
  }
  std::cerr << error.message << std::endl;
  return code == SLIPSTREAM_OK ? 0 : code == SLIPSTREAM_OUT_OF_RANGE ? 5 : 1;
}
