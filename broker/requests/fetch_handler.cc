#include "broker/requests/fetch_handler.h"

#include <algorithm>
#include <optional>

#include "broker/replica_manager.h"
#include "broker/requests/session_watch.h"
#include "fetcher/log_responses.h"
#include "log/base/status.h"
#include "session/wire/codec.h"

namespace slipstream {
namespace {

constexpr int32_t kMaxWaitMs = 5 * 60 * 1000;  // a request may not be parked for longer, whatever it says
constexpr int16_t kReadsFollowersFromVersion = 11;
constexpr std::chrono::milliseconds kWithheldCheckInterval{100};  // no event says that the quota has room again

FetchingReplica ReaderOf(const HostedPartition& partition, BrokerId replica) {
  if (replica < BrokerId{0} && replica != kRepairingReplica) return FetchingReplica::kConsumer;
  return partition.replicas.CountsAsInSync(replica) ? FetchingReplica::kInSync : FetchingReplica::kOutOfSync;
}

// Returns the error for a broker that is no replica of the partition. With a leader epoch in its request it retries at
// once: this leader may be about to learn of its assignment (LD-04).
KafkaError ErrorOfStranger(const FetchPartition& asked) {
  return asked.current_leader_epoch >= LeaderEpoch{0} ? KafkaError::kUnknownLeaderEpoch
                                                      : KafkaError::kNotLeaderOrFollower;
}

// Returns true if there is nothing to read until the partition changes, and its leader need not hear of the fetch.
bool HasAll(const HostedPartition& partition, Offset fetch_offset, const PartitionData& data, BrokerId replica,
            bool read_committed) {
  if (const std::optional<Offset> noted = partition.replicas.LogEndOf(replica)) {
    // Only a fetch proposes a follower for the ISR, so the partition must not rest for one that may join.
    const bool waits_to_join = !partition.replicas.IsInSync(replica) && partition.may_join_isr(replica);
    return std::min(fetch_offset, *noted) >= partition.log.log_end_offset() && !waits_to_join &&
           !partition.replicas.OwesAnswer(replica);
  }
  return fetch_offset >= (read_committed ? data.last_stable_offset : data.high_watermark);
}

// Returns true if another replica must not rely on this damaged log. It would take a hole for real, or give up its own
// compacted log for this one.
bool IsWithheld(const HostedPartition& partition, BrokerId replica, Offset offset) {
  if (replica == kRepairingReplica && partition.log.ShowsCompaction()) return true;
  const bool is_broker = replica >= BrokerId{0} || replica == kRepairingReplica;
  return is_broker && partition.log.IsInDoubt(offset);
}

// A follower truncates on the word of the leader's file of epochs, so the batches must agree if they are at hand. Those
// of the newest epochs are: the start has read them.
bool HasWrongEpochsAt(PartitionLog& log, Offset offset) {
  absl::Status checked;
  return log.is_replica() && log.TryToRead([&] { checked = log.CheckEpochStart(offset); }) && absl::IsDataLoss(checked);
}

// Epochs that were read from the batches lack those of lost ones. The follower may have the only copy of those.
bool MayHaveLostEpoch(const PartitionLog& log, const FetchPartition& asked, const PartitionData& data) {
  if (!log.has_damage() || data.diverging_epoch.epoch == asked.last_fetched_epoch) return false;
  return std::ranges::any_of(log.ListDamage(), [&](const LogDamage& damage) {
    return damage.from < asked.fetch_offset && damage.from < data.diverging_epoch.end_offset &&
           data.diverging_epoch.end_offset <= damage.end;
  });
}

// Returns true if only a response lets the follower answer the newest round. Without a session it cannot answer.
bool AwaitsResponse(const HostedPartition& partition, const SessionPartition& wanted, BrokerId replica,
                    const FetchContext& context) {
  if (SessionWatch::RoundOfLastResponse(wanted) == partition.replicas.round()) return false;
  return partition.replicas.OwesAnswer(replica) && (context.session() != nullptr || context.opens_session());
}

// Replicas delete their records too once they know, and a DeleteRecords request may wait for that.
bool LogStartMoved(const SessionPartition& wanted, const PartitionData& data) {
  return wanted.told_log_start_offset >= Offset{0} && data.log_start_offset > wanted.told_log_start_offset;
}

void NoteConnection(WaitingClient& client, BrokerId follower, ReplicaManager* replicas) {
  std::shared_ptr<void>* const kept = client.attachment();
  if (kept != nullptr && *kept == nullptr && replicas != nullptr) *kept = replicas->OnFollowerConnected(follower);
}

}  // namespace

asio::awaitable<void> FetchHandler::Handle(const FetchRequest& request, int16_t version, WaitingClient& client,
                                           FetchResponse& response, std::vector<FileRegion>& regions,
                                           MeteredClient* meter) {
  const Clock::TimePoint now = delayed_.clock().Now();
  const auto deadline = now + std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kMaxWaitMs));
  const int64_t bytes_max = std::min<int64_t>(request.max_bytes, kFetchBytesMax);
  Limits limits{.bytes_max = bytes_max,
                .bytes_min = std::min<int64_t>(request.min_bytes, bytes_max),
                .read_committed = request.isolation_level == 1,
                .replica = version < 15 ? request.replica_id : request.replica_state.replica_id,
                .now = now,
                .rights = ClientRights(authorizer_, client.identity())};
  limits.is_refused = limits.replica >= BrokerId{0} && !limits.rights.MayInCluster(AclOperation::kClusterAction);
  if (IsForRepair(request, limits.replica)) co_return co_await ServeRepair(request, limits, response, regions);
  if (limits.replica >= BrokerId{0} && !limits.is_refused) NoteConnection(client, limits.replica, replicas_());
  limits.may_read_followed = limits.replica < BrokerId{0} && version >= kReadsFollowersFromVersion;
  if (meter != nullptr) LimitByQuota(*meter, limits);
  FetchContext context = sessions_.Open(request, version, now);
  if (context.session() != nullptr) SessionReader::Of(*context.session(), limits.replica, now);
  Pass pass;
  bool has_noted = limits.replica < BrokerId{0};
  while (context.error() == KafkaError::kNone && !context.Superseded()) {
    FollowedReads followed;
    if (limits.may_read_followed && followed_() != nullptr) followed = co_await ReadFollowed(context, limits);
    if (context.Superseded()) break;
    // This broker may learn of the follower's registration only while the fetch waits.
    limits.notes_offsets =
        !has_noted && (!is_current_ || is_current_(limits.replica, request.replica_state.replica_epoch));
    has_noted |= limits.notes_offsets;
    Read(context, limits, std::move(followed), pass);
    if (!pass.cold.empty()) {
      // After one search the response is full, and the next fetch begins with the others.
      if (pass.bytes > 0 && (!pass.must_search || !pass.found.empty())) break;
      co_await SearchCold(context, limits, pass);
      continue;
    }

    const bool enough = pass.bytes >= limits.bytes_min || pass.respond_now || context.empty() || limits.is_throttled;
    if (enough || delayed_.stopped() || delayed_.clock().Now() >= deadline) break;

    // The next pass reads again. Until then this one must keep no memory and no files.
    pass.found.clear();
    for (PartitionRead& read : pass.reads) read.records = {};
    if (co_await Park(context, pass, limits, deadline, client) == Completion::kClientLeft) co_return;
  }
  if (limits.replica >= BrokerId{0} && !context.Superseded())
    std::ranges::for_each(context.partitions(), SessionWatch::OnResponse);
  const std::vector<size_t> named = sessions_.Answer(context, pass.data, now, response);
  CountForQuota(named, pass, limits.replica);
  if (limits.replica >= BrokerId{0}) replicated_bytes_ += static_cast<uint64_t>(pass.bytes);
  regions.clear();
  regions.reserve(named.size());
  for (const size_t i : named)
    if (pass.reads[i].records.bytes > 0) regions.push_back(std::move(pass.reads[i].records));
  if (meter == nullptr) co_return;
  if (limits.replica < BrokerId{0}) meter->Count(QuotaType::kFetch, static_cast<uint64_t>(pass.bytes));
  response.throttle_time_ms = meter->throttle_time_ms();
}

