#include "tests/sim/link/simulation.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <functional>
#include <utility>

#include "log/base/clock.h"
#include "tests/sim/kafka/virtual_time.h"
#include "tests/sim/link/faults.h"

namespace slipstream::link_sim {
namespace {

constexpr Ms kLookAgain{100};
constexpr Ms kSettleMax{90'000};    // once there are no faults
constexpr Ms kFailoverMax{30'000};  // of a promote that must succeed while a broker is down
constexpr Ms kLateRequests{6'000};  // all have arrived by then, and dead brokers are fenced
constexpr Ms kSourceSession{2'000};
constexpr size_t kForeignTopicsMax = 3, kTopicsOfRushMax = 20;
constexpr Ms kRushEvery{100};
constexpr char kFirstTopic[] = "t0";
constexpr uint64_t kHandlersAtOnceMax = 200'000;  // while time stands still

// Acts as a user who runs `slipstream mirror promote` until it ends with 0.
class Simulation {
 public:
  Simulation(uint64_t seed, const LinkOptions& options, bool echo)
      : options_(options),
        time_(seed),
        random_(seed),
        trace_(SystemClock(), echo),
        transit_(io_, random_, options.network),
        network_(io_, transit_),
        world_{io_, random_, trace_, network_},
        source_(world_, "source", kSourceSession, Ms(0)),
        target_(world_, "target", options.target.session_timeout, options.target.follower_pause_max) {
    target_.controller().awaits_all_replicas = options.target.awaits_all_replicas;
    source_.AddBroker(std::nullopt);
    while (std::ssize(target_.brokers()) < options.target.brokers)
      target_.AddBroker(RackOf(options, target_.brokers().size()));
    workload_.emplace(world_, options_, source_, target_);
    checks_.emplace(trace_, options_, source_, target_, *workload_,
                    [this](const std::string& topic) { return HasBegun(topic); });
    faults_.emplace(world_, options_, source_, target_, *checks_);
  }

  Outcome Run() {
    asio::co_spawn(io_, RunAll(), RethrowException{});
    Ms now{0};
    for (uint64_t handlers = 0; !is_over_; ++handlers) {
      io_.run_one();
      if (std::exchange(now, time_.passed()) != time_.passed()) handlers = 0;
      SLIP_CHECK(handlers < kHandlersAtOnceMax && now < std::chrono::hours(1));  // else something does not end
    }
    io_.poll();  // what has just ended
    outcome_.records = workload_->records();
    outcome_.links = faults_->links();
    return outcome_;
  }

 private:
  bool is_broken() const { return trace_.violation().has_value(); }
  bool has_link_ended() { return faults_->link().is_complete(); }

  bool HasBegun(const std::string& topic) {
    return has_link_ended() || faults_->link().linked().HasCutOverBegun(topic);
  }
  // No topic is called "", so that name asks about the cut-over of all topics.
  bool HasBegun(const Promise& promise) { return HasBegun(promise.topic.value_or("")); }

  asio::awaitable<void> RunAll() {
    auto& on_partition = target_.controller().on_partition;
    on_partition = [this, check = on_partition](const TopicPartition& name) {
      check(name);
      if (name.partition == 0 && workload_->foreign_topics().contains(name.topic))
        asio::post(io_, [this, name] { workload_->GrowIfShort(name.topic); });
    };
    faults_->Start();
    faults_->Repeat(options_.source.produce_every, [this] {
      if (are_clients_on_) workload_->Produce();
    });
    faults_->Repeat(options_.source.change_every, [this] {
      if (are_clients_on_) workload_->ChangeTopics();
    });
    faults_->Repeat(options_.target.foreign_topic_every, [this] {
      if (!HasBegun("")) workload_->CreateForeignTopic(kForeignTopicsMax);
    });
    co_await Sleep(io_, options_.copies_for);
    // Nobody promotes a link that has never worked.
    if (options_.settles_first || faults_->link().linked().topics().empty()) co_await Settle();
    if (options_.promotes_one_topic && !is_broken()) {
      Promise one;
      one.topic = kFirstTopic;
      co_await PromoteUntilDone(one);
    }
    if (!has_link_ended() && !is_broken()) {
      Promise all;
      all.without_source = options_.without_source;
      co_await PromoteUntilDone(all);
    }
    if (!is_broken()) co_await CheckTheEnd();
    outcome_.violation = trace_.violation();
    outcome_.last_events.assign(trace_.last_events().begin(), trace_.last_events().end());
    outcome_.hash = trace_.hash();
    outcome_.events = trace_.events();
    outcome_.seconds = static_cast<uint64_t>(time_.passed() / std::chrono::seconds(1));
    co_await faults_->End();
    co_await source_.End();
    co_await target_.End();
    co_await network_.AwaitEnd();
    is_over_ = true;
  }

  // Ends the faults, and waits until the checks find nothing.
  asio::awaitable<void> Settle() {
    faults_->SetOn(false);
    faults_->ReturnBroker();
    const Ms end = time_.passed() + kSettleMax;
    std::optional<sim::Violation> unsettled = checks_->FindUnsettled();
    while (unsettled && time_.passed() < end && !is_broken()) {
      co_await Sleep(io_, kLookAgain);
      unsettled = checks_->FindUnsettled();
    }
    if (unsettled) trace_.Report(unsettled->rule, unsettled->what);
  }

  asio::awaitable<void> AwaitLink() {
    const Ms end = time_.passed() + kSettleMax;
    while (!faults_->link().takes_commands() && !has_link_ended() && time_.passed() < end && !is_broken())
      co_await Sleep(io_, kLookAgain);
  }

  // Runs the command once, and checks what it has done.
  asio::awaitable<absl::Status> Promote(Promise& promise, bool dry_run) {
    LinkProcess& link = faults_->link();
    CutOverOrder order;
    if (promise.topic) order.topics = *TopicPatterns::Parse({*promise.topic});
    order.without_source = promise.without_source;
    trace_.Tell("-- promote", promise.topic ? " --topic" : "", promise.without_source ? " --without-source" : "",
                dry_run ? " --dry-run" : "");
    const bool had_begun = HasBegun(promise), had_ended = has_link_ended();
    if (!had_begun) TakeStock(promise);
    const CutOver::Tell tell = [this](const std::string& line) {
      trace_.Tell("promote: ", line);
      checks_->OnNotice(line);
      lines_.push_back(line);
      faults_->OnLineOfPromote();
      if (absl::StrContains(line, "clients may write") && HasBegun("")) StartRush();
    };
    absl::Status result = absl::NotFoundError("no link runs");
    if (link.takes_commands()) {
      if (!dry_run) checks_->OnPromoteStarts(promise);
      result = co_await link.Promote(order, dry_run, tell);
      checks_->OnPromoteEnds();
    } else if (const std::optional<std::string> completed = link.linked().DescribeCompleted(order.topics)) {
      tell(*completed);
      result = absl::OkStatus();
    }
    trace_.Tell("-- promote ends: ", result.ToString());
    checks_->OnNotice(std::string(result.message()));
    checks_->CheckUnchanged();
    if (dry_run && !had_begun && HasBegun(promise)) trace_.Report("UNCHANGED", "a dry run has begun the cut-over");
    if (dry_run) co_return result;
    if (!result.ok()) ++(HasBegun(promise) ? outcome_.interrupted : outcome_.refused);
    if (result.ok()) checks_->CheckDelivered(promise, lines_);
    if (result.ok() && !had_ended && has_link_ended()) checks_->CheckGone(lines_);
    co_return result;
  }

  // Applications start at the target, and create their topics while the link leaves.
  void StartRush() {
    if (options_.target.foreign_topic_every == Ms(0) || std::exchange(has_rush_started_, true)) return;
    faults_->Repeat(kRushEvery, [this] {
      if (!has_link_ended()) workload_->CreateForeignTopic(kTopicsOfRushMax);
    });
  }

  void TakeStock(Promise& promise) {
    checks_->TakeStock(promise);
    promise.heard_of.clear();
    lines_.clear();
    for (const auto& [name, topic] : faults_->link().link().source_metadata().topics)
      for (const auto& [number, leader] : topic.partitions) promise.heard_of.insert({name, number});
  }

  void StopClients(const Promise& promise) {
    if (promise.topic)
      workload_->StopWriting(*promise.topic);
    else
      are_clients_on_ = false;
  }

  asio::awaitable<bool> TryUnderFaults(Promise& promise) {
    for (int32_t tries = 0; tries < options_.disturbed_tries && !is_broken(); ++tries) {
      if (tries > 0 || !options_.is_careless) StopClients(promise);
      co_await AwaitLink();
      if (random_.Chance({1, 5})) (void)co_await Promote(promise, /*dry_run=*/true);
      faults_->SetTrap([this, &promise] { return HasBegun(promise); });
      const absl::Status result = co_await Promote(promise, /*dry_run=*/false);
      faults_->RemoveTrap();
      if (result.ok()) co_return true;
      co_await Sleep(io_, random_.WaitUpTo(Ms(2'000)));
    }
    co_return false;
  }

  // The only fault is the lost broker. A promote may refuse then, unless it has begun or is a failover.
  asio::awaitable<bool> TryWithoutBroker(Promise& promise) {
    if (!faults_->lost_broker() || checks_->WaitsForBroker()) co_return false;
    const Ms start = time_.passed();
    const absl::Status result = co_await Promote(promise, /*dry_run=*/false);
    const std::string down = absl::StrCat(" while broker ", faults_->lost_broker()->value, " is down");
    if (!result.ok() && (HasBegun(promise) || promise.without_source))
      trace_.Report("ENDS", absl::StrCat("promote fails", down, ": ", result.message()));
    if (result.ok() && time_.passed() - start > kFailoverMax)
      trace_.Report("ENDS", absl::StrCat("promote takes ", (time_.passed() - start).count(), " ms", down));
    co_return result.ok();
  }

  asio::awaitable<void> PromoteUntilDone(Promise& promise) {
    faults_->SetOn(true);
    if (options_.loses_broker_first) faults_->LoseBroker();
    co_await Sleep(io_, random_.WaitUpTo(Ms(3'000)));
    if (promise.without_source && random_.Chance({5, 6})) faults_->LoseSource();
    bool is_done = co_await TryUnderFaults(promise);
    if (!is_done && !is_broken()) {
      faults_->SetOn(false);
      co_await Sleep(io_, kLateRequests);
      StopClients(promise);
      co_await AwaitLink();
      is_done = co_await TryWithoutBroker(promise);
    }
    if (is_done && faults_->lost_broker()) ++outcome_.without_broker;
    if (!is_done && !is_broken()) {
      const bool returns_broker = faults_->lost_broker().has_value();
      faults_->ReturnBroker();
      if (returns_broker) co_await Sleep(io_, kLateRequests);
      if (!HasBegun(promise) && !promise.without_source) co_await Settle();
      const absl::Status result = co_await Promote(promise, /*dry_run=*/false);
      if (!result.ok()) trace_.Report("LIVE", absl::StrCat("promote fails without a fault: ", result.message()));
    }
    if (is_broken()) co_return;
    ++outcome_.promoted;
    faults_->SetOn(false);
    if (checks_->WaitsForBroker()) faults_->ReturnBroker();
    if (has_link_ended() && random_.Chance({1, 2})) co_await RestartEndedLink();
    co_await CheckSaysSo(promise);
  }

  // Restarts it as a service manager would.
  asio::awaitable<void> RestartEndedLink() {
    faults_->link().Stop();
    while (faults_->link().is_alive()) co_await Sleep(io_, kLookAgain);
    if (faults_->link().has_left_for_good()) faults_->StartLink();
    co_await Sleep(io_, random_.WaitUpTo(kLateRequests));
  }

  // The user may have missed the end of a promote, and runs it again.
  asio::awaitable<void> CheckSaysSo(Promise& promise) {
    lines_.clear();
    promise.heard_of.clear();  // the promote that handed over has named those that the target lacks
    absl::Status result = co_await Promote(promise, /*dry_run=*/false);
    if (!result.ok() && !faults_->link().takes_commands()) result = co_await Promote(promise, /*dry_run=*/false);
    const bool says_so = std::ranges::any_of(lines_, [](const std::string& line) {
      return absl::StrContains(line, "is complete") || absl::StrContains(line, "promoted already");
    });
    if (!result.ok() || !says_so)
      trace_.Report("AGAIN", absl::StrCat("promote does not say that it is complete: ", result.ToString()));
  }

  asio::awaitable<void> CheckTheEnd() {
    const Ms end = time_.passed() + kSettleMax;
    faults_->LetLinkEnd();
    if (faults_->link().is_alive() && !faults_->link().has_promoted()) {  // it was started after that
      co_await Sleep(io_, 2 * kLateRequests);
      faults_->link().Stop();
    }
    while (faults_->link().is_alive() && time_.passed() < end) co_await Sleep(io_, kLookAgain);
    if (faults_->link().is_alive()) trace_.Report("LIVE", "the link does not end after its promote");
    co_await Settle();
  }

  const LinkOptions options_;
  VirtualTime time_;
  Random random_;
  asio::io_context io_{1};
  sim::Trace trace_;
  LinkTransit transit_;
  SimNetwork network_;
  World world_;
  ModelCluster source_, target_;
  std::optional<Workload> workload_;
  std::optional<LinkChecks> checks_;
  std::optional<Faults> faults_;
  std::vector<std::string> lines_;  // of promote, from the try on that passed the point of no return
  Outcome outcome_;
  bool are_clients_on_ = true, has_rush_started_ = false, is_over_ = false;
};

}  // namespace

Outcome SimulateLink(uint64_t seed, const LinkOptions& options, bool echo) {
  return Simulation(seed, options, echo).Run();
}

void Outcome::Add(const Outcome& other) {
  records += other.records;
  links += other.links;
  seconds += other.seconds;
  promoted += other.promoted;
  refused += other.refused;
  interrupted += other.interrupted;
  without_broker += other.without_broker;
  events += other.events;
  hash = hash * 31 + other.hash;
}

std::string Outcome::ToString() const {
  return absl::StrCat(seconds, " s, ", records, " records, ", links, " links, ", promoted, " promoted (",
                      without_broker, " with a broker down), ", refused, " refused, ", interrupted, " interrupted, ",
                      events, " events, hash ", absl::Hex(hash));
}

}  // namespace slipstream::link_sim
