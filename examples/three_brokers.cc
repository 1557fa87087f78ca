// Three brokers replicate a partition. The leader goes away, another broker leads, and the old leader returns. At the
// end each log must hold exactly the records that were acknowledged.
//
//   three_brokers DIRECTORY
#include <slipstream/controller.h>
#include <slipstream/replicas.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <mutex>

namespace controller = slipstream::controller;
using slipstream::Replicas;
using Bytes = std::vector<std::byte>;

const Replicas::Partition kOrders{"orders", 0};
constexpr Replicas::TopicId kOrdersId{1};
const std::vector<int32_t> kBrokerIds{1, 2, 3};
constexpr int kRecordsPerStep = 500;
constexpr std::chrono::seconds kTimeout{30};

[[noreturn]] void Fail(const std::string& why) {
  std::fprintf(stderr, "three_brokers: %s\n", why.c_str());
  std::_Exit(EXIT_FAILURE);
}

void Check(const Replicas::Status& status) {
  if (!status.ok()) Fail(status.message);
}

// The brokers, all in this process, and their controller. A real one stores its state, and sends it over the network.
class Cluster {
 public:
  explicit Cluster(std::filesystem::path directory) : directory_(std::move(directory)) {
    const std::lock_guard guard(mutex_);
    for (const int32_t id : kBrokerIds) Open(id);
    Announce(controller::Create(kOrders, kOrdersId, kBrokerIds, alive_));
    Announce(controller::SetMinIsr(state_, 2));
  }

  // Stops a broker without handing over what it leads, and then elects another leader.
  void Stop(int32_t id) {
    std::unique_lock lock(mutex_);
    alive_.erase(id);
    lock.unlock();  // Close waits for on_isr_changes, which takes the lock
    Check(broker(id).Close());

    lock.lock();
    Announce(controller::BrokerDied(state_, id, alive_));
  }

  // Starts a stopped broker, and waits until it has caught up and is in sync again.
  void Restart(int32_t id) {
    std::unique_lock lock(mutex_);
    Open(id);
    Announce(controller::BrokerStarted(state_, id, alive_));

    const auto all_in_sync = [this] { return state_.isr.size() == state_.replicas.size(); };
    if (!announced_.wait_for(lock, kTimeout, all_in_sync)) Fail("broker " + std::to_string(id) + " did not catch up");
  }

  Replicas& broker(int32_t id) { return *brokers_.at(id); }

  Replicas::State state() {
    const std::lock_guard guard(mutex_);
    return state_;
  }

 private:
  // REQUIRES: mutex_ is held.
  void Open(int32_t id) {
    Replicas::Options options;
    options.broker_id = id;
    options.cluster_id = "example";
    options.log_dirs = {directory_ / std::to_string(id)};
    options.listen = "127.0.0.1:0";
    options.on_isr_changes = [this](const std::vector<Replicas::IsrChange>& changes) {
      const std::lock_guard guard(mutex_);
      for (const Replicas::IsrChange& change : changes) Announce(controller::AcceptIsr(state_, change, alive_));
    };
    Check(Replicas::Open(options, brokers_[id]));
    // Settings are not stored, so each topic gets them after each Open.
    Check(broker(id).ConfigureTopic(kOrders.topic, kOrdersId, {{"min.insync.replicas", "2"}}));

    alive_.insert(id);
    addresses_[id] = broker(id).address();
    for (const int32_t other : alive_) Check(broker(other).SetBrokers(addresses_));
  }

  // Takes the next state, if there is one, and sends the current state to the brokers. REQUIRES: mutex_ is held.
  void Announce(const std::optional<Replicas::State>& next) {
    if (next) state_ = *next;
    if (alive_.contains(state_.leader)) Check(broker(state_.leader).Become(state_));  // before its followers fetch
    for (const int32_t id : alive_) Check(broker(id).Become(state_));
    announced_.notify_all();
  }

  const std::filesystem::path directory_;
  std::mutex mutex_;
  std::condition_variable announced_;
  Replicas::State state_;
  controller::Brokers alive_;
  std::map<int32_t, std::string> addresses_;
  std::map<int32_t, std::unique_ptr<Replicas>> brokers_;
};

// The batches that were acknowledged, in their order.
struct Acknowledged {
  int records = 0;
  Bytes batches;
};

// Appends records on the leader. Each append returns once all in-sync replicas have its record.
void Produce(Cluster& cluster, Acknowledged& acknowledged) {
  const Replicas::State state = cluster.state();
  for (int number = 0; number < kRecordsPerStep; ++number) {
    Bytes batch = Replicas::MakeBatch({{.key = "order", .value = std::to_string(acknowledged.records)}});
    int64_t offset = 0;
    Check(cluster.broker(state.leader).Append(kOrders, batch, Replicas::Acks::kAll, kTimeout, offset));

    ++acknowledged.records;
    acknowledged.batches.insert(acknowledged.batches.end(), batch.begin(), batch.end());
  }
  std::printf("   broker %d leads in leader epoch %d; %zu in-sync replicas acknowledged %d records\n", state.leader,
              state.leader_epoch, state.isr.size(), kRecordsPerStep);
}

// Returns a broker's whole log. A follower serves the last records once it has learned the leader's high watermark.
Bytes ReadLog(const Replicas& broker) {
  const int64_t log_end = broker.replicas().front().log_end;
  Bytes log;
  for (int64_t offset = 0; offset < log_end;) {
    const auto read = std::make_shared<std::promise<Replicas::Records>>();
    broker.Read(kOrders, offset, /*bytes_min=*/1, /*bytes_max=*/1 << 20, kTimeout,
                [read](const Replicas::Status& status, Replicas::Records& records) {
                  Check(status);
                  read->set_value(std::move(records));
                });

    const Replicas::Records records = read->get_future().get();
    if (records.batches.empty()) Fail("the high watermark stays at offset " + std::to_string(offset));
    log.insert(log.end(), records.batches.begin(), records.batches.end());
    offset = records.next_offset;
  }
  return log;
}

int main(int argc, char** argv) {
  if (argc != 2) Fail("usage: three_brokers DIRECTORY");
  // This controller forgets its epochs when it ends, and the logs would refuse them a second time.
  if (std::filesystem::exists(std::filesystem::path(argv[1]) / "1")) Fail("the directory has an earlier run");
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  Acknowledged acknowledged;

  std::puts("== 1. three brokers replicate a partition, with acks=all");
  Cluster cluster(argv[1]);
  Produce(cluster, acknowledged);

  std::puts("== 2. the leader goes away, and another broker leads");
  const int32_t old_leader = cluster.state().leader;
  cluster.Stop(old_leader);
  Produce(cluster, acknowledged);

  std::puts("== 3. the old leader returns as a follower, and catches up");
  cluster.Restart(old_leader);
  Produce(cluster, acknowledged);

  std::puts("== 4. the three logs and the acknowledged records, byte for byte");
  for (const int32_t id : kBrokerIds) {
    const Bytes log = ReadLog(cluster.broker(id));
    if (log != acknowledged.batches) Fail("the log of broker " + std::to_string(id) + " differs");
    std::printf("   broker %d has %zu bytes: identical\n", id, log.size());
  }
  std::printf("%d records were acknowledged, none is lost\n", acknowledged.records);

  for (const int32_t id : kBrokerIds) cluster.Stop(id);
}