void FetchHandler::LimitByQuota(MeteredClient& meter, Limits& limits) {
  if (limits.replica >= BrokerId{0}) {
    if (!limits.is_refused) meter.Exempt();
    return;
  }
  const std::optional<double> burst = meter.BurstOf(QuotaType::kFetch);
  if (!burst) return;
  limits.bytes_max = static_cast<int64_t>(std::min(static_cast<double>(limits.bytes_max), *burst));
  limits.bytes_min = std::min(limits.bytes_min, limits.bytes_max);
  limits.is_throttled = meter.Count(QuotaType::kFetch, 0);
}

asio::awaitable<absl::Status> FetchHandler::Exchange(RequestHeader header, ByteSpan body, WaitingClient& client,
                                                     ServerResponse& answer, MeteredClient* meter) {
  FetchRequest request;
  SLIP_CO_RETURN_IF_ERROR(DecodeRequestBody(body, header.version, request));
  FetchResponse response;
  co_await Handle(request, header.version, client, response, answer.regions, meter);
  co_return EncodeResponseInto(response, header.version, header.correlation_id, answer.frame);
}

void FetchHandler::CountForQuota(const std::vector<size_t>& named, const Pass& pass, BrokerId replica) {
  if (throttle_.replicas().empty()) return;
  const Clock::TimePoint now = delayed_.clock().Now();
  for (const size_t i : named) {
    const PartitionRead& read = pass.reads[i];
    if (read.records.bytes > 0 && read.partition != nullptr)
      throttle_.OnAnswer(read.partition->log.partition(), ReaderOf(*read.partition, replica), read.records.bytes, now);
  }
}

