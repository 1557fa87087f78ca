// What the controller's events cost. A heartbeat and an ISR change must not depend on the number of partitions, and a
// broker's death must cost the same for each of its replicas. The times are the controller's, without its members'.
#include <benchmark/benchmark.h>

#include <filesystem>

#include "controller/lead/controller_service.h"
#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

constexpr int32_t kBrokers = 100, kPartitionsPerTopic = 100;

// The brokers are only their reports, because 100 members would each keep a copy of all partitions.
struct ReportingBrokers : ModelMembers {
  explicit ReportingBrokers(int64_t partitions) : ModelMembers(kBrokers) {
    for (auto& [id, member] : members) reports[BrokerId{id}] = DecodeReport(member.core.NextReport()).value();
    for (int64_t topic = 0; topic < partitions / kPartitionsPerTopic; ++topic) {
      SLIP_CHECK(
          cluster->CreateTopic({.name = absl::StrCat("topic", topic), .partitions = kPartitionsPerTopic}).error.ok());
      Store();
    }
  }

  void SendFrom(BrokerId broker) {
    Report& report = reports.at(broker);
    ++report.sequence;
    report.received = report.applied = cluster->image().version;
    Send(EncodeReport(report));
    report.wanted_isrs.clear();
  }

  std::map<BrokerId, Report> reports;
};

void Heartbeat(benchmark::State& state) {
  ReportingBrokers brokers(state.range(0));
  int32_t turn = 0;
  for (auto _ : state) {
    brokers.SendFrom(BrokerId{1 + turn++ % kBrokers});
    SLIP_CHECK(brokers.Store().size() == 1);
  }
}

// Each partition in turn loses a follower, or gets it back. Snapshots are part of the cost, so it runs for several.
void IsrChange(benchmark::State& state) {
  ReportingBrokers brokers(state.range(0));
  const Image& image = brokers.cluster->image();
  const size_t bytes_before = brokers.store.bytes_written;
  auto next = image.partitions.begin();
  for (auto _ : state) {
    const auto& [partition, entry] = *next;
    const Leadership& led = entry.leadership;
    std::vector<BrokerId> isr = entry.replicas;
    if (led.isr.size() == isr.size()) isr.pop_back();
    brokers.reports.at(led.leader).wanted_isrs[partition] = {
        {image.topics.at(partition.topic).id, led.leader_epoch, led.partition_epoch}, isr};

    for (const BrokerId replica : entry.replicas) brokers.SendFrom(replica);  // the followers confirm earlier changes
    brokers.Store();
    SLIP_CHECK(led.isr == isr);
    if (++next == image.partitions.end()) next = image.partitions.begin();
  }
  state.counters["stored_bytes"] = {static_cast<double>(brokers.store.bytes_written - bytes_before),
                                    benchmark::Counter::kAvgIterations};
}

// items_per_second counts the dead brokers' replicas.
void BrokerDeath(benchmark::State& state) {
  ReportingBrokers brokers(state.range(0));
  int64_t replicas = 0;
  for (auto _ : state) {
    state.PauseTiming();
    const BrokerId dying = brokers.reports.begin()->first;
    replicas += std::ssize(brokers.cluster->context().ReplicasOn(dying));
    for (int step = 0; step < 3; ++step, brokers.now += ModelMembers::kSession / 2) {
      for (const auto& [broker, report] : brokers.reports) brokers.SendFrom(broker);
      brokers.Store();
      brokers.reports.erase(dying);
    }
    SLIP_CHECK(brokers.cluster->context().IsAlive(dying));
    state.ResumeTiming();

    brokers.Store();
    SLIP_CHECK(!brokers.cluster->context().IsAlive(dying));
  }
  state.SetItemsProcessed(replicas);
}

// The controller of `lead`: one of three brokers stops, so every partition changes. Until the requests are queued.
void LeadElection(benchmark::State& state) {
  const std::filesystem::path dir =
      std::filesystem::temp_directory_path() / ("slipstream-bench-" + Uuid::Random().ToString());
  for (auto _ : state) {
    std::filesystem::create_directories(dir);
    asio::io_context io;  // never runs, so nothing is sent
    const auto service =
        ControllerService::Open(io, SystemFileIo(), {.log_dir = dir}, [](const std::string&) {}).value();
    BrokerRegistrationResponse registered;
    for (const int32_t id : {1, 2, 3}) {
      BrokerRegistrationRequest request;
      request.broker_id = BrokerId{id};
      request.listeners.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 0});
      service->Handle(request, registered);
    }
    CreateTopicsRequest create;
    create.topics.push_back(
        {.name = "orders", .num_partitions = static_cast<int32_t>(state.range(0)), .replication_factor = 3});
    CreateTopicsResponse created;
    service->Handle(create, created);

    const auto start = std::chrono::steady_clock::now();
    BrokerHeartbeatResponse stopped;
    service->Handle(
        BrokerHeartbeatRequest{
            .broker_id = BrokerId{3}, .broker_epoch = registered.broker_epoch, .want_shut_down = true},
        stopped);
    state.SetIterationTime(std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
    SLIP_CHECK(service->context().leadership.at({"orders", 0}).isr.size() == 2);
    std::filesystem::remove_all(dir);
  }
}

// The smallest size is for the run as a test.
BENCHMARK(Heartbeat)->ArgName("partitions")->Arg(100)->Arg(1'000)->Arg(100'000)->Iterations(10'000);
BENCHMARK(IsrChange)->ArgName("partitions")->Arg(100);
BENCHMARK(IsrChange)->ArgName("partitions")->Arg(1'000)->Arg(100'000)->Iterations(200'000);
BENCHMARK(BrokerDeath)
    ->ArgName("partitions")
    ->RangeMultiplier(10)
    ->Range(100, 100'000)
    ->Iterations(10)
    ->Unit(benchmark::kMillisecond);
BENCHMARK(LeadElection)->ArgName("partitions")->Arg(300)->Arg(3'000)->UseManualTime()->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace slipstream::embedded
