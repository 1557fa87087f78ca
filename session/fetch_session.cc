#include "session/fetch_session.h"

#include <algorithm>

#include "log/base/check.h"
#include "session/fetch_session_epoch.h"

namespace slipstream {
namespace {

constexpr int32_t kInitialEpoch = 0;

// Limits the memory that is kept after a full request.
constexpr size_t kSpareTopicsMax = 16;

// Returns the topic entry for the next partition. Neighbours with the same topic share an entry. The order of
// partitions is kept, so a topic may have several entries (FS-07).
template <typename Topic>
Topic& TopicEntry(std::vector<Topic>& topics, std::vector<Topic>& spare, const std::string& name, Uuid id) {
  if (!topics.empty() && topics.back().topic == name && topics.back().topic_id == id) return topics.back();
  if (spare.empty()) {
    topics.emplace_back();
  } else {
    topics.push_back(std::move(spare.back()));
    spare.pop_back();
  }
  Topic& added = topics.back();
  added.topic = name;
  added.topic_id = id;
  added.partitions.clear();
  return added;
}

template <typename Topic>
void Recycle(std::vector<Topic>& topics, std::vector<Topic>& spare) {
  for (Topic& topic : topics)
    if (spare.size() < kSpareTopicsMax) spare.push_back(std::move(topic));
  topics.clear();
}

}  // namespace

void FetchSession::Set(const TopicPartition& partition, const FetchPartitionData& data) {
  auto& slot = partitions_[partition];
  if (slot == nullptr) {
    slot = std::make_unique<Partition>();
    slot->asked.partition = partition;
    slot->place = order_.insert(order_.end(), slot.get());
    without_id_ += data.topic_id.IsZero() ? 1 : 0;
    slot->known = TakeBack(partition, data.topic_id);
  } else if (slot->data == data) {
    return;
  } else {
    const Uuid old_id = slot->data.topic_id;
    if (old_id != data.topic_id) {
      by_id_.erase({old_id, partition.partition});
      without_id_ += (data.topic_id.IsZero() ? 1 : 0) - (old_id.IsZero() ? 1 : 0);
      // The topic was deleted and created again (FS-06). The old one can be removed by its id only: by name the leader
      // would remove the new one too.
      if (with_topic_ids_ && !old_id.IsZero()) {
        if (slot->known) Forget(partition, old_id);
        slot->known = TakeBack(partition, data.topic_id);
      }
    }
  }
  // Without a session the leader serves partitions in the order of the request, so this one goes behind the others.
  if (session_id_ == kNoFetchSession) order_.splice(order_.end(), order_, slot->place);
  slot->data = data;
  if (!data.topic_id.IsZero()) by_id_[{data.topic_id, partition.partition}] = slot.get();
  MarkChanged(*slot);
}

void FetchSession::Forget(const TopicPartition& partition, Uuid topic_id) {
  forgotten_.emplace(partition, topic_id);
  if (!topic_id.IsZero()) forgotten_ids_.insert({topic_id, partition.partition});
}

// Cancels a removal that was not sent yet. If a request had the partition in both lists, the leader would remove it
// (FS-25).
bool FetchSession::TakeBack(const TopicPartition& partition, Uuid topic_id) {
  const size_t before = forgotten_.size();
  for (auto [each, end] = forgotten_.equal_range(partition); each != end;) {
    if (with_topic_ids_ && each->second != topic_id) {
      ++each;
      continue;
    }
    forgotten_ids_.erase({each->second, partition.partition});
    each = forgotten_.erase(each);
  }
  return forgotten_.size() < before;
}

void FetchSession::MarkChanged(Partition& partition) {
  if (std::exchange(partition.dirty, true)) return;
  if (changed_.size() > 2 * partitions_.size()) {  // partitions come and go while no request is built
    std::erase(changed_, nullptr);
    for (size_t i = 0; i < changed_.size(); ++i) changed_[i]->changed_at = i;
  }
  partition.changed_at = changed_.size();
  changed_.push_back(&partition);
}

void FetchSession::Remove(const TopicPartition& partition) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  Partition& removed = *found->second;
  if (removed.known) Forget(removed.asked.partition, removed.data.topic_id);
  if (removed.dirty) changed_[removed.changed_at] = nullptr;
  if (removed.data.topic_id.IsZero()) --without_id_;
  by_id_.erase({removed.data.topic_id, removed.asked.partition.partition});
  order_.erase(removed.place);
  partitions_.erase(found);
}