asio::awaitable<FetchHandler::FollowedReads> FetchHandler::ReadFollowed(FetchContext& context, const Limits& limits) {
  FollowedReads by_partition;
  FollowedPartitions* const replicas = followed_();
  if (replicas == nullptr) co_return by_partition;
  std::vector<const SessionPartition*> partitions;
  std::vector<FollowedRead> reads;
  for (SessionPartition& wanted : context.partitions()) {
    KafkaError unused{};
    if (Resolve(wanted, unused) != nullptr) continue;
    std::optional<TopicPartition> name = replicas->Find(wanted.topic, wanted.topic_id, wanted.asked.partition);
    if (!name) continue;
    const bool may_read = limits.rights.May(RightFor(ApiKey::kFetch), name->topic);
    partitions.push_back(&wanted);
    reads.push_back({.partition = *std::move(name), .asked = wanted.asked});
    if (!may_read) reads.back().data.error_code = KafkaError::kTopicAuthorizationFailed;
  }
  if (reads.empty()) co_return by_partition;
  reads = co_await replicas->Read(std::move(reads), limits.read_committed);
  for (size_t i = 0; i < reads.size(); ++i) by_partition.emplace(partitions[i], std::move(reads[i]));
  co_return by_partition;
}

void FetchHandler::Read(FetchContext& context, const Limits& limits, FollowedReads followed, Pass& pass) {
  SessionPartitions& partitions = context.partitions();
  LeaderFetchSession* const session = context.session();
  pass.data.clear();
  pass.reads.clear();
  pass.cold.clear();
  pass.bytes = pass.throttled_bytes = 0;
  pass.respond_now = pass.must_search = false;
  pass.data.reserve(partitions.size());
  pass.reads.reserve(partitions.size());
  for (auto next = partitions.begin(); next != partitions.end();) {
    const auto wanted = next++;
    PartitionData& data = pass.data.emplace_back();
    const auto of_follower = followed.find(&*wanted);
    const PartitionRead& read = pass.reads.emplace_back(
        of_follower == followed.end() ? ReadPartition(*wanted, limits, pass, data)
                                      : Take(std::move(of_follower->second), limits, pass.bytes, data));
    data.partition_index = wanted->asked.partition;
    data.records.external_bytes = read.records.bytes;
    if (HostedPartition* const partition = read.partition; partition != nullptr && session != nullptr) {
      SessionWatch::Ensure(*session, wanted, *partition).set_withheld(read.withheld);
      if (!wanted->MustTell(data) &&
          HasAll(*partition, wanted->asked.fetch_offset, data, limits.replica, limits.read_committed)) {
        session->Rest(wanted);
        pass.data.pop_back();
        pass.reads.pop_back();
        continue;
      }
      pass.respond_now |= limits.replica >= BrokerId{0} && LogStartMoved(*wanted, data);
    }
    pass.bytes += static_cast<int64_t>(read.records.bytes);
    pass.respond_now |= read.partition != nullptr && AwaitsResponse(*read.partition, *wanted, limits.replica, context);
    pass.respond_now |= read.has_more && read.records.bytes > 0;
    pass.respond_now |= data.error_code != KafkaError::kNone || data.diverging_epoch.end_offset >= Offset{0} ||
                        data.preferred_read_replica >= BrokerId{0};
  }
}

