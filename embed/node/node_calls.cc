// NodeEngine: the calls of its user.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "embed/node/node_engine.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kViewDelayMax{1'000};
constexpr int kProblemsInError = 2;

// A leader waits only for kAttemptTime, so a longer wait takes several requests.
asio::awaitable<Response> ReadUntil(Caller& caller, Node::ReadRequest request, Time wait_end) {
  const std::function<Request(const Term&)> make = [&](const Term& term) {
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(wait_end - Now());
    return ReadLog{term, request.offset, static_cast<int64_t>(std::min(request.bytes_max, kRequestBytesMax)),
                   std::max<int64_t>(wait.count(), 0)};
  };
  for (;;) {
    Response response = co_await caller.Query(request.partition, make, DeadlineAfter(request.timeout, wait_end));
    if (!response.status.ok() || !response.fetched.records.batches.empty() || Now() >= wait_end) co_return response;
  }
}

}  // namespace

void NodeEngine::Start(CallTimes CallFigures::*times, size_t bytes, Work work, Done done) {
  bytes += WaitingBytes::kPerCall;
  if (Status taken = figures_.waiting.Take(bytes); !taken.ok()) {
    (figures_.*times).Add({}, taken);
    return Report(Final(std::move(taken)), std::move(done));
  }
  asio::co_spawn(thread_.io(), Run(figures_.*times, Now(), bytes, std::move(work), std::move(done)),
                 RethrowException{});
}

asio::awaitable<void> NodeEngine::Run(CallTimes& times, Time began_at, size_t bytes, Work work, Done done) {
  Response response = co_await work(*caller_);
  times.Add(Now() - began_at, response.status);
  figures_.waiting.Release(bytes);
  done(response);
}

void NodeEngine::Report(Response response, Done done) {
  auto report = [response = std::move(response), done = std::move(done)]() mutable { done(response); };
  if (!thread_.TryPost(report)) report();
}

Status NodeEngine::Wait(const std::function<void(std::function<void(const Status&)> end)>& start) {
  if (thread_.IsCurrent() || member_->IsInCallback())
    return Failure(Code::kRefused, "a callback may call only the functions that have a `done`");
  const auto ended = std::make_shared<std::promise<Status>>();
  std::future<Status> status = ended->get_future();
  start([ended](const Status& result) { ended->set_value(result); });
  return status.get();
}

void NodeEngine::Append(const Node::Record& record, RecordPack::Done done) {
  Status taken = appender_->Append(record, done);
  if (taken.ok()) return;
  figures_.append.Add({}, taken);
  if (done) Report(Final(std::move(taken)), [done = std::move(done)](Response& refused) { done(refused.status, -1); });
}

void NodeEngine::Read(const Node::ReadRequest& request, Done done) {
  const Time wait_end = DeadlineAfter(request.wait);
  Start(
      &CallFigures::read, 0, [=](Caller& caller) { return ReadUntil(caller, request, wait_end); }, std::move(done));
}

void NodeEngine::Get(const Replicas::Partition& table, std::string_view key, Time deadline,
                     std::function<void(const Status&, Node::Value&)> done) {
  auto work = [table, key = std::string(key), deadline](Caller& caller) {
    return caller.Query(
        table,
        [&key](const Term& term) {
          return Lookup{term, key};
        },
        deadline);
  };
  Start(&CallFigures::get, 2 * key.size(), std::move(work), [done = std::move(done)](Response& response) {
    Node::Value value = response.values.empty() ? std::nullopt : std::move(response.values.begin()->second);
    if (done) done(response.status, value);
  });
}

void NodeEngine::Scan(const Replicas::Partition& table, const Node::KeyRange& range, Time deadline, Done done) {
  auto work = [table, range, deadline](Caller& caller) {
    return caller.Query(
        table,
        [&range](const Term& term) {
          return Lookup{term, std::nullopt, range};
        },
        deadline);
  };
  Start(&CallFigures::scan, 2 * (range.prefix.size() + range.start.size()), std::move(work), std::move(done));
}

Response NodeEngine::Administer(Order order, Time deadline) {
  if (auto* const topic = std::get_if<Cluster::NewTopic>(&order); topic != nullptr && is_alone_)
    if (topic->replication_factor == -1) topic->replication_factor = 1;

  Response result;
  result.status = Wait([&](auto end) {
    Start(
        &CallFigures::administer, Encode(order).size(),
        [&](Caller& caller) { return caller.Administer(order, deadline); },
        [&result, end](Response& response) {
          result = response;
          end(response.status);
        });
  });

  if (result.status.code == Code::kUnavailable) {
    absl::StrAppend(&result.status.message, ". This node is of the cluster '", cluster_id_, "'");
    for (const std::string& problem : health().problems | std::views::take(kProblemsInError))
      absl::StrAppend(&result.status.message, "; ", problem);
  }
  // The caller's next step should see the change.
  if (result.status.ok()) {
    member_->ReportNow();
    WaitUntil(Now() + kViewDelayMax, [&] { return whereabouts_.routes()->version >= result.number; });
  }
  return result;
}

Status NodeEngine::Create(const std::string& name, bool is_table, Time deadline) {
  const auto find = [&]() -> std::optional<Route> {
    const std::shared_ptr<const Routes> routes = whereabouts_.routes();
    const Route* const route = embedded::Find(routes->partitions, {name, 0});
    return route == nullptr ? std::nullopt : std::optional(*route);
  };
  if (!find()) {
    const Cluster::NewTopic topic{.name = name, .settings = {{"cleanup.policy", is_table ? "compact" : "delete"}}};
    Status created = Administer(topic, deadline).status;
    if (!created.ok() && KafkaError{created.kafka_error} != KafkaError::kTopicAlreadyExists) return created;
  }

  std::optional<Route> route;
  const auto is_decided = [&] { return (route = find()) && (route->is_table != is_table || route->leader); };
  if (!WaitUntil(deadline, is_decided))
    return Failure(is_running_ ? Code::kUnavailable : Code::kClosed,
                   absl::StrCat(name, " has no leader that this node knows of; its health says why"));
  if (route->is_table == is_table) return {};
  return Failure(
      Code::kRefused,
      absl::StrCat(name, is_table ? " is a log. If it was a table until Adopt, set its cleanup.policy to compact"
                                  : " is a table"));
}

}  // namespace slipstream::node
