// Decides who leads. Brokers send a heartbeat five times a second, and get the state of the cluster in response:
//   controller PORT FILE
#include <fcntl.h>
#include <slipstream/controller.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <mutex>

#include "network.h"
#include "text.h"

namespace controller = slipstream::controller;
using Clock = std::chrono::steady_clock;

class Controller {
 public:
  explicit Controller(std::string file) : file_(std::move(file)) {
    std::ifstream(file_) >> cluster_;
    // They count as alive until they are silent.
    for (const auto& [id, broker] : cluster_.brokers) heard_at_[id] = Clock::now();
  }

  std::string Handle(const std::string& request) {
    std::istringstream words(request);
    std::string what;
    words >> what;
    const std::lock_guard guard(mutex_);
    if (what == "heartbeat") OnHeartbeat(words);
    if (what == "isr") OnIsrChange(words);
    if (what == "log") OnLog(words);
    if (what == "create") Create(words);
    return Store();
  }

  void FindDeadBrokers() {
    const std::lock_guard guard(mutex_);
    for (const auto& [id, heard_at] : std::map(heard_at_)) {
      if (Clock::now() - heard_at < std::chrono::milliseconds(1500)) continue;
      std::printf("broker %d is dead\n", id);
      heard_at_.erase(id);
      cluster_.brokers.erase(id);
      for (const auto& [partition, state] : std::map(cluster_.partitions))
        Change(controller::BrokerDied(state, id, Alive()));
    }
  }

 private:
  void OnHeartbeat(std::istream& words) {
    int32_t id = 0;
    Broker broker;
    Registration own;  // as the process knows it
    int64_t clean_stop_epoch = -1;
    words >> id >> broker.replication_port >> broker.client_port >> own.run >> own.epoch >> clean_stop_epoch;
    Registration& newest = cluster_.registrations[id];
    const bool is_new = own.run != newest.run;
    if (is_new && own.epoch >= 0) return;  // it was replaced, as the response shows it
    heard_at_[id] = Clock::now();
    const bool was_dead = cluster_.brokers.insert_or_assign(id, broker).second;
    if (!is_new && !was_dead) return;
    const auto stop = is_new ? controller::LastStopOf(newest.epoch, clean_stop_epoch) : controller::LastStop::kClean;
    if (is_new) newest = {own.run, newest.epoch + 1};
    for (const auto& [partition, state] : std::map(cluster_.partitions))
      Change(controller::BrokerStarted(state, id, Alive(), stop));
  }

  void OnIsrChange(std::istream& words) {
    Replicas::IsrChange change;
    words >> change;
    controller::BrokerEpochs epochs;
    for (const auto& [id, registration] : cluster_.registrations) epochs[id] = registration.epoch;
    const auto known = cluster_.partitions.find(change.partition);
    if (known != cluster_.partitions.end()) Change(controller::AcceptIsr(known->second, change, Alive(), epochs));
  }

  void OnLog(std::istream& words) {
    int32_t id = 0, leader_epoch = 0;
    Replicas::Stored log;
    words >> id >> leader_epoch >> log;
    const auto known = cluster_.partitions.find(log.partition);
    if (known == cluster_.partitions.end() || known->second.leader_epoch != leader_epoch) return;
    logs_[log.partition][id] = log;
    Change(controller::ElectMostComplete(known->second, logs_[log.partition], Alive()));
  }

  void Create(std::istream& words) {
    Replicas::Partition partition;
    int32_t partitions = 0;
    int16_t factor = 0;
    words >> partition.topic >> partitions >> factor;
    if (cluster_.partitions.contains(partition)) return;
    const auto topic_id = static_cast<uint8_t>(cluster_.partitions.size() + 1);
    for (const std::vector<int32_t>& replicas : controller::SpreadReplicas(Alive(), partitions, factor)) {
      if (const auto first = controller::Create(partition, {topic_id}, replicas, Alive()))
        Change(controller::SetMinIsr(*first, kMinIsr).value_or(*first));
      ++partition.index;
    }
  }

  controller::Brokers Alive() const {
    controller::Brokers alive;
    for (const auto& [id, broker] : cluster_.brokers) alive.insert(id);
    return alive;
  }

  void Change(const std::optional<Replicas::State>& next) {
    if (!next) return;
    cluster_.partitions[next->partition] = *next;
    logs_.erase(next->partition);
  }

  // Returns the state as text, once it is on the disk: what a broker has heard must still hold after a power cut.
  std::string Store() {
    std::ostringstream text;
    text << cluster_;
    if (text.str() == stored_) return stored_;
    stored_ = text.str();
    const std::string next = file_ + ".new";
    const bool is_written = static_cast<bool>(std::ofstream(next) << stored_ << std::flush);
    if (is_written && Sync(next) && std::rename(next.c_str(), file_.c_str()) == 0 &&
        Sync(std::filesystem::absolute(file_).parent_path()))
      return stored_;
    std::perror(file_.c_str());
    std::_Exit(EXIT_FAILURE);
  }

  static bool Sync(const std::filesystem::path& path) {
    const int file = open(path.c_str(), O_RDONLY);
    return file >= 0 && fsync(file) == 0 && close(file) == 0;
  }

  const std::string file_;
  std::mutex mutex_;
  ClusterState cluster_;
  std::map<Replicas::Partition, controller::Logs> logs_;  // reported since the partition's last change
  std::string stored_;
  std::map<int32_t, Clock::time_point> heard_at_;
};

int main(int argc, char** argv) {
  if (argc != 3) return std::fprintf(stderr, "usage: controller PORT FILE\n"), EXIT_FAILURE;
  Controller controller(argv[2]);
  std::thread([&controller] {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) controller.FindDeadBrokers();
  }).detach();
  Serve(std::atoi(argv[1]), [&controller](const std::string& request) { return controller.Handle(request); });
}
