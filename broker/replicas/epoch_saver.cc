#include "broker/replicas/epoch_saver.h"

#include <boost/asio/co_spawn.hpp>

#include <map>
#include <utility>

#include "log/base/status.h"
#include "log/dir/many_logs.h"

namespace slipstream {

asio::awaitable<std::vector<absl::Status>> EpochSaver::Save(std::vector<PartitionLog*> logs) {
  std::vector<absl::Status> results(logs.size());
  std::map<std::filesystem::path, std::vector<size_t>> places;  // of the logs in each log dir
  for (size_t i = 0; i < logs.size(); ++i) places[logs_.log_dir(logs[i]->partition())].push_back(i);
  for (const auto& [log_dir, in_it] : places) {
    std::vector<LeaderEpochCache*> caches;
    for (const size_t i : in_it) caches.push_back(&logs[i]->epochs());
    const absl::Status saved = co_await SaveIn(log_dir, std::move(caches));
    for (const size_t i : in_it) results[i] = saved;
  }
  co_return results;
}

// Requests read the epochs meanwhile, which a save does not change.
asio::awaitable<absl::Status> EpochSaver::SaveIn(std::filesystem::path log_dir, std::vector<LeaderEpochCache*> caches) {
  std::erase_if(caches, [](const LeaderEpochCache* cache) { return !cache->unsaved(); });
  if (caches.empty()) co_return absl::OkStatus();

  FileIo& io = logs_.io(log_dir);
  const auto save = [&]() -> asio::awaitable<absl::Status> {
    // Opened before the files are written: a sync reports only writes that failed since.
    SLIP_CO_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io.Open(log_dir, OpenMode::kDirectory));
    co_return SaveEpochsTogether(caches, *directory);
  };
  if (!thread_) thread_.emplace(1);
  co_return co_await asio::co_spawn(*thread_, save, asio::use_awaitable);
}

}  // namespace slipstream
