// The functions of slipstream/c/follower.h.
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <chrono>
#include <deque>
#include <memory>
#include <utility>

#include "embed/c/follower_handle.h"
#include "log/base/topic_partition.h"

namespace slipstream::c {
namespace {

Follower& FollowerOf(slipstream_follower* handle) { return *NeedOpen(handle, "follower").follower; }

int32_t ShowKind(Follower::Event::Kind kind) {
  using Kind = Follower::Event::Kind;
  switch (kind) {
    case Kind::kLeader: return SLIPSTREAM_ABOUT_LEADER;
    case Kind::kPartition: return SLIPSTREAM_ABOUT_PARTITION;
    case Kind::kGap: return SLIPSTREAM_ABOUT_GAP;
    case Kind::kTruncation: return SLIPSTREAM_ABOUT_TRUNCATION;
    case Kind::kLogDir: return SLIPSTREAM_ABOUT_LOG_DIR;
    case Kind::kMove: return SLIPSTREAM_ABOUT_MOVE;
    case Kind::kEnded: return SLIPSTREAM_ABOUT_END;
    case Kind::kOther: break;
  }
  return SLIPSTREAM_ABOUT_OTHER;
}

int32_t ShowKind(BatchDelivery::Kind kind) {
  switch (kind) {
    case BatchDelivery::Kind::kTruncation: return SLIPSTREAM_STEP_TRUNCATION;
    case BatchDelivery::Kind::kGap: return SLIPSTREAM_STEP_GAP;
    case BatchDelivery::Kind::kNewTopic: return SLIPSTREAM_STEP_NEW_TOPIC;
    case BatchDelivery::Kind::kRecords: break;
  }
  return SLIPSTREAM_STEP_RECORDS;
}

int32_t ShowKind(Follower::Progress::State state) {
  using Kind = Follower::Progress::State;
  switch (state) {
    case Kind::kStoppedByGap: return SLIPSTREAM_STOPPED_BY_GAP;
    case Kind::kFailed: return SLIPSTREAM_FAILING;
    case Kind::kOffline: return SLIPSTREAM_OFFLINE;
    case Kind::kAwaitingLeader: return SLIPSTREAM_AWAITING_LEADER;
    case Kind::kDelayed: return SLIPSTREAM_DELAYED;
    case Kind::kThrottled: return SLIPSTREAM_THROTTLED;
    case Kind::kFetching: break;
  }
  return SLIPSTREAM_FETCHING;
}

std::unique_ptr<Event> MakeDelivery(BatchDelivery taken) {
  struct DeliveryEvent final : Event {
    DeliveryEvent() : Event(SLIPSTREAM_EVENT_DELIVERY) {}
    slipstream_delivery details{};
    BatchDelivery delivery;
  };
  auto event = std::make_unique<DeliveryEvent>();
  const BatchDelivery& delivery = event->delivery = std::move(taken);
  event->details = {.size = sizeof(slipstream_delivery),
                    .step = ShowKind(delivery.kind),
                    .partition = ShowPartition(delivery.topic, delivery.index),
                    .batches = reinterpret_cast<const uint8_t*>(delivery.batches.data()),
                    .length = delivery.batches.size(),
                    .next_offset = delivery.next_offset,
                    .high_watermark = delivery.high_watermark,
                    .position = delivery.position.c_str(),
                    .memory_bytes = delivery.memory_bytes};
  event->shown()->delivery = &event->details;
  return event;
}

class SourceAllocation final : public Allocated<slipstream_source> {
 public:
  explicit SourceAllocation(Follower::Source source) : source_(std::move(source)) {
    for (const Follower::Source::Topic& topic : source_.topics) Add(topic);
    for (const Follower::Source::GroupOffset& committed : source_.offsets) Add(committed);
    *shown() = {.size = sizeof(slipstream_source),
                .cluster_id = source_.cluster_id.c_str(),
                .topics = topic_pointers_.data(),
                .topic_count = topic_pointers_.size(),
                .offsets = offset_pointers_.data(),
                .offset_count = offset_pointers_.size()};
  }

