// Three brokers replicate a partition. The leader goes away, another broker leads, and the old leader returns. At the
// end each log must hold exactly the records that were acknowledged. Cluster makes all decisions.
//
//   three_brokers DIRECTORY
#include <slipstream/cluster.h>
#include <slipstream/member.h>
#include <slipstream/records.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <thread>

using namespace std::chrono_literals;
using slipstream::Replicas;
using slipstream::controller::Cluster;
using slipstream::controller::Member;
using Bytes = std::vector<std::byte>;
using Clock = std::chrono::steady_clock;

const Replicas::Partition kOrders{"orders", 0};
const std::vector<int32_t> kBrokerIds{1, 2, 3};
constexpr int kRecordsPerStep = 500;
constexpr auto kTimeout = 60s;

[[noreturn]] void Fail(const std::string& why) {
  std::fprintf(stderr, "three_brokers: %s\n", why.c_str());
  std::_Exit(EXIT_FAILURE);
}

void Check(const Replicas::Status& status) {
  if (!status.ok()) Fail(status.message);
}

void WaitFor(const std::string& what, const std::function<bool()>& is_reached) {
  for (const auto end = Clock::now() + kTimeout; !is_reached(); std::this_thread::sleep_for(5ms))
    if (Clock::now() > end) Fail("timed out waiting for " + what);
}

// The brokers and their controller, all in this process. Function calls are the transport, and a map is the store. A
// real program has connections, and a file or a database.
class Brokers {
 public:
  explicit Brokers(std::filesystem::path directory) : directory_(std::move(directory)) {
    Check(Cluster::Load({.cluster_id = "example", .session_timeout = 2s}, /*pieces=*/{}, cluster_));
    controller_ = std::jthread([this](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(5ms)) StoreAndSend();
    });
  }

  void Start(int32_t id) {
    Member::Options options;
    options.replicas.broker_id = id;
    options.replicas.cluster_id = "example";
    options.replicas.log_dirs = {directory_ / std::to_string(id)};
    options.replicas.listen = "127.0.0.1:0";
    options.send = [this](const Bytes& report) { Check(cluster_->OnReport(/*peer=*/0, report)); };

    const std::lock_guard guard(mutex_);
    Check(Member::Open(options, members_[id]));
  }

  Cluster& cluster() { return *cluster_; }
  Member& member(int32_t id) { return *members_.at(id); }

 private:
  void StoreAndSend() {
    std::vector<Cluster::Piece> pieces;
    Check(cluster_->TakeChange(Clock::now(), pieces));
    for (const Cluster::Piece& piece : pieces) {
      store_[piece.number] = piece.bytes;
      store_.erase(store_.begin(), store_.lower_bound(piece.keep_from));
    }

    std::vector<Cluster::Reply> replies;
    Check(cluster_->OnStored(Clock::now(), replies));
    const std::lock_guard guard(mutex_);
    for (const Cluster::Reply& reply : replies) (void)member(reply.broker).Apply(reply.bytes);  // it may be closed
  }

  const std::filesystem::path directory_;
  std::map<int64_t, Bytes> store_;
  std::unique_ptr<Cluster> cluster_;
  std::mutex mutex_;  // keeps the controller's thread out while members_ changes
  std::map<int32_t, std::unique_ptr<Member>> members_;
  std::jthread controller_;
};

// Waits until that many replicas are in sync, and the brokers know it. Returns the partition's state.
Replicas::State WaitForIsr(const Cluster& cluster, size_t size) {
  Cluster::Partition orders;
  WaitFor(std::to_string(size) + " in-sync replicas", [&] {
    return cluster.DescribePartition(kOrders, orders).ok() && orders.state.isr.size() == size &&
           cluster.IsApplied(cluster.version());
  });
  return orders.state;
}

using Values = std::vector<std::string>;  // of records, in their order

// Appends records on the leader. Each append returns once its record is on the disks of all in-sync replicas.
void Produce(Brokers& brokers, const Replicas::State& state, Values& acknowledged) {
  Replicas& leader = brokers.member(state.leader).replicas();
  for (int number = 0; number < kRecordsPerStep; ++number) {
    const std::string value = std::to_string(acknowledged.size());
    int64_t offset = 0;
    Check(leader.AppendRecord({.partition = kOrders, .key = "order", .value = value}, offset));
    acknowledged.push_back(value);
  }
  std::printf("   broker %d leads in leader epoch %d; %zu in-sync replicas acknowledged %d records\n", state.leader,
              state.leader_epoch, state.isr.size(), kRecordsPerStep);
}

// Returns a broker's whole log. A follower serves the last records once it has learned the leader's high watermark.
Values ReadLog(const Replicas& broker) {
  const int64_t log_end = broker.replicas().front().log_end;
  Values log;
  int64_t offset = 0;
  WaitFor("the high watermark", [&] {
    Replicas::Fetched fetched;
    Check(broker.Read(kOrders, offset, /*bytes_max=*/1 << 20, fetched));

    slipstream::RecordReader reader(fetched);
    for (slipstream::RecordReader::Record record; reader.Next(record);) log.emplace_back(record.value.value_or(""));
    if (!reader.error().empty()) Fail(reader.error());
    offset = fetched.records.next_offset;
    return offset == log_end;
  });
  return log;
}

int main(int argc, char** argv) {
  if (argc != 2) Fail("usage: three_brokers DIRECTORY");
  // The store ends with this process, and brokers refuse a controller that has lost its store.
  if (std::filesystem::exists(std::filesystem::path(argv[1]) / "1")) Fail("the directory has an earlier run");
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  Values acknowledged;

  std::puts("== 1. three brokers replicate a partition, with acks=all");
  Brokers brokers(argv[1]);
  Cluster& cluster = brokers.cluster();
  for (const int32_t id : kBrokerIds) brokers.Start(id);
  WaitFor("the brokers", [&] { return cluster.brokers().size() == kBrokerIds.size(); });
  Check(cluster.CreateTopic({.name = kOrders.topic}));
  const Replicas::State first = WaitForIsr(cluster, 3);
  Produce(brokers, first, acknowledged);

  std::puts("== 2. the leader goes away, and another broker leads");
  Check(brokers.member(first.leader).Close());  // without Leave: the controller has to notice the silence
  Produce(brokers, WaitForIsr(cluster, 2), acknowledged);

  std::puts("== 3. the old leader returns as a follower, and catches up");
  brokers.Start(first.leader);
  Produce(brokers, WaitForIsr(cluster, 3), acknowledged);

  std::puts("== 4. the three logs and the acknowledged records");
  for (const int32_t id : kBrokerIds) {
    const Values log = ReadLog(brokers.member(id).replicas());
    if (log != acknowledged) Fail("the log of broker " + std::to_string(id) + " differs");
    std::printf("   broker %d has %zu records: identical\n", id, log.size());
  }
  std::printf("%zu records were acknowledged, none is lost\n", acknowledged.size());

  for (const int32_t id : kBrokerIds) Check(brokers.member(id).Close());
}
