// The functions of slipstream/c/view.h.
#include <memory>

#include "embed/c/c_types.h"
#include "embed/c/view_handle.h"

namespace slipstream::c {
namespace {

using controller::View;

const View& ViewOf(const slipstream_view* view) { return *NeedOwn(view, "view").source; }

struct BrokerItem {
  slipstream_broker shown;
  View::Broker broker;
};

// The result points to `state`.
slipstream_partition_info ShowPartitionInfo(const View::Partition& partition, slipstream_state& state) {
  state = ShowState(partition.state);
  return {sizeof(slipstream_partition_info),
          ShowIds(partition.offline),
          ShowIds(partition.adding),
          ShowIds(partition.removing),
          &state,
          ShowIds(partition.unfit)};
}

// The result points into `settings`.
std::vector<slipstream_setting> ShowSettings(const View::Settings& settings) {
  std::vector<slipstream_setting> shown;
  for (const auto& [name, value] : settings) shown.push_back({name.c_str(), value.c_str()});
  return shown;
}

class AllocatedTopic final : public Allocated<slipstream_topic> {
 public:
  explicit AllocatedTopic(View::Topic topic)
      : topic_(std::move(topic)),
        settings_(ShowSettings(topic_.settings)),
        effective_settings_(ShowSettings(topic_.effective_settings)) {
    for (const View::Partition& partition : topic_.partitions)
      pointers_.push_back(&partitions_.emplace_back(ShowPartitionInfo(partition, states_.emplace_back())));

    *shown() = {.size = sizeof(slipstream_topic),
                .name = topic_.name.c_str(),
                .settings = settings_.data(),
                .setting_count = settings_.size(),
                .effective_settings = effective_settings_.data(),
                .effective_setting_count = effective_settings_.size(),
                .partitions = pointers_.data(),
                .partition_count = pointers_.size()};
    std::ranges::copy(topic_.id, shown()->id);
  }

 private:
  View::Topic topic_;
  std::vector<slipstream_setting> settings_, effective_settings_;
  std::deque<slipstream_state> states_;
  std::deque<slipstream_partition_info> partitions_;
  std::vector<const slipstream_partition_info*> pointers_;
};

struct AllocatedPartition final : Allocated<slipstream_partition_info> {
  explicit AllocatedPartition(const View::Partition& partition) { *shown() = ShowPartitionInfo(partition, state); }
  slipstream_state state{};
};

}  // namespace

extern "C" {

slipstream_code slipstream_view_version(const slipstream_view* view, int64_t* version, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(version, "version");
    *version = ViewOf(view).version();
  });
}

slipstream_code slipstream_view_brokers(const slipstream_view* view, slipstream_broker_list** list,
                                        slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    auto owner = std::make_unique<AllocatedList<slipstream_broker_list, BrokerItem>>();
    for (View::Broker& broker : ViewOf(view).brokers()) {
      auto& [shown, kept] = owner->Add();
      kept = std::move(broker);
      shown = {.size = sizeof shown,
               .id = kept.id,
               .epoch = kept.epoch,
               .address = kept.address.c_str(),
               .client_address = kept.client_address.c_str(),
               .rack = kept.rack.c_str(),
               .is_alive = kept.is_alive ? 1 : 0,
               .is_leaving = kept.is_leaving ? 1 : 0};
    }
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_view_topics(const slipstream_view* view, slipstream_text_list** list,
                                       slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    *list = ShowTexts(ViewOf(view).topics());
  });
}

slipstream_code slipstream_view_describe_topic(const slipstream_view* view, const char* name, slipstream_topic** topic,
                                               slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(topic, "topic");
    View::Topic found;
    Check(ViewOf(view).DescribeTopic(ReadText(name, "name"), found));
    *topic = std::make_unique<AllocatedTopic>(std::move(found)).release()->shown();
  });
}

slipstream_code slipstream_view_describe_partition(const slipstream_view* view, const slipstream_partition* partition,
                                                   slipstream_partition_info** info, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(info, "info");
    View::Partition found;
    Check(ViewOf(view).DescribePartition(ReadPartition(partition), found));
    *info = std::make_unique<AllocatedPartition>(found).release()->shown();
  });
}

}  // extern "C"
}  // namespace slipstream::c
