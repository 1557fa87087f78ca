#include "fetcher/client/fetch_channel.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/broker_channels.h"
#include "fetcher/client/small_fetches.h"
#include "fetcher/reading/fetch_error.h"
#include "fetcher/reading/oversize_response.h"
#include "fetcher/reading/same_topic.h"
#include "log/base/check.h"
#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "log/record/record_batch.h"
#include "session/admin/broker_connections.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kPauseAfterError{100};
// On a network so slow that each fetch is a long pause, most fetches must still bring new records.
constexpr int kRequestsBetweenDoubts = 5;
// A partition's share of a response ends with a part of a batch, which is fetched again: at most a 32nd of it.
constexpr int64_t kBatchesPerShareMin = 32, kWantedBatchesMin = 10, kTightBatchesMin = 2;
constexpr int64_t kShareBytesMin = 256 << 10;
constexpr std::chrono::seconds kQuotaWindow{10};  // Kafka's default for measuring a quota
// Kafka needs about this long for each partition of a session in each fetch. Fetching more often only keeps it busy.
constexpr std::chrono::microseconds kIntervalPerCursor{5};
constexpr std::chrono::milliseconds kIntervalMin{1}, kIntervalMax{100};
// For the same reason a large idle session has a longer poll. A record still ends it at once.
constexpr std::chrono::milliseconds kIdleWaitPerCursor{1};
constexpr std::chrono::milliseconds kIdleWaitMax{2'000};
constexpr std::chrono::seconds kKeepOpenInterval{30};
constexpr int32_t kFinalEpoch = -1;              // of a fetch session
constexpr int32_t kIdleResponseBytes = 1 << 20;  // a partition that has more goes to the first channel

int32_t LargestResponseOf(const ConsumerConfig& config) {
  return std::max(config.response_bytes_max, config.far_response_bytes_max);
}

// Returns true for errors of a whole response that only call for a new session, or for a pause.
bool IsRoutine(KafkaError error) {
  return error == KafkaError::kNone || error == KafkaError::kPolicyViolation ||
         error == KafkaError::kFetchSessionIdNotFound || error == KafkaError::kInvalidFetchSessionEpoch ||
         error == KafkaError::kFetchSessionTopicIdError;
}

}  // namespace

FetchChannel::FetchChannel(Consumer& consumer, BrokerChannels& siblings, ReadConnection connection, Role role)
    : consumer_(consumer),
      events_(consumer.events_),
      siblings_(siblings),
      connection_(std::move(connection)),
      role_(role),
      // A fixed source counts its own waits.
      clocks_(consumer.config_.is_fixed_source ? FetchClocks{.throttle = WaitClockOf(WaitCause::kThrottle)}
                                               : FetchClocks::Of(connection_.broker().broker_id(), endpoint())),
      work_(consumer.io_.get_executor()),
      pause_(consumer.io_.get_executor(), *consumer.config_.clock),
      pace_(consumer.io_.get_executor(), *consumer.config_.clock),
      requests_since_doubt_(kRequestsBetweenDoubts) {
  exchange_.landing = [this](const FetchableTopicResponse& topic, int32_t index) {
    if (far_size_) far_size_->OnFirstBytes(consumer_.Now());
    const FetchSession::Asked* const asked = session_.Resolve(topic, index);
    const Cursor* const cursor = asked == nullptr ? nullptr : Find(asked->partition);
    return cursor == nullptr ? std::nullopt : events_.PlaceOfRecords(*cursor);
  };
}

const BrokerChannels* FetchChannel::BrokerOf(const Cursor& cursor) {
  return cursor.channel_ == nullptr ? nullptr : &cursor.channel_->siblings_;
}

void FetchChannel::Request(const Cursor& cursor) {
  session_.Set(cursor.partition(), {.topic_id = cursor.topic_id(),
                                    .fetch_offset = cursor.offset(),
                                    .partition_max_bytes = PartitionBytesOf(cursor),
                                    .current_leader_epoch = cursor.leader_epoch_,
                                    .last_fetched_epoch = cursor.last_epoch()});
}

