#include "embed/node/calls/caller.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/record/record_batch.h"
#include "session/producer/producer_expiry.h"
#include "session/wire/kafka_error.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kCallTimeMax = std::chrono::hours(24 * 365);  // more could overflow the clock
constexpr std::chrono::milliseconds kFirstRetryPause{1}, kOrderPauseMax{200};
// Another node may have created the topic a moment ago.
constexpr std::chrono::milliseconds kUnknownTopicGrace{1'000};
constexpr int32_t kSequenceMax = 1 << 30;  // far below where it would wrap

bool Has(const Response& response, KafkaError error) { return KafkaError{response.status.kafka_error} == error; }

// Returns true if the error means that an earlier try has done the work.
bool ShowsEarlierSuccess(const Order& order, const Response& response) {
  if (std::holds_alternative<DeleteTopic>(order)) return Has(response, KafkaError::kUnknownTopicOrPartition);
  return Has(response, KafkaError::kTopicAlreadyExists) || Has(response, KafkaError::kElectionNotNeeded) ||
         Has(response, KafkaError::kNoReassignmentInProgress);
}

}  // namespace

Time DeadlineAfter(std::chrono::milliseconds timeout, Time now) { return now + std::clamp(timeout, {}, kCallTimeMax); }

asio::awaitable<Caller::Tried> Caller::Retry(const Plan& plan) {
  Tried tried{NotDone("there was no time left to try")};
  for (auto pause = kFirstRetryPause; !peers_.is_closed() && Now() < plan.deadline;) {
    const std::variant<Destination, Response> found = plan.find();
    if (const auto* const to = std::get_if<Destination>(&found)) {
      const std::function<bool()> is_current = [&] {
        const auto now = plan.find();
        return std::holds_alternative<Destination>(now) && std::get<Destination>(now) == *to;
      };
      Response response = co_await peers_.Ask(to->peer, plan.make(to->term, tried.may_have_effect),
                                              std::min(plan.deadline, Now() + 3 * kAttemptTime), is_current);
      // A try that the deadline has cut short knows less of the cause than the one before.
      const bool is_cut_short = response.outcome != Outcome::kFinal && Now() >= plan.deadline;
      if (is_cut_short && pause != kFirstRetryPause) response.status = tried.last.status;
      tried.last = std::move(response);
    } else {
      tried.last = std::get<Response>(found);
    }
    if (tried.last.outcome == Outcome::kFinal) break;

    tried.may_have_effect = tried.may_have_effect || tried.last.outcome == Outcome::kUnknown;
    if (tried.may_have_effect && !plan.may_repeat()) break;
    co_await SleepUntil(std::min(plan.deadline, Now() + pause));
    pause = std::min(2 * pause, plan.pause_max);
  }
  co_return tried;
}

std::variant<Caller::Destination, Response> Caller::FindLeader(const Replicas::Partition& partition,
                                                               Time began_at) const {
  const std::shared_ptr<const Routes> routes = whereabouts_.routes();
  if (routes->version == 0) return NotDone("this node has not joined the cluster; its health says why");

  const Route* const route = embedded::Find(routes->partitions, partition);
  if (route == nullptr) {
    Status missing = Failure(Code::kNotFound, absl::StrCat("there is no partition ", Describe(partition)));
    return Now() < began_at + kUnknownTopicGrace ? NotDone(std::move(missing)) : Final(std::move(missing));
  }
  if (!route->leader) return NotDone(absl::StrCat(Describe(partition), " has no leader"));
  return Destination{*route->leader, route->term};
}

Response Caller::GiveUp(const Status& last, bool may_have_effect) const {
  if (may_have_effect)
    return Final(Failure(Code::kTimeout, absl::StrCat("it is unknown whether this is stored: ", last.message)));
  if (peers_.is_closed()) return Final(Failure(Code::kClosed, "the node is closed"));
  return Final(Failure(Code::kUnavailable, absl::StrCat("the timeout has passed: ", last.message)));
}

asio::awaitable<Response> Caller::Query(Replicas::Partition partition, std::function<Request(const Term&)> make,
                                        Time deadline) {
  const Plan plan{.find = [&, began_at = Now()] { return FindLeader(partition, began_at); },
                  .make = [&](const Term& term, bool /*is_repeated*/) { return make(term); },
                  .deadline = deadline};
  Tried tried = co_await Retry(plan);
  co_return tried.last.outcome == Outcome::kFinal ? std::move(tried.last) : GiveUp(tried.last.status, false);
}

