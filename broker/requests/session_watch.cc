#include "broker/requests/session_watch.h"

#include <memory>
#include <utility>

namespace slipstream {

SessionReader& SessionReader::Of(LeaderFetchSession& session, BrokerId follower, Clock::TimePoint now) {
  if (session.reader == nullptr) session.reader = std::make_unique<SessionReader>();
  auto& reader = static_cast<SessionReader&>(*session.reader);
  reader.follower_ = follower;
  reader.fetched_at_ = now;
  return reader;
}

SessionReader::Waiting::Waiting(SessionReader& reader, DelayedOperation& fetch) : reader_(reader), fetch_(fetch) {
  DelayedOperation* const earlier = std::exchange(reader.waiting_, &fetch);
  if (earlier != nullptr) earlier->Complete(Completion::kDone);
}

SessionReader::Waiting::~Waiting() {
  if (reader_.waiting_ == &fetch_) reader_.waiting_ = nullptr;
}

SessionWatch& SessionWatch::Ensure(LeaderFetchSession& session, SessionPartitions::iterator place,
                                   HostedPartition& partition) {
  if (SessionWatch* const known = At(*place)) return *known;
  auto watch = std::make_unique<SessionWatch>(session, place, partition);
  SessionWatch& added = *watch;
  partition.watchers.Add(added);
  place->watch = std::move(watch);
  return added;
}

SessionWatch::~SessionWatch() {
  if (reader().waiting_ != nullptr) reader().waiting_->Complete(Completion::kDone);
}

void SessionWatch::OnChange(const PartitionChange& change) {
  if (place_->rests) {
    partition_.replicas.OnIdleFetches(reader().follower_, place_->asked.fetch_offset, reader().fetched_at_);
    session_.Wake(place_);
  }
  if (reader().waiting_ != nullptr) reader().waiting_->OnChange(change.ForParkedFetch(withheld_));
}

}  // namespace slipstream