int32_t FetchChannel::PartitionBytesOf(const Cursor& cursor) const {
  const ConsumerConfig& config = consumer_.config_;
  if (config.partition_bytes_max > 0) return config.partition_bytes_max;
  int64_t bytes_max = LargestResponseOf(config);
  if (cursor.limit == FetchLimit::kOnlyEnd) return 1;
  if (cursor.wanted_bytes != 0) {
    const int64_t batch = std::max(cursor.batch_bytes_, 0) + int64_t{kBatchOverheadBytes};
    const int64_t batches = std::max(std::max<int64_t>(cursor.wanted_bytes, kShareBytesMin) / batch,
                                     cursor.limit == FetchLimit::kTight ? kTightBatchesMin : kWantedBatchesMin);
    bytes_max = std::min(bytes_max, batches * batch);
  }
  if (!config.shares_responses || !cursor.is_behind_ || behind_ < 2) return static_cast<int32_t>(bytes_max);
  const int64_t share = std::max(
      {ResponseBytes() / static_cast<int64_t>(behind_), kBatchesPerShareMin * cursor.batch_bytes_, kShareBytesMin});
  return static_cast<int32_t>(std::min(share, bytes_max));
}

int32_t FetchChannel::ResponseBytes() const {
  const ConsumerConfig& config = consumer_.config_;
  const int32_t bytes = siblings_.ResponseBytes(far_size_ ? far_size_->bytes() : config.response_bytes_max);
  return role_ == Role::kIdle ? std::min(bytes, std::max(kIdleResponseBytes, config.fetch_bytes_min)) : bytes;
}

std::chrono::milliseconds FetchChannel::WaitMax() const {
  const ConsumerConfig& config = consumer_.config_;
  // The broker responds at once if it has records. Some limit the time for reading them by the wait.
  if (behind_ > 0) return config.fetch_wait_max;
  if (role_ != Role::kIdle) return siblings_.WaitOf(*this);
  // Without topic ids a long poll must stay far below kTimeToReplaceTopic.
  if (config.fetch_bytes_min > 1 || !session_.built_with_topic_ids()) return config.fetch_wait_max;
  const std::chrono::milliseconds by_size = kIdleWaitPerCursor * std::ssize(cursors_);
  return std::max(config.fetch_wait_max, std::min(by_size, kIdleWaitMax));
}

std::chrono::nanoseconds FetchChannel::IntervalAfter(const ResponseMemory& memory) const {
  const ConsumerConfig& config = consumer_.config_;
  const bool is_full = 2 * memory.record_bytes >= memory.asked_bytes;  // waiting would save no fetch
  if (config.is_fixed_source || is_full) return {};
  const auto by_size = std::min<std::chrono::nanoseconds>(kIntervalPerCursor * std::ssize(cursors_), kIntervalMax);
  return std::max<std::chrono::nanoseconds>(config.fetch_interval, by_size);
}

void FetchChannel::FetchNow() {
  is_hurried_ = true;
  pace_.Interrupt();
  work_.NotifyAll();
}

// All cursors may be idle for hours. Brokers and firewalls drop a connection that is unused for minutes, so a fetch of
// nothing keeps it open for the next busy cursor. That fetch also ends the session.
asio::awaitable<void> FetchChannel::WaitForCursors() {
  if (!siblings_.has_idle()) {
    co_await work_.Wait();
    co_return;
  }
  const bool has_slept = co_await pace_.For(kKeepOpenInterval);
  if (!has_slept || closed_ || !cursors_.empty()) co_return;
  exchange_.request = FetchRequest();
  exchange_.request.session_id = session_.session_id();
  exchange_.request.session_epoch = kFinalEpoch;
  session_ = FetchSession();
  const absl::Status fetched = co_await connection_.Fetch(exchange_, /*by_id=*/false);
  fetched.IgnoreError();  // the next fetch connects again
}

