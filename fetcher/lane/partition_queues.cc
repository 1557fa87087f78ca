#include "fetcher/lane/partition_queues.h"

#include <algorithm>
#include <utility>

namespace slipstream {

void PartitionQueues::Enqueue(FollowedPartition& partition) {
  switch (partition.fetch.state()) {
    case FetchState::kLookingUpEpoch:
    case FetchState::kTruncating: local_.push_back(&partition); return;
    case FetchState::kResettingOffset:
    case FetchState::kCheckingLeaderEnd:
    case FetchState::kRebuilding: to_query_.push_back(&partition); return;
    case FetchState::kFetching: break;
  }
  SLIP_CHECK(false);
}

void PartitionQueues::Drop(FollowedPartition& partition) {
  for (auto* list : {&local_, &to_query_, &querying_}) std::erase(*list, &partition);
  std::ranges::replace(reading_, &partition, nullptr);
}

FollowedPartition* PartitionQueues::TakeLocal(FetchState state) {
  const auto found = std::find_if(local_.rbegin(), local_.rend(),
                                  [state](const FollowedPartition* held) { return held->fetch.state() == state; });
  if (found == local_.rend()) return nullptr;
  FollowedPartition* const partition = *found;
  local_.erase(std::next(found).base());
  return partition;
}

bool PartitionQueues::BeginQuery(size_t log_ends_max) {
  SelectForQuery([](FetchState state) { return state == FetchState::kLookingUpEpoch; }, to_query_.size());
  if (!querying_.empty() || to_query_.empty()) return !querying_.empty();
  if (to_query_.front()->fetch.state() == FetchState::kRebuilding) {
    SelectForQuery([](FetchState) { return true; }, 1);
  } else {
    SelectForQuery([](FetchState state) { return state != FetchState::kRebuilding; }, log_ends_max);
  }
  return true;
}

template <typename Wanted>
void PartitionQueues::SelectForQuery(Wanted wanted, size_t at_most) {
  std::erase_if(to_query_, [&](FollowedPartition* partition) {
    if (querying_.size() >= at_most || !wanted(partition->fetch.state())) return false;
    querying_.push_back(partition);
    return true;
  });
}

std::vector<FollowedPartition*> PartitionQueues::TakeQueried() { return std::exchange(querying_, {}); }

FollowedPartition* PartitionQueues::TakeOnlyQueried() {
  if (querying_.empty()) return nullptr;
  FollowedPartition* const partition = querying_.front();
  querying_.clear();
  return partition;
}

FollowedPartition* PartitionQueues::EndRemoteRead(RemoteRead read) {
  FollowedPartition* const partition = *read;
  reading_.erase(read);
  return partition;
}

}  // namespace slipstream
