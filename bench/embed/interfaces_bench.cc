// What does the C interface cost? Appends with acks=all to three brokers of this process, through it and through the
// C++ interface. The two take turns in short rounds, so that both meet the same machine. Nothing is synced, because
// the disk would hide the difference.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include "log/base/check.h"
#include "slipstream/replicas.h"
#include "slipstream/slipstream.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using AppendDone = std::function<void(size_t slot)>;  // called on one thread

class CxxBrokers {
 public:
  explicit CxxBrokers(AppendDone done) : done_(std::move(done)) {
    for (const int32_t id : {1, 2, 3}) {
      const Replicas::Options options{.broker_id = id,
                                      .cluster_id = "bench",
                                      .log_dirs = {directory_.path() / std::to_string(id)},
                                      .listen = "127.0.0.1:0",
                                      .properties = {{"flush.messages", "none"}},
                                      .on_isr_changes = [](const auto&) {}};
      std::unique_ptr<Replicas>& broker = brokers_[id - 1];
      SLIP_CHECK(Replicas::Open(options, broker).ok());
      SLIP_CHECK(broker->SetBrokers({{1, brokers_[0]->address()}}).ok());
      SLIP_CHECK(broker->Become({{"bench", 0}, {1}, {1, 2, 3}, {1, 2, 3}, 1, 0, 0}).ok());
    }
  }
  void Append(const std::vector<std::byte>& batch, size_t slot) {
    brokers_[0]->Append({{"bench", 0}, batch}, [this, slot](const Replicas::Status& status, const Replicas::Appended&) {
      SLIP_CHECK(status.ok());
      done_(slot);
    });
  }

 private:
  const AppendDone done_;
  TempDir directory_;
  std::array<std::unique_ptr<Replicas>, 3> brokers_;
};

class CBrokers {
 public:
  CBrokers(const AppendDone& done, uint32_t flags) : flags_(flags) {
    const slipstream_ids all = {3, {1, 2, 3}};
    const slipstream_state state = {
        .size = sizeof state, .partition = {"bench", 0}, .topic_id = {1}, .leader = 1, .replicas = all, .isr = all};
    for (const int32_t id : {1, 2, 3}) {
      const std::string log_dir = directory_.path() / std::to_string(id);
      const slipstream_replicas_options options = {.size = sizeof options,
                                                   .broker_id = id,
                                                   .cluster_id = "bench",
                                                   .log_dirs = log_dir.c_str(),
                                                   .listen = "127.0.0.1:0",
                                                   .properties = "flush.messages=none"};
      slipstream_replicas*& broker = brokers_[id - 1];
      const char* leader = nullptr;
      SLIP_CHECK(slipstream_replicas_open(&options, &broker, nullptr) == SLIPSTREAM_OK);
      SLIP_CHECK(slipstream_replicas_address(brokers_[0], &leader, nullptr) == SLIPSTREAM_OK);
      SLIP_CHECK(slipstream_replicas_set_broker(broker, 1, leader, nullptr) == SLIPSTREAM_OK);
      SLIP_CHECK(slipstream_replicas_become(broker, &state, 1, nullptr, nullptr) == SLIPSTREAM_OK);
    }
    poller_ = std::thread([this, done] {
      std::array<slipstream_event*, 256> events{};
      size_t count = 0;
      while (slipstream_replicas_poll(brokers_[0], events.data(), events.size(), -1, &count, nullptr) == 0) {
        for (const slipstream_event* event : std::span(events).first(count)) {
          SLIP_CHECK(event->code == SLIPSTREAM_OK);
          if (event->kind == SLIPSTREAM_EVENT_APPENDED) done(event->tag);
        }
        slipstream_events_free(events.data(), count);
      }
    });
  }
  ~CBrokers() {
    SLIP_CHECK(slipstream_replicas_close(brokers_[0], nullptr) == SLIPSTREAM_OK);
    poller_.join();
    for (slipstream_replicas* broker : brokers_) slipstream_replicas_free(broker);
  }
  void Append(const std::vector<std::byte>& batch, size_t slot) {
    const slipstream_append_request request = {
        .size = sizeof request, .flags = flags_, .tag = slot, .partition = {"bench", 0}};
    SLIP_CHECK(slipstream_replicas_append(brokers_[0], &request, batch.data(), batch.size(), nullptr, nullptr) == 0);
  }

 private:
  const uint32_t flags_;
  TempDir directory_;
  std::array<slipstream_replicas*, 3> brokers_{};
  std::thread poller_;
};

// Keeps `waiting` appends under way, each with a batch of its own.
class AppendLoad {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  AppendLoad(size_t waiting, size_t value_bytes)
      : batches_(waiting, Replicas::MakeBatch({{.value = std::string(value_bytes, 'v')}})),
        begun_(waiting),
        free_(static_cast<ptrdiff_t>(waiting)) {}

  AppendDone done() {
    return [this](size_t slot) {
      delays_.push_back(SecondsSince(begun_[slot]));
      free_.release();
    };
  }
  template <class Brokers>
  void RunRound(Brokers& brokers, size_t appends) {
    const TimePoint began = std::chrono::steady_clock::now();
    for (size_t i = 0; i < appends; ++i) {
      const size_t slot = i % batches_.size();
      free_.acquire();
      begun_[slot] = std::chrono::steady_clock::now();
      brokers.Append(batches_[slot], slot);
    }
    for (size_t i = 0; i < batches_.size(); ++i) free_.acquire();
    free_.release(std::ssize(batches_));
    rates_.push_back(static_cast<double>(appends) / SecondsSince(began));
  }
  double rate() { return Median(rates_); }
  double delay() { return Median(delays_); }

 private:
  static double SecondsSince(TimePoint began) {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  }
  static double Median(std::vector<double>& values) {
    std::ranges::sort(values);
    return values[values.size() / 2];
  }

  std::vector<std::vector<std::byte>> batches_;
  std::vector<TimePoint> begun_;
  std::counting_semaphore<> free_;
  std::vector<double> delays_, rates_;  // of each append, and of each round
};

// Args: appends that wait at the same time, bytes of each, and whether the C interface copies the batch.
// `*_per_s`: the median of the rounds. `rate_ratio` and `delay_ratio`: C by C++.
void BM_AcksAllByInterface(benchmark::State& state) {
  const auto waiting = static_cast<size_t>(state.range(0)), bytes = static_cast<size_t>(state.range(1));
  AppendLoad of_cxx(waiting, bytes), of_c(waiting, bytes);
  CxxBrokers cxx(of_cxx.done());
  CBrokers c(of_c.done(), state.range(2) == 1 ? 0 : SLIPSTREAM_BORROW);
  const size_t appends = waiting == 1 ? 200 : bytes < 1000 ? 5000 : 1000;
  for (auto _ : state) {
    of_cxx.RunRound(cxx, appends);
    of_c.RunRound(c, appends);
  }
  state.counters["cxx_per_s"] = of_cxx.rate();
  state.counters["c_per_s"] = of_c.rate();
  state.counters["rate_ratio"] = of_c.rate() / of_cxx.rate();
  state.counters["cxx_median_us"] = of_cxx.delay() * 1e6;
  state.counters["c_median_us"] = of_c.delay() * 1e6;
  state.counters["delay_ratio"] = of_c.delay() / of_cxx.delay();
}
BENCHMARK(BM_AcksAllByInterface)
    ->ArgNames({"waiting", "bytes", "copy"})
    ->Args({1, 100, 1})
    ->Args({500, 100, 1})
    ->Args({64, 16'384, 0})
    ->Args({64, 16'384, 1})
    ->UseRealTime()
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace slipstream