asio::awaitable<void> FetchChannel::WaitForPace() {
  while (!closed_ && !is_hurried_ && behind_ == 0 && unchecked_.empty() && rejoining_.empty()) {
    const std::chrono::nanoseconds wait = paced_until_ - consumer_.Now();
    if (wait < kIntervalMin) co_return;
    co_await pace_.For(wait);
  }
}

asio::awaitable<void> FetchChannel::Run() {
  if (role_ != Role::kFirst && !closed_) {
    const absl::Status connected = co_await Connect();
    if (!connected.ok() && !closed_) ReportFailure(connected);
  }
  while (!closed_) {
    if (paced_until_ > consumer_.Now()) co_await WaitForPace();
    if (closed_) break;
    if (role_ == Role::kIdle) siblings_.FillIdle();
    if (cursors_.empty()) {
      co_await WaitForCursors();
      continue;
    }
    co_await WaitForRate();
    if (closed_) break;
    const int32_t response_bytes = ResponseBytes();
    const TimePoint waited_from = consumer_.Now();
    co_await events_.WaitForRoom(static_cast<size_t>(response_bytes));
    const bool only_ends = consumer_.config_.shares_responses && consumer_.Now() - waited_from >= kEndsAgeMax;
    const int32_t asked_bytes = only_ends ? static_cast<int32_t>(kOnlyEndsBytes) : response_bytes;
    absl::Status fetched;
    if (!closed_ && !(only_ends && consumer_.config_.is_fixed_source)) fetched = co_await FetchOnce(asked_bytes);
    events_.OnResponseEnd(static_cast<size_t>(response_bytes));
    if (!fetched.ok() && !closed_) ReportFailure(fetched);
    if (std::exchange(wants_pause_, false) && !closed_) co_await pause_.For(kPauseAfterError);
  }
}

// The rate may change meanwhile, so it looks again every second.
asio::awaitable<void> FetchChannel::WaitForRate() {
  while (!closed_) {
    const ByteRateLimit::Duration wait = consumer_.rate_limit_.Wait(consumer_.Now());
    if (wait == ByteRateLimit::Duration::zero()) co_return;
    const WaitTimer throttled(clocks_.throttle);
    co_await pause_.For(std::min<std::chrono::milliseconds>(std::chrono::ceil<std::chrono::milliseconds>(wait),
                                                            std::chrono::seconds(1)));
  }
}

void FetchChannel::DoubtAfterPause() {
  const bool has_paused = consumer_.Now() - requested_at_ > kTimeToReplaceTopic;
  if (!has_paused || session_.built_with_topic_ids() || requests_since_doubt_ < kRequestsBetweenDoubts) return;
  requests_since_doubt_ = 0;
  DoubtAll();
}