void FetchSession::Build(FetchRequest& request, bool use_topic_ids) {
  const bool forgotten_have_ids =
      std::ranges::none_of(forgotten_, [](const auto& forgotten) { return forgotten.second.IsZero(); });
  const bool with_ids = use_topic_ids && without_id_ == 0 && forgotten_have_ids;
  if (std::exchange(start_over_, false)) session_epoch_ = kInitialEpoch;
  // A session uses either ids or names, and the leader refuses a switch. So a switch starts a new session (FS-05).
  if (session_epoch_ != kInitialEpoch && with_ids != with_topic_ids_) session_epoch_ = kInitialEpoch;
  with_topic_ids_ = with_ids;
  request.session_id = session_id_;
  request.session_epoch = session_epoch_;
  Recycle(request.topics, spare_topics_);
  Recycle(request.forgotten_topics_data, spare_forgotten_topics_);
  full_ = session_epoch_ == kInitialEpoch;
  if (full_) {
    BuildFull(request);
  } else {
    BuildIncremental(request);
  }
  changed_.clear();
  forgotten_.clear();
  forgotten_ids_.clear();
}

void FetchSession::BuildFull(FetchRequest& request) {
  for (Partition* partition : order_) AppendTo(request, *partition);
  full_size_ = order_.size();
}

void FetchSession::BuildIncremental(FetchRequest& request) {
  for (Partition* partition : changed_)
    if (partition != nullptr) AppendTo(request, *partition);
  for (const auto& [name, topic_id] : forgotten_)
    TopicEntry(request.forgotten_topics_data, spare_forgotten_topics_, name.topic, topic_id)
        .partitions.push_back(name.partition);
}

void FetchSession::AppendTo(FetchRequest& request, Partition& partition) {
  FetchPartition& entry =
      TopicEntry(request.topics, spare_topics_, partition.asked.partition.topic, partition.data.topic_id)
          .partitions.emplace_back();
  entry.partition = partition.asked.partition.partition;
  entry.current_leader_epoch = partition.data.current_leader_epoch;
  entry.fetch_offset = partition.data.fetch_offset;
  entry.last_fetched_epoch = partition.data.last_fetched_epoch;
  entry.log_start_offset = partition.data.log_start_offset;
  entry.partition_max_bytes = partition.data.partition_max_bytes;
  entry.compacted_offset = partition.data.compacted_offset;
  partition.asked.data = partition.data;
  partition.told = partition.known = true;
  partition.dirty = false;
}

FetchSession::Verdict FetchSession::OnResponse(const FetchResponse& response) {
  if (response.error_code != KafkaError::kNone) {
    if (response.error_code == KafkaError::kFetchSessionIdNotFound) session_id_ = kNoFetchSession;
    session_epoch_ = kInitialEpoch;
    return Verdict::kDrop;
  }
  const bool throttled_away = full_ && response.responses.empty() && response.throttle_time_ms > 0;
  if (throttled_away || !Matches(response)) {
    if (full_) session_id_ = kNoFetchSession;
    session_epoch_ = kInitialEpoch;
    return Verdict::kDrop;
  }
  if (response.session_id == kNoFetchSession) {  // the leader has granted no session, or closed it
    session_id_ = kNoFetchSession;
    session_epoch_ = kInitialEpoch;
  } else {
    session_id_ = response.session_id;
    session_epoch_ = full_ ? 1 : NextFetchSessionEpoch(session_epoch_);
  }
  return Verdict::kUse;
}

bool FetchSession::Matches(const FetchResponse& response) {
  // A response for another session does not belong to our request. Id 0 closes our session.
  const bool foreign = !full_ && response.session_id != session_id_ && response.session_id != kNoFetchSession;
  if (foreign) return false;
  ++answers_;
  size_t entries = 0;
  for (const FetchableTopicResponse& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      Partition* const found = Find(topic, partition.partition_index);
      const bool known = found != nullptr && found->known;
      if (!known && !Forgot(topic, partition.partition_index)) return false;
      // A partition that is named twice could hide one that is missing, and its two entries may contradict each other.
      if (found != nullptr && std::exchange(found->answered, answers_) == answers_) return false;
      ++entries;
    }
  }
  return !full_ || entries == full_size_;
}

// Returns true if the partition was removed after the request was built: the response may still name it.
bool FetchSession::Forgot(const FetchableTopicResponse& topic, int32_t partition) const {
  if (with_topic_ids_) return forgotten_ids_.contains(IdKey{topic.topic_id, partition});
  return forgotten_.contains(TopicPartition{topic.topic, partition});
}

FetchSession::Partition* FetchSession::Find(const FetchableTopicResponse& topic, int32_t partition) const {
  if (with_topic_ids_) {
    const auto by_id = by_id_.find(IdKey{topic.topic_id, partition});
    return by_id == by_id_.end() ? nullptr : by_id->second;
  }
  const auto by_name = partitions_.find(TopicPartition{topic.topic, partition});
  return by_name == partitions_.end() ? nullptr : by_name->second.get();
}

const FetchSession::Asked* FetchSession::Resolve(const FetchableTopicResponse& topic, int32_t partition) const {
  const Partition* found = Find(topic, partition);
  return found != nullptr && found->told ? &found->asked : nullptr;
}

}  // namespace slipstream