 private:
  void Add(const Follower::Source::Topic& topic) {
    std::string& properties = properties_.emplace_back();
    for (const auto& [name, value] : topic.settings)
      absl::StrAppend(&properties, name, "=",
                      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\n", "\\n"}, {"\r", "\\r"}}), "\n");
    topics_.push_back({.size = sizeof(slipstream_source_topic),
                       .partitions = topic.partitions,
                       .name = topic.name.c_str(),
                       .properties = properties.c_str()});
    std::ranges::copy(topic.id, topics_.back().topic_id);
    topic_pointers_.push_back(&topics_.back());
  }
  void Add(const Follower::Source::GroupOffset& committed) {
    offsets_.push_back({.size = sizeof(slipstream_group_offset),
                        .metadata_length = static_cast<uint32_t>(committed.metadata.size()),
                        .group = committed.group.c_str(),
                        .metadata = committed.metadata.c_str(),
                        .partition = ShowPartition(committed.partition.topic, committed.partition.index),
                        .offset = committed.offset});
    offset_pointers_.push_back(&offsets_.back());
  }

  const Follower::Source source_;
  std::deque<std::string> properties_;
  std::deque<slipstream_source_topic> topics_;
  std::deque<slipstream_group_offset> offsets_;
  std::vector<const slipstream_source_topic*> topic_pointers_;
  std::vector<const slipstream_group_offset*> offset_pointers_;
};

std::vector<std::string> ReadPatterns(const char* text) {
  return text == nullptr || *text == '\0' ? std::vector<std::string>() : std::vector<std::string>{text};
}

Follower::Options ReadOptions(const slipstream_follower_options& given, EventQueue& events) {
  const bool delivers = (given.flags & SLIPSTREAM_DELIVER) != 0;
  CheckFlags(given.flags, delivers ? SLIPSTREAM_DELIVER | SLIPSTREAM_READ_UNCOMMITTED : 0, "options");
  Follower::Options options{.bootstrap_servers = given.bootstrap_servers == nullptr ? "" : given.bootstrap_servers,
                            .topics = ReadPatterns(given.topics),
                            .properties = ReadProperties(given.properties),
                            .accept_keys = ReadPatterns(given.accept_keys)};
  for (const std::string& name : ReadList(given.partitions, ',')) {
    const absl::StatusOr<TopicPartition> partition = ParsePartitionDirectoryName(name);
    if (!partition.ok()) RefuseArgument(absl::StrCat("partitions: '", name, "' is not TOPIC-NUMBER"));
    options.partitions.push_back({partition->topic, partition->partition});
  }
  for (const std::string& path : ReadList(given.log_dirs, ',')) options.log_dirs.emplace_back(path);
  if (delivers != (options.log_dirs.empty() && !options.properties.contains("log.dirs")))
    RefuseArgument("options: set either log_dirs or the flag SLIPSTREAM_DELIVER");
  options.on_event = [&events](const Follower::Event& notice) {
    events.PushMade([&] { return MakeNotice(notice, ShowKind(notice.kind), notice.leader.value_or(-1)); });
  };
  options.batches.positions = ReadList(given.positions, '\n');
  if (!delivers) return options;
  options.batches.on_batches = [&events](BatchDelivery delivery) {
    events.PushMade([&] { return MakeDelivery(std::move(delivery)); });
  };
  options.batches.read_committed = (given.flags & SLIPSTREAM_READ_UNCOMMITTED) == 0;
  if (given.buffer_bytes != 0) options.batches.buffer_bytes = given.buffer_bytes;
  return options;
}

}  // namespace

extern "C" {

slipstream_code slipstream_follower_start(const slipstream_follower_options* options, slipstream_follower** follower,
                                          slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(follower, "follower");
    auto handle = std::make_unique<slipstream_follower>();
    Check(Follower::Start(ReadOptions(ReadStruct(options, "options"), handle->events), handle->follower));
    *follower = handle.release();
  });
}

slipstream_code slipstream_follower_stop(slipstream_follower* follower, slipstream_error* error) {
  return Call(error, [&] { FollowerOf(follower).Stop(); });
}

slipstream_code slipstream_follower_close(slipstream_follower* follower, slipstream_error* error) {
  return Call(error, [&] {
    if (NeedOwn(follower, "follower").is_closed.exchange(true)) RefuseClosed();
    const Follower::Status closed = follower->follower->Close();
    follower->calls.Finish();
    follower->events.Close();
    Check(closed);
  });
}

void slipstream_follower_free(slipstream_follower* follower) {
  if (follower == nullptr || follower->process != ::getpid()) return;
  (void)slipstream_follower_close(follower, nullptr);  // ends a call with a tag that waits
  delete follower;
}

slipstream_code slipstream_follower_poll(slipstream_follower* follower, slipstream_event** events, size_t capacity,
                                         int32_t timeout_ms, size_t* count, slipstream_error* error) {
  return Call(error, [&] {
    size_t& taken = NeedResult(count, "count");
    NeedOwn(follower, "follower").events.Poll(events, capacity, timeout_ms, taken);
  });
}

slipstream_code slipstream_follower_descriptor(slipstream_follower* follower, int* descriptor,
                                               slipstream_error* error) {
  return Call(error, [&] {
    Need(descriptor, "descriptor") = -1;
    *descriptor = NeedOpen(follower, "follower").events.descriptor();
  });
}

slipstream_code slipstream_follower_wait_until_caught_up(slipstream_follower* follower, int32_t timeout_ms,
                                                         slipstream_error* error) {
  using std::chrono::milliseconds;
  return Call(error, [&] {
    Check(FollowerOf(follower).WaitUntilCaughtUp(timeout_ms < 0 ? milliseconds::max() : milliseconds(timeout_ms)));
  });
}

slipstream_code slipstream_follower_read(slipstream_follower* follower, const slipstream_partition* partition,
                                         int64_t offset, size_t bytes_max, slipstream_batches** batches,
                                         slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(batches, "batches");
    const Follower& open = FollowerOf(follower);
    const Replicas::Partition name = ReadPartition(partition);
    Follower::Records records;
    Check(open.Read({name.topic, name.index}, offset, bytes_max, records));
    *batches = ShowBatches(std::move(records));
  });
}