asio::awaitable<absl::Status> FetchChannel::Connect() {
  SLIP_CO_ASSIGN_OR_RETURN(has_topic_ids_, co_await connection_.broker().SupportsTopicIds());
  is_open_ = true;
  const int32_t bytes_max = LargestResponseOf(consumer_.config_);
  if (!LinkWidth::IsLong(round_trip()))
    far_size_.reset();
  else if (!far_size_)
    far_size_.emplace(std::min(kFarResponseBytesMin, bytes_max), bytes_max);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> FetchChannel::FetchOnce(int32_t response_bytes) {
  const bool is_first = !is_open_;
  SLIP_CO_RETURN_IF_ERROR(co_await Connect());
  if (far_size_ && is_first) response_bytes = std::min(response_bytes, kFirstFarResponseBytes);
  for (const TopicPartition& partition : std::exchange(leaving_, {}))
    if (Cursor* const cursor = Find(partition); cursor != nullptr && cursor->is_leaving_) Pause(*cursor);
  DoubtAfterPause();
  requested_at_ = consumer_.Now();
  requests_since_doubt_ = std::min(requests_since_doubt_ + 1, kRequestsBetweenDoubts);
  const bool wants_ends = !unchecked_.empty();
  while (!unchecked_.empty() && !closed_) SLIP_CO_RETURN_IF_ERROR(co_await CheckCursors());
  if (cursors_.empty()) co_return absl::OkStatus();
  FetchRequest& request = exchange_.request;
  session_.Build(request, has_topic_ids_);
  Rejoin();
  request.max_wait_ms = wants_ends || !unchecked_.empty() ? 0 : static_cast<int32_t>(WaitMax().count());
  is_hurried_ = false;
  request.min_bytes = consumer_.config_.fetch_bytes_min;
  request.max_bytes = static_cast<int32_t>(
      std::clamp<int64_t>(consumer_.rate_limit_.BytesNow(requested_at_), 1, limit_.Apply(response_bytes)));
  if (far_size_) far_size_->OnWaiting(requested_at_);
  WaitTimer fetching(clocks_.AfterResponse(exchange_.response.throttle_time_ms, behind_ > 0));
  const absl::Status fetched = co_await connection_.Fetch(exchange_, session_.built_with_topic_ids());
  if (!fetched.ok()) co_return RefuseOversizePartition(fetched) ? absl::OkStatus() : fetched;
  fetching.Set(nullptr);
  const FetchResponse& response = exchange_.response;
  if (response.throttle_time_ms > 0) NoteHeldBack("a quota");
  if (response.error_code == KafkaError::kPolicyViolation) NoteHeldBack(KafkaErrorName(response.error_code));
  if (session_.OnResponse(response) == FetchSession::Verdict::kDrop) {
    wants_pause_ = true;
    if (IsRoutine(response.error_code)) co_return absl::OkStatus();
    co_return WithKafkaError(absl::UnavailableError(absl::StrCat("broker ", endpoint().ToString(), " responds ",
                                                                 KafkaErrorName(response.error_code))),
                             response.error_code);
  }
  const TimePoint responded_at = consumer_.Now();  // a doubt clears the member
  responded_at_ = responded_at;
  heard_at_ = responded_at;
  DoubtAfterPause();  // the request may have reached a new topic
  ResponseMemory memory{.frame = std::move(exchange_.frame), .asked_bytes = static_cast<size_t>(response_bytes)};
  for (const FetchableTopicResponse& topic : response.responses)
    for (const PartitionData& data : topic.partitions) memory.record_bytes += data.records.bytes.size();
  CountResponse(memory.record_bytes);
  std::vector<OffsetQuery> out_of_range = TakeResponse(memory);
  memory.frame.reset();
  // A broker that enforces a quota responds without reading any partition.
  if (response.throttle_time_ms == 0 || !response.responses.empty()) ends_read_at_ = responded_at;
  if (!closed_) siblings_.UpdateReadTime();  // a closed channel may outlive its siblings
  paced_until_ = requested_at_ + IntervalAfter(memory);
  if (role_ != Role::kIdle && !closed_) siblings_.OfferQuiet(*this);
  if (out_of_range.empty() && memory.asked_bytes != kOnlyEndsBytes) NoteWithheld(memory.record_bytes);
  if (out_of_range.empty() || closed_) co_return absl::OkStatus();
  co_return co_await ReportOutOfRange(std::move(out_of_range));
}

asio::awaitable<absl::Status> FetchChannel::CheckCursors() {
  SLIP_CO_ASSIGN_OR_RETURN(const bool reports_divergence, co_await connection_.broker().SupportsTruncationOnFetch());
  std::vector<EpochQuery> queries;
  for (const TopicPartition& partition : std::exchange(unchecked_, {})) {
    Cursor* const cursor = Find(partition);
    if (cursor == nullptr || cursor->is_checked_) continue;
    if (cursor->is_in_doubt_ && (!has_topic_ids_ || cursor->topic_id().IsZero()))
      events_.OnEvent(*cursor, {ReadEvent::Kind::kUnverified});
    if (cursor->channel_ != this) continue;
    if (std::exchange(cursor->is_in_doubt_, false)) cursor->is_served_ = false;
    cursor->is_checked_ = true;
    if (!reports_divergence && !cursor->is_served_ && cursor->last_epoch() >= LeaderEpoch{0} &&
        cursor->replica_ < BrokerId{0})
      queries.push_back({partition, cursor->leader_epoch_, cursor->last_epoch()});
  }
  if (queries.empty() || closed_) co_return absl::OkStatus();
  const auto answers = co_await connection_.broker().OffsetsForLeaderEpoch(std::move(queries));
  if (absl::IsUnimplemented(answers.status())) co_return absl::OkStatus();  // only comparing is left
  if (!answers.ok()) co_return answers.status();
  for (const EpochAnswer& answer : *answers)
    if (Cursor* const cursor = FindUnmoved(answer.partition)) TakeEpochEnd(*cursor, answer);
  co_return absl::OkStatus();
}

void FetchChannel::TakeEpochEnd(Cursor& cursor, const EpochAnswer& answer) {
  if (IsRetriable(answer.error)) {
    Withdraw(cursor);  // it must not be fetched unchecked
    ReportError(cursor, answer.error);
  } else if (answer.error == KafkaError::kNone && HasLostRecords(answer.end, cursor.last_epoch(), cursor.offset())) {
    events_.OnEvent(cursor, {.kind = ReadEvent::Kind::kDiverged, .diverging = answer.end});
  }
}

void FetchChannel::CountResponse(size_t record_bytes) {
  const TimePoint now = consumer_.Now();
  consumer_.rate_limit_.Take(static_cast<int64_t>(record_bytes), now);
  if (far_size_) far_size_->OnResponse(static_cast<int64_t>(record_bytes), now);
  const bool waited_for_link = behind_ > 0 && record_bytes > 0 && now >= throttled_until_;
  if (const int32_t throttle_time_ms = exchange_.response.throttle_time_ms; throttle_time_ms > 0)
    throttled_until_ = now + std::chrono::milliseconds(throttle_time_ms) + kQuotaWindow;
  if (!closed_ && role_ != Role::kIdle)
    siblings_.OnResponse(*this, record_bytes, waited_for_link ? now - requested_at_ : TimePoint::duration());
}

std::vector<OffsetQuery> FetchChannel::TakeResponse(const ResponseMemory& memory) {
  std::vector<OffsetQuery> out_of_range;
  serves_behind_ = false;
  for (const FetchableTopicResponse& topic : exchange_.response.responses) {
    for (const PartitionData& data : topic.partitions) {
      const FetchSession::Asked* const asked = session_.Resolve(topic, data.partition_index);
      Cursor* const cursor = asked == nullptr ? nullptr : FindUnmoved(asked->partition);
      if (cursor == nullptr) continue;
      if (data.error_code == KafkaError::kOffsetOutOfRange && cursor->replica_ < BrokerId{0})
        out_of_range.push_back({cursor->partition(), cursor->leader_epoch_});
      else
        TakePartition(*cursor, data, memory);
    }
  }
  return out_of_range;
}

void FetchChannel::TakePartition(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) {
  const bool diverges = data.diverging_epoch.end_offset >= Offset{0};
  if (cursor.replica_ >= BrokerId{0} && (diverges || data.error_code != KafkaError::kNone)) {
    consumer_.names_rack_ = false;  // only the leader's word counts
    Withdraw(cursor);
    events_.OnMetadataNeeded();
  } else if (data.error_code != KafkaError::kNone) {
    ReportError(cursor, data.error_code);
  } else if (diverges) {
    events_.OnEvent(cursor, {.kind = ReadEvent::Kind::kDiverged,
                             .diverging = {data.diverging_epoch.epoch, data.diverging_epoch.end_offset}});
  } else if (data.preferred_read_replica >= BrokerId{0} && data.preferred_read_replica != cursor.broker_) {
    cursor.replica_ = data.preferred_read_replica;
    consumer_.Assign(cursor);
    wants_pause_ = wants_pause_ || cursor.channel_ == this;
  } else {
    if (data.records.bytes.size() >= kBatchOverheadBytes)
      cursor.batch_bytes_ = ReadBigEndian<int32_t>(data.records.bytes, BatchField::kLength);
    const bool has_records = !data.records.bytes.empty();
    serves_behind_ = serves_behind_ || (has_records && cursor.is_behind_);
    cursor.is_served_ = true;
    cursor.unheard_since_ = std::nullopt;
    const bool was_quiet = IsQuiet(cursor.active_at, consumer_.Now());
    if (has_records) NoteRecords(cursor);
    events_.OnRecords(cursor, data, memory);
    if (cursor.channel_ != this) return;
    const Offset end = ReadableEnd(data, consumer_.config_.mode == ReadMode::kCommittedRecords);
    SetBehind(cursor, cursor.offset() < end);
    serves_behind_ = serves_behind_ || (has_records && cursor.is_behind_);
    if (session_.Wants(cursor.partition())) Request(cursor);  // else Rejoin does
    const LaneEvidence seen{.lag = end.value - cursor.offset().value,
                            .response_bytes = data.records.bytes.size(),
                            .asked_bytes = exchange_.request.max_bytes,
                            .is_sporadic = was_quiet};
    if (role_ == Role::kIdle && LaneFor(LaneKind::kIdle, seen) != LaneKind::kIdle) Transfer(cursor, siblings_.first());
  }
}

asio::awaitable<absl::Status> FetchChannel::ReportOutOfRange(std::vector<OffsetQuery> queries) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto starts, co_await connection_.broker().ListOffsets(queries, kEarliestTimestamp));
  for (size_t i = 0; i < queries.size(); ++i) {
    Cursor* const cursor = FindUnmoved(queries[i].partition);
    if (cursor == nullptr) continue;
    const OffsetAnswer start = starts[i].value_or(OffsetAnswer{.error = KafkaError::kUnknownTopicOrPartition});
    if (start.error != KafkaError::kNone) {
      ReportError(*cursor, start.error);
      continue;
    }
    const absl::Status why = absl::OutOfRangeError(
        absl::StrCat("the ", consumer_.config_.cluster, " no longer has offset ", cursor->offset().value));
    events_.OnEvent(*cursor, {.kind = ReadEvent::Kind::kOutOfRange, .why = why, .log_start_offset = start.offset});
  }
  co_return absl::OkStatus();
}

