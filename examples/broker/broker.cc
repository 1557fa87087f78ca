// A broker: keeps replicas as the controller says, and serves producers and consumers.
//   broker ID CONTROLLER_PORT CLIENT_PORT DIRECTORY
#include <slipstream/controller.h>
#include <slipstream/records.h>
#include <slipstream/replicas.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <future>
#include <mutex>
#include <random>

#include "network.h"
#include "text.h"

class BrokerProcess {
 public:
  BrokerProcess(int32_t id, int controller_port, int client_port)
      : id_(id),
        controller_port_(controller_port),
        client_port_(client_port),
        run_(int64_t{std::random_device()()} + 1) {}

  Replicas::Status Open(const std::string& directory) {
    Replicas::Options options;
    options.broker_id = id_;
    options.cluster_id = "example";
    options.log_dirs = {directory};
    options.listen = "127.0.0.1:0";
    options.properties = {{"min.insync.replicas", std::to_string(kMinIsr)}};
    options.on_isr_changes = [this](const std::vector<Replicas::IsrChange>& changes) {
      for (const Replicas::IsrChange& change : changes) {
        std::ostringstream request;
        request << "isr " << change;
        Ask(controller_port_, request.str());
      }
      Synchronize();
    };
    options.on_event = [](const Replicas::Event& event) { std::printf("%s\n", event.text.c_str()); };
    return Replicas::Open(options, replicas_);
  }

  // Tells the controller that this broker is alive, and does what it has decided.
  void Synchronize() {
    const std::lock_guard guard(mutex_);
    const std::string address = replicas_->address();
    std::ostringstream request;
    request << "heartbeat " << id_ << ' ' << address.substr(address.find(':') + 1) << ' ' << client_port_ << ' ' << run_
            << ' ' << epoch_ << ' ' << replicas_->clean_stop_epoch();
    const std::optional<std::string> response = Ask(controller_port_, request.str());
    if (!response) return;
    ClusterState cluster;
    std::istringstream(*response) >> cluster;
    if (!cluster.registrations.contains(id_)) return;  // the response was cut off
    if (cluster.registrations[id_].run != run_) {
      std::printf("another process is broker %d now\n", id_);
      std::_Exit(EXIT_FAILURE);
    }
    epoch_ = cluster.registrations[id_].epoch;
    Report(replicas_->SetBrokerEpoch(epoch_));
    std::map<int32_t, int64_t> epochs;
    for (const auto& [id, registration] : cluster.registrations) epochs[id] = registration.epoch;
    Report(replicas_->SetBrokerEpochs(epochs));

    std::map<int32_t, std::string> addresses;
    for (const auto& [id, broker] : cluster.brokers)
      addresses[id] = "127.0.0.1:" + std::to_string(broker.replication_port);
    Report(replicas_->SetBrokers(addresses));
    std::vector<Replicas::State> mine;
    for (const auto& [partition, state] : cluster.partitions)
      if (std::ranges::find(state.replicas, id_) != state.replicas.end()) mine.push_back(state);
    for (const Replicas::Status& status : replicas_->BecomeAll(mine)) Report(status);
    if (std::ranges::any_of(mine, slipstream::controller::NeedsLogs)) ReportLogs(cluster);
  }

  std::string Handle(const std::string& request) {
    std::istringstream words(request);
    std::string what;
    Replicas::Partition partition;
    words >> what >> partition.topic >> partition.index;
    if (what == "produce") {
      std::string value;
      words >> value;
      return Produce(partition, value);
    }
    int64_t offset = 0;
    words >> offset;
    return Consume(partition, offset);
  }

 private:
  // No replica is known to have all records, so the controller compares their logs.
  void ReportLogs(const ClusterState& cluster) {
    for (const Replicas::Stored& log : replicas_->stored()) {
      const auto state = cluster.partitions.find(log.partition);
      if (state == cluster.partitions.end() || !slipstream::controller::NeedsLogs(state->second)) continue;
      std::ostringstream request;
      request << "log " << id_ << ' ' << state->second.leader_epoch << ' ' << log;
      Ask(controller_port_, request.str());
    }
  }

  std::string Produce(const Replicas::Partition& partition, const std::string& value) {
    std::vector<std::byte> batch = Replicas::MakeBatch({{.value = value}});
    int64_t offset = 0;
    const auto status = replicas_->Append(partition, batch, Replicas::Acks::kAll, std::chrono::seconds(3), offset);
    return status.ok() ? "offset " + std::to_string(offset) : "error " + status.message;
  }

  // Waits up to a second for records. The response begins with the offset to go on with.
  std::string Consume(const Replicas::Partition& partition, int64_t offset) {
    std::promise<std::string> result;
    replicas_->Read(partition, offset, 1, 1 << 20, std::chrono::seconds(1),
                    [&](const Replicas::Status& status, const Replicas::Records& records) {
                      if (!status.ok()) return result.set_value("error " + status.message);
                      std::string response = "next " + std::to_string(records.next_offset) + "\n";
                      slipstream::RecordReader reader(records.batches, offset);
                      for (slipstream::RecordReader::Record record; reader.Next(record);)
                        response.append(*record.value).append("\n");
                      result.set_value(response);
                    });
    return result.get_future().get();
  }

  static void Report(const Replicas::Status& status) {
    if (!status.ok()) std::printf("%s\n", status.message.c_str());
  }

  const int32_t id_;
  const int controller_port_, client_port_;
  const int64_t run_;
  std::mutex mutex_;
  int64_t epoch_ = -1;  // under the mutex: the broker epoch of this process
  std::unique_ptr<Replicas> replicas_;
};

int main(int argc, char** argv) {
  if (argc != 5) return std::fprintf(stderr, "usage: broker ID CONTROLLER_PORT CLIENT_PORT DIRECTORY\n"), EXIT_FAILURE;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const int client_port = std::atoi(argv[3]);
  BrokerProcess broker(std::atoi(argv[1]), std::atoi(argv[2]), client_port);
  if (const auto status = broker.Open(argv[4]); !status.ok())
    return std::fprintf(stderr, "broker: %s\n", status.message.c_str()), EXIT_FAILURE;
  std::thread([&broker] {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) broker.Synchronize();
  }).detach();
  Serve(client_port, [&broker](const std::string& request) { return broker.Handle(request); });
}