slipstream_code slipstream_follower_progress(slipstream_follower* follower, slipstream_progress_list** list,
                                             slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    auto owner = std::make_unique<AllocatedList<slipstream_progress_list, PlainItem<slipstream_progress>>>();
    for (const Follower::Progress& progress : FollowerOf(follower).progress())
      owner->Add().shown = {.size = sizeof(slipstream_progress),
                            .state = ShowKind(progress.state),
                            .partition = ShowPartition(progress.partition.topic, progress.partition.index),
                            .leader = progress.leader.value_or(-1),
                            .keys_in_doubt = progress.keys_in_doubt ? 1 : 0,
                            .log_start = progress.log_start,
                            .log_end = progress.log_end,
                            .high_watermark = progress.high_watermark.value_or(-1),
                            .lag = progress.lag.value_or(-1),
                            .trouble = progress.trouble.data()};
    NeedOpen(follower, "follower");  // the list of a follower that was closed meanwhile is empty
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_follower_describe_source(slipstream_follower* follower, slipstream_source** source,
                                                    slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(source, "source");
    Follower::Source described;
    Check(FollowerOf(follower).DescribeSource(described));
    *source = std::make_unique<SourceAllocation>(std::move(described)).release()->shown();
  });
}

}  // extern "C"
}  // namespace slipstream::c