void FetchChannel::ReportError(Cursor& cursor, KafkaError error) {
  SLIP_DEBUG("retry", cursor.partition().ToString(), ": the broker responds ", KafkaErrorName(error), " at offset ",
             cursor.offset().value);
  const absl::Status why = StatusOfRefusal(error, cursor.partition().topic, consumer_.config_.cluster);
  const bool may_pass = absl::IsUnavailable(why);
  cursor.unheard_since_ = cursor.heard_at();
  // A topic that was created again begins with a lower leader epoch.
  const bool has_moved = RuleForFetchError(error).leader_in_doubt || error == KafkaError::kUnknownLeaderEpoch;
  if (has_moved || !may_pass) cursor.Withdraw();
  if (cursor.is_fetched()) {
    wants_pause_ = true;
    if (error == KafkaError::kPolicyViolation) NoteHeldBack(KafkaErrorName(error));
    if (error == KafkaError::kUnknownServerError && held_back_.Add(consumer_.Now(), {}))
      events_.OnHeldBack(absl::StrCat(cursor.partition().ToString(), ": broker ", endpoint().ToString(), " responds ",
                                      KafkaErrorName(error), ", as when its tiered storage fails; trying again"));
  } else {
    cursor.is_in_doubt_ = true;
    events_.OnMetadataNeeded();
  }
  events_.OnEvent(cursor, {.kind = may_pass ? ReadEvent::Kind::kInterrupted : ReadEvent::Kind::kRefused,
                           .why = why,
                           .is_throttled = error == KafkaError::kPolicyViolation});
}

