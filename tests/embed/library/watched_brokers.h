// EmbeddedBrokers that keep their events, compact within milliseconds, and can crash.
#pragma once

#include <algorithm>
#include <optional>

#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {

class WatchedBrokers : public EmbeddedBrokers {
 protected:
  using Properties = std::map<std::string, std::string>;
  using Severity = Replicas::Event::Severity;
  using Pairs = std::vector<std::string>;  // "key=value"; of a tombstone: "key"

  static Properties CompactsAtOnce() {
    return {{"cleanup.policy", "compact"},   {"segment.ms", "10"},
            {"flush.messages", "1"},  // only flushed segments are compacted
            {"delete.retention.ms", "1"},    {"min.cleanable.dirty.ratio", "0"},
            {"log.cleaner.backoff.ms", "10"}};
  }

  void Start(int32_t id) {
    Replicas::Options options = OptionsOf(id);
    options.properties = properties_;
    options.on_event = [seen = seen_](const Replicas::Event& event) {
      const std::lock_guard guard(seen->mutex);
      seen->events.push_back(event);
    };
    options.on_isr_changes = [seen = seen_](const auto&) { seen->has_isr_change = true; };
    Open(options);
  }
  // Starts the broker again with a copy of its open log dir, which lacks all that Close writes.
  void CrashAndStart(int32_t id) {
    const std::filesystem::path log_dir = OptionsOf(id).log_dirs[0], copy = dir_.path() / "copy";
    ASSERT_TRUE(Eventually([&] {
      std::error_code error;  // the broker may rename a file meanwhile
      std::filesystem::remove_all(copy);
      std::filesystem::copy(log_dir, copy, std::filesystem::copy_options::recursive, error);
      return !error;
    }));
    ASSERT_THAT(broker(id).Close(), Succeeds());
    std::filesystem::remove_all(log_dir);
    std::filesystem::rename(copy, log_dir);
    Start(id);
  }

  // Counts the events that have `what` in their text, or as their trouble. After Close all have come.
  int64_t CountEvents(Severity severity, std::string_view what) const {
    const std::lock_guard guard(seen_->mutex);
    return std::ranges::count_if(seen_->events, [&](const Replicas::Event& event) {
      return event.severity == severity && (event.trouble == what || event.text.find(what) != std::string::npos);
    });
  }
  bool has_isr_change() const { return seen_->has_isr_change; }

  void Put(const Replicas::State& state, const std::string& key, const std::optional<std::string>& value) {
    ASSERT_THAT(
        Append(state.leader, Replicas::MakeBatch({{.key = key, .value = value}}), {.partition = state.partition}),
        Succeeds());
  }
  // Returns what a consumer with read_committed gets from the leader, from offset 0 on.
  Pairs ReadCommitted(const Replicas::State& state) {
    Pairs pairs;
    for (int64_t offset = 0;;) {
      const ReadResult read =
          Read(state.leader, {.partition = state.partition, .offset = offset, .read_committed = true});
      EXPECT_THAT(read, Succeeds());
      RecordReader reader(read);
      for (RecordReader::Record record; reader.Next(record);)
        pairs.push_back(std::string(*record.key) + (record.value ? "=" + std::string(*record.value) : ""));
      if (read.records.next_offset <= offset) return pairs;
      offset = read.records.next_offset;
    }
  }
  // Writes the key "tick" until the leader has compacted the partition that many times.
  void AwaitCompactions(const Replicas::State& state, int times) {
    for (int done = 0; done < times; ++done) {
      Put(state, "tick", "old");
      ASSERT_TRUE(Eventually([&] {
        Put(state, "tick", "new");
        std::this_thread::sleep_for(std::chrono::milliseconds(15));  // beyond segment.ms
        return HasFailure() || std::ranges::count(ReadCommitted(state), "tick=old") == 0;
      }));
    }
  }

  Properties properties_;  // of the brokers that start from now on

 private:
  struct Seen {
    std::mutex mutex;
    std::vector<Replicas::Event> events;
    std::atomic<bool> has_isr_change{false};
  };
  const std::shared_ptr<Seen> seen_ = std::make_shared<Seen>();  // the brokers outlive this class's members
};

}  // namespace slipstream
