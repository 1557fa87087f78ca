#include "broker/broker_threads.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/machine_limits.h"

namespace slipstream {
namespace {

// With more, the thread of the partitions is the limit for every load.
constexpr size_t kAutomaticNetworkThreadsMax = 8;
// Fewer suggest that there is no core for the writer of the only log dir, which would then only cost CPU time.
constexpr size_t kNetworkThreadsForWriter = 3;

std::shared_ptr<NetworkThreads> MakeNetworkThreads(std::optional<size_t> wanted, const Broker::Notice& notice) {
  const size_t count = wanted.value_or(std::min(UsableCores(), kAutomaticNetworkThreadsMax));
  if (count <= 1) return nullptr;

  const auto use = wanted ? NetworkThreads::Use::kAlways : NetworkThreads::Use::kUnderLoad;
  const auto on_error = [notice](const absl::Status& error) { notice(std::string(error.message())); };
  return std::make_shared<NetworkThreads>(count, use, on_error);
}

}  // namespace

BrokerThreads::BrokerThreads(const BrokerConfig& config, const LogManager& logs, IoQueue& queue,
                             const Broker::Notice& notice)
    : queue_(queue),
      notice_(notice),
      network_(MakeNetworkThreads(config.network_threads, notice)),
      produce_room_(std::make_shared<ProduceRoom>(FitToBrokerMemory(ProduceRoom::kDefaultBytes))) {
  if (!config.has_writers) return;

  const std::vector<LogDirKey> log_dirs = logs.log_dir_keys();
  const std::vector<std::filesystem::path> online = logs.online_directories();  // in the same order
  for (const LogDirKey log_dir : log_dirs)
    if (!log_dir->offline()) paths_.emplace(log_dir, online.at(paths_.size()));

  if (log_dirs.size() > 1) {
    for (const LogDirKey log_dir : log_dirs) writers_.try_emplace(log_dir);
  } else if (network_ != nullptr && network_->count() >= kNetworkThreadsForWriter) {
    writers_.try_emplace(log_dirs.front(), queue_);
  }
  if (!writers_.empty()) queue_.Route([this](LogDirKey log_dir) -> IoQueue& { return QueueFor(log_dir); });
}

BrokerThreads::~BrokerThreads() {
  if (!writers_.empty()) queue_.Route(nullptr);
}

void BrokerThreads::ShareWith(ServerConfig& listener) const {
  listener.threads = network_;
  listener.produce_room = produce_room_;
}

asio::awaitable<void> BrokerThreads::WatchStalls(TaskGroup& tasks, Clock& clock) {
  InterruptibleSleep pause(tasks, clock);
  while (!writers_.empty() && !tasks.cancelled()) {
    ReportStalls();
    co_await pause.For(LogWriter::kStallMin);
  }
}

void BrokerThreads::ReportStalls() {
  for (const auto& [log_dir, writer] : writers_) {
    const std::string& path = paths_[log_dir].native();
    const bool is_stalled = writer.TimeWithoutProgress() > LogWriter::kStallMin;
    if (is_stalled && stalled_.insert(log_dir).second)
      notice_(absl::StrCat(
          "log dir ", path,
          " is not completing writes, so its partitions are blocked; check whether its disk is frozen or failing"));

    const bool has_stall_ended = !is_stalled && stalled_.erase(log_dir) > 0;
    if (has_stall_ended && !log_dir->offline()) notice_(absl::StrCat("log dir ", path, " takes writes again"));
  }
}

// The writer of the only log dir isolates nothing. It takes work off this thread, as the network threads do.
IoQueue& BrokerThreads::QueueFor(LogDirKey log_dir) {
  if (writers_.size() == 1 && !network_->are_used()) return queue_;
  const auto writer = writers_.find(log_dir);
  return writer != writers_.end() ? writer->second : queue_;
}

}  // namespace slipstream