asio::awaitable<Response> Caller::Store(Write write, Bytes batch, Producer& producer, Time began_at, Time deadline) {
  const auto make = [&](const Term& term, bool is_repeated) -> Request {
    write.term = term;
    write.send_number = ++producer.sends;
    write.is_repeated = is_repeated;
    write.age_us = std::chrono::floor<std::chrono::microseconds>(Now() - began_at).count();
    return write;
  };
  if (batch.empty()) co_return co_await Query(write.term.partition, std::bind_back(make, false), deadline);

  const int32_t records = RecordBatchView(batch).last_offset_delta() + 1;
  const Plan plan{
      .find = [this, partition = write.term.partition, began_at] { return FindLeader(partition, began_at); },
      .make = make,
      .deadline = deadline,
      .may_repeat = [newest = RecordBatchView(batch).max_timestamp()] { return !MayBeForgotten(newest); }};
  Tried tried;
  for (;;) {
    StampProducer(batch, {producer.id, /*producer_epoch=*/0, producer.next_sequence});
    write.producer = producer.id;
    write.first_sequence = producer.next_sequence;
    write.batch = std::make_shared<const Bytes>(std::move(batch));
    tried = co_await Retry(plan);
    if (!Has(tried.last, KafkaError::kOutOfOrderSequenceNumber)) break;

    // An unclean election has taken earlier batches of this producer, so the log cannot have this one.
    producer = {};
    batch = *write.batch;
  }

  Response& last = tried.last;
  if (last.status.ok()) producer.next_sequence += records;
  if (producer.next_sequence > kSequenceMax) producer = {};
  // Only a leader that has looked for a duplicate rules out the earlier tries.
  const bool is_settled = last.status.ok() || last.status.code == Code::kStale || !tried.may_have_effect;
  if (last.outcome == Outcome::kFinal && is_settled) co_return std::move(last);

  if (tried.may_have_effect) producer = {};
  co_return GiveUp(last.status, tried.may_have_effect);
}

asio::awaitable<Response> Caller::Commit(Write write, Bytes batch, Time began_at, Time deadline) {
  std::vector<Producer>& idle = idle_producers_[write.term.partition];
  if (idle.empty()) idle.emplace_back();
  Producer producer = idle.back();
  idle.pop_back();

  Values writes;
  if (turns_.HasTurn(write.transaction)) (void)ReadWrites(batch, writes);
  Response response = co_await Store(write, std::move(batch), producer, began_at, deadline);
  idle.push_back(producer);

  if (!response.status.ok()) writes.clear();
  if (response.status.code != Code::kStale)
    turns_.Pass(write.transaction, writes);
  else if (write.conflicts == 0)  // after a later one the leader may keep its keys for it
    co_await turns_.Take(write, response.values, deadline);
  co_return response;
}

asio::awaitable<Response> Caller::Administer(Order order, Time deadline) {
  const auto find = [this]() -> std::variant<Destination, Response> {
    if (const std::optional<Peer> controller = whereabouts_.controller()) return Destination{*controller};
    return NotDone(absl::StrCat("no node is the controller. ", whereabouts_.store_problem()));
  };
  const std::optional<Uuid> known_id = FindTopicId(order);
  const auto make = [&](const Term&, bool is_repeated) -> Request {
    if (auto* const deletion = std::get_if<DeleteTopic>(&order); deletion != nullptr && is_repeated)
      deletion->only_id = known_id.value_or(Uuid());
    return order;
  };
  const auto may_repeat = [&] { return known_id || !std::holds_alternative<DeleteTopic>(order); };
  const Plan plan{find, make, deadline, kOrderPauseMax, may_repeat};
  Tried tried = co_await Retry(plan);

  Response& last = tried.last;
  if (last.outcome != Outcome::kFinal) co_return GiveUp(last.status, tried.may_have_effect);
  const bool was_there = known_id && Has(last, KafkaError::kTopicAlreadyExists);
  if (!tried.may_have_effect || last.status.ok() || was_there) co_return std::move(last);
  if (!ShowsEarlierSuccess(order, last)) co_return GiveUp(last.status, /*may_have_effect=*/true);
  last.status = {};
  co_return std::move(last);
}

std::optional<Uuid> Caller::FindTopicId(const Order& order) const {
  Replicas::Partition first;
  if (const auto* const creation = std::get_if<Cluster::NewTopic>(&order)) first.topic = creation->name;
  if (const auto* const deletion = std::get_if<DeleteTopic>(&order)) first.topic = deletion->topic;
  const std::shared_ptr<const Routes> routes = whereabouts_.routes();
  const Route* const route = embedded::Find(routes->partitions, first);
  return route == nullptr ? std::nullopt : std::optional(route->term.topic_id);
}

}  // namespace slipstream::node