bool FetchChannel::RefuseOversizePartition(const absl::Status& fetched) {
  const std::optional<TopicPartition> partition = FindOversizePartition(fetched, exchange_.response, session_);
  if (!partition || closed_) return false;

  Cursor* const cursor = FindUnmoved(*partition);
  session_.OnSendError();
  DoubtAll();
  if (far_size_) far_size_->OnFailure();
  wants_pause_ = true;
  if (cursor == nullptr || cursor->channel_ != this) return true;

  cursor->unheard_since_ = cursor->heard_at();
  cursor->Withdraw();
  events_.OnEvent(*cursor, {ReadEvent::Kind::kRefused, fetched});
  return true;
}

void FetchChannel::ReportFailure(const absl::Status& why) {
  // The first channel may have no fetch under way, and would take as long again to notice a silent broker.
  const bool is_reported = role_ == Role::kFirst || (role_ == Role::kIdle && responded_at_);
  const std::vector<Cursor*> cursors = Cursors(/*only_behind=*/false);
  const FetchChannel* const holder = &siblings_.first();  // of the cursors, from here on
  session_.OnSendError();
  DoubtAll();
  if (role_ != Role::kFirst) siblings_.OnFailure(*this, /*was_refused=*/!is_reported);
  if (!is_reported) return;
  is_open_ = false;
  if (far_size_) far_size_->OnFailure();
  wants_pause_ = true;
  const ReadEvent event{ReadEvent::Kind::kInterrupted, Annotate(AsOutage(why), consumer_.config_.cluster)};
  for (Cursor* const cursor : cursors) {
    if (cursor->channel_ != holder) continue;  // a callback has withdrawn it
    if (cursor->replica_ >= BrokerId{0}) consumer_.names_rack_ = false;
    events_.OnEvent(*cursor, event);
  }
  events_.OnMetadataNeeded();
}