FetchHandler::PartitionRead FetchHandler::Take(FollowedRead read, const Limits& limits, int64_t bytes_so_far,
                                               PartitionData& data) {
  data = std::move(read.data);
  const bool fits = bytes_so_far == 0 || static_cast<int64_t>(read.records.bytes) <= limits.bytes_max - bytes_so_far;
  if (!fits || limits.is_throttled) read.records = {};  // the session's next fetch begins with this partition
  return {.records = ToRegion(std::move(read.records)),
          .followed = std::move(read.watch),
          .changes_seen = read.changes_seen,
          .has_more = read.has_more};
}

bool FetchHandler::MayRead(const Limits& limits, const SessionPartition& wanted, const HostedPartition* partition) {
  if (limits.replica >= BrokerId{0}) return !limits.is_refused;
  const std::string& topic = partition == nullptr ? wanted.topic : partition->log.partition().topic;
  return topic.empty() || limits.rights.May(RightFor(ApiKey::kFetch), topic);
}

FetchHandler::PartitionRead FetchHandler::ReadPartition(SessionPartition& wanted, const Limits& limits, Pass& pass,
                                                        PartitionData& data) {
  HostedPartition* const partition = Resolve(wanted, data.error_code);
  if (!MayRead(limits, wanted, partition)) {
    data.error_code = KafkaError::kTopicAuthorizationFailed;
    return {};
  }
  if (partition == nullptr) {
    if (new_leader_ && limits.may_read_followed)
      data.preferred_read_replica = new_leader_(wanted.topic, wanted.topic_id, wanted.asked.partition);
    if (data.preferred_read_replica >= BrokerId{0}) data.error_code = KafkaError::kNone;
    return {};
  }
  const FetchPartition& asked = wanted.asked;
  PartitionLog& log = partition->log;
  data.error_code = partition->CheckEpoch(asked.current_leader_epoch);
  if (data.error_code == KafkaError::kFencedLeaderEpoch)
    data.current_leader = {partition->replicas.self(), partition->leader_epoch};
  const bool is_follower = partition->replicas.IsFollower(limits.replica);
  if (data.error_code == KafkaError::kNone && limits.replica >= BrokerId{0} && partition->has_assignment &&
      !is_follower)
    data.error_code = ErrorOfStranger(asked);
  if (data.error_code != KafkaError::kNone) return {};
  const bool diverges = Diverges(log, asked, data);
  if (diverges && data.error_code == KafkaError::kNone &&
      (HasWrongEpochsAt(log, data.diverging_epoch.end_offset) || MayHaveLostEpoch(log, asked, data))) {
    data.diverging_epoch = {};
    data.error_code = KafkaError::kKafkaStorageError;
  }
  if (data.error_code != KafkaError::kNone) return {};
  if (IsOnlyRemote(log, asked.fetch_offset)) {
    // These records of a tiered topic are in remote storage only. A consumer that got OFFSET_OUT_OF_RANGE would skip
    // them. With this error it asks again, until a broker leads that can read them.
    data.error_code = is_follower ? KafkaError::kOffsetMovedToTieredStorage : KafkaError::kOffsetNotAvailable;
    return {};
  }
  const bool in_range =
      asked.fetch_offset >= log.local_log_start_offset() && asked.fetch_offset <= log.log_end_offset();
  // A follower whose log goes on beyond this one has other records there (LD-09).
  if (is_follower && !diverges && in_range && limits.notes_offsets) {
    // No epoch shows whether a log that ends at our log start has diverged. It must drop its records to join the ISR.
    if (asked.fetch_offset == log.log_start_offset() && !partition->replicas.IsInSync(limits.replica))
      partition->deleted_below = std::max(partition->deleted_below, asked.fetch_offset);

    if (asked.current_leader_epoch == partition->leader_epoch && SessionWatch::PartitionOf(wanted) == partition)
      partition->OnRoundAnswered(limits.replica, SessionWatch::RoundOfLastResponse(wanted));

    const bool was_changing = partition->replicas.is_changing();
    partition->OnFollowerFetch(limits.replica, asked, limits.now);
    // It joins the ISR. An election by logs needs its high watermark to tell that its records are committed.
    const bool is_proposed = !was_changing && partition->replicas.is_changing();
    pass.respond_now |= is_proposed && wanted.told_high_watermark < log.high_watermark();
  }
  if (is_follower) data.tombstone_bound = partition->BoundForFollowers();
  // Taken before the read, so that a consumer gets no record above the high watermark in its response (LD-07).
  FillOffsets(log, data);
  const Offset for_consumers = limits.read_committed ? data.last_stable_offset : data.high_watermark;
  const Offset bound = is_follower ? log.log_end_offset() : for_consumers;
  if (limits.read_committed) data.aborted_transactions.emplace();
  if (diverges || (asked.fetch_offset >= bound && asked.fetch_offset <= log.high_watermark()))
    return {.partition = partition};
  if (!in_range) {
    SetReadError(KafkaError::kOffsetOutOfRange, data);
    return {};
  }

  if (log.has_damage() && IsWithheld(*partition, limits.replica, asked.fetch_offset)) {
    SetReadError(KafkaError::kKafkaStorageError, data);
    return {};
  }

  if (limits.is_throttled) return {.partition = partition};
  if (!throttle_.replicas().empty() && throttle_.Limits(log.partition(), ReaderOf(*partition, limits.replica)))
    return FindThrottled(*partition, wanted, limits, pass, data);
  return FindRecords(*partition, wanted, limits, pass, data);
}

