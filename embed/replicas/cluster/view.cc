#include "slipstream/cluster/view.h"

#include <absl/strings/str_cat.h>

#include "embed/replicas/cluster/view_source.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/without_exceptions.h"

namespace slipstream::controller {
namespace {

const embedded::TopicEntry* FindLiveTopic(const embedded::Image& image, const std::string& name) {
  const embedded::TopicEntry* const topic = embedded::Find(image.topics, name);
  return topic == nullptr || topic->being_deleted ? nullptr : topic;
}

View::Status NotInCluster(const std::string& what) {
  return MakeStatus(Replicas::Code::kNotFound, KafkaError::kUnknownTopicOrPartition,
                    absl::StrCat("there is no ", what));
}

View::Partition DescribeEntry(const TopicPartition& name, const embedded::PartitionEntry& entry,
                              const ViewSource& source) {
  const embedded::Image& image = *source.image;
  const embedded::TopicEntry& topic = image.topics.at(name.topic);
  const Leadership& led = entry.leadership;
  View::Partition described;
  described.state = {.partition = {name.topic, name.partition},
                     .topic_id = ToTopicId(topic.id),
                     .replicas = FromIds(entry.replicas),
                     .isr = FromIds(led.isr),
                     .leader = led.leader.value,
                     .leader_epoch = led.leader_epoch.value,
                     .partition_epoch = led.partition_epoch,
                     .min_isr = MinIsrOn(embedded::Find(image.brokers, led.leader), topic),
                     .eligible = FromIds(led.eligible),
                     .last_eligible = FromIds(led.last_eligible),
                     .earlier_replicas = entry.reassignment.EarlierReplicas()};
  described.adding = FromIds(entry.reassignment.Adding());
  described.removing = FromIds(entry.reassignment.Removing());

  for (const BrokerId replica : entry.replicas) {
    const embedded::BrokerEntry* const broker = embedded::Find(image.brokers, replica);
    if (broker == nullptr || !broker->is_alive) described.offline.push_back(replica.value);
    if (source.unfit->contains({name, replica}) || source.unfit->contains({TopicPartition(), replica}))
      described.unfit.push_back(replica.value);
  }
  return described;
}

}  // namespace

int64_t View::version() const {
  const std::lock_guard guard(source_.mutex);
  return source_.image->version;
}

std::vector<View::Broker> View::brokers() const {
  return WithoutExceptions([&] {
    const std::lock_guard guard(source_.mutex);
    std::vector<Broker> all;
    for (const auto& [id, entry] : source_.image->brokers) {
      const embedded::BrokerProfile& profile = entry.profile;
      all.push_back({id.value, entry.epoch, profile.address, profile.client_address, profile.rack, entry.is_alive,
                     entry.is_leaving});
    }
    return all;
  });
}

std::vector<std::string> View::topics() const {
  return WithoutExceptions([&] {
    const std::lock_guard guard(source_.mutex);
    std::vector<std::string> names;
    for (const auto& [name, entry] : source_.image->topics)
      if (!entry.being_deleted) names.push_back(name);
    return names;
  });
}

View::Status View::DescribeTopic(const std::string& name, Topic& topic) const {
  return WithoutExceptions([&] {
    const std::lock_guard guard(source_.mutex);
    const embedded::Image& image = *source_.image;
    const embedded::TopicEntry* const entry = FindLiveTopic(image, name);
    if (entry == nullptr) return NotInCluster("topic " + name);

    const Settings settings(entry->settings.begin(), entry->settings.end());
    Topic described{name, ToTopicId(entry->id), settings, settings, {}};
    for (const TopicSettingInfo& setting : AllTopicSettings(source_.topic_defaults))
      described.effective_settings.try_emplace(std::string(setting.name), setting.default_value);
    for (auto at = image.partitions.lower_bound({name, 0}); at != image.partitions.end() && at->first.topic == name;
         ++at)
      described.partitions.push_back(DescribeEntry(at->first, at->second, source_));
    topic = std::move(described);
    return Status();
  });
}

View::Status View::DescribePartition(const Replicas::Partition& name, Partition& partition) const {
  return WithoutExceptions([&] {
    const std::lock_guard guard(source_.mutex);
    const embedded::Image& image = *source_.image;
    const TopicPartition key = ToTopicPartition(name);
    const embedded::PartitionEntry* const entry = embedded::Find(image.partitions, key);
    if (entry == nullptr || FindLiveTopic(image, name.topic) == nullptr)
      return NotInCluster("partition " + key.ToString());

    partition = DescribeEntry(key, *entry, source_);
    return Status();
  });
}

}  // namespace slipstream::controller