void FetchChannel::NoteHeldBack(absl::string_view how) {
  const TimePoint now = consumer_.Now();
  if (held_back_.Add(now, std::chrono::milliseconds(exchange_.response.throttle_time_ms)))
    events_.OnHeldBack(HeldBack::Line(endpoint().ToString(), how));
}

void FetchChannel::NoteWithheld(size_t record_bytes) {
  // Errors and quotas explain themselves, and cursors that have just moved were not asked for.
  if (wants_pause_ || !unchecked_.empty() || !rejoining_.empty() || exchange_.response.throttle_time_ms > 0) return;
  if (consumer_.config_.is_fixed_source) return;  // a restore point also responds while it still downloads
  const bool is_withheld = limit_.OnResponse(exchange_.request.max_bytes, static_cast<int64_t>(record_bytes),
                                             behind_ > 0 && !serves_behind_);
  if (!is_withheld || !withheld_.Add(consumer_.Now(), {})) return;
  const Cursor& cursor = *Cursors(/*only_behind=*/true).front();
  events_.OnHeldBack(WithheldLine(endpoint().ToString(), cursor.partition(), cursor.offset()));
}

void FetchChannel::Close() {
  closed_ = true;
  for (const auto& [partition, cursor] : std::exchange(cursors_, {})) {
    cursor->is_in_doubt_ = true;
    Erase(*cursor);
  }
  unchecked_.clear();
  connection_.broker().Close();
  work_.NotifyAll();
  pause_.Interrupt();
  pace_.Interrupt();
}

}  // namespace slipstream