FetchHandler::PartitionRead FetchHandler::FindThrottled(HostedPartition& partition, SessionPartition& wanted,
                                                        const Limits& limits, Pass& pass, PartitionData& data) {
  if (throttle_.Withholds(partition.log.partition(), FetchingReplica::kOutOfSync, delayed_.clock().Now()))
    return {.partition = &partition, .withheld = true};

  const int64_t room = ThrottledResponseBytes(throttle_.quota().bound()) - pass.throttled_bytes;
  PartitionRead read = FindRecords(partition, wanted, limits, pass, data, room);
  pass.throttled_bytes += static_cast<int64_t>(read.records.bytes);
  return read;
}

HostedPartition* FetchHandler::Resolve(SessionPartition& wanted, KafkaError& error) {
  if (HostedPartition* const watched = SessionWatch::PartitionOf(wanted); watched != nullptr && !watched->leaving)
    return watched;

  const bool by_id = !wanted.topic_id.IsZero();
  HostedTopic* const topic = by_id ? catalog_.Find(wanted.topic_id) : catalog_.Find(wanted.topic);
  HostedPartition* const partition = topic == nullptr ? nullptr : topic->Find(wanted.asked.partition);
  if (partition == nullptr) error = catalog_.ErrorOfAbsent(wanted.topic, wanted.topic_id, wanted.asked.partition);
  if (partition == nullptr || !partition->leaving) return partition;
  error = KafkaError::kNotLeaderOrFollower;  // or the fetch would wait, and hold up the new leader
  return nullptr;
}

asio::awaitable<Completion> FetchHandler::Park(FetchContext& context, const Pass& pass, const Limits& limits,
                                               Clock::TimePoint deadline, WaitingClient& client) {
  const bool is_follower = limits.replica >= BrokerId{0};
  // Consumers wait for committed records. How many of them a follower's fetch has committed is not counted: look again.
  DelayedOperation fetch([missing = limits.bytes_min - pass.bytes, is_follower](const PartitionChange& change) mutable {
    if (change.asks_followers) return is_follower;
    if (change.altered || (!is_follower && change.committed && change.appended_bytes == 0)) return true;
    if (is_follower || change.committed) missing -= static_cast<int64_t>(change.appended_bytes);
    return missing <= 0;
  });
  std::optional<SessionReader::Waiting> in_session;
  if (LeaderFetchSession* const session = context.session(); session != nullptr)
    in_session.emplace(SessionReader::Of(*session, limits.replica, limits.now), fetch);
  for (const PartitionRead& read : pass.reads) {
    if (read.followed != nullptr) {
      if (read.followed->changes != read.changes_seen) co_return Completion::kDone;
      fetch.Watch(read.followed->watchers);
    } else if (!in_session) {
      fetch.Watch(read.partition->watchers, read.withheld);
    }
  }
  if (std::ranges::any_of(pass.reads, &PartitionRead::withheld))
    deadline = std::min(deadline, delayed_.clock().Now() + kWithheldCheckInterval);
  co_return co_await delayed_.Wait(fetch, deadline, client);
}

}  // namespace slipstream
