#include "broker/replicas/epoch_saver.h"

#include <boost/asio/co_spawn.hpp>

#include <map>
#include <utility>

#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kEpochFilesInOneGo = 16;  // about 1 ms; then requests for other partitions get their turn

}  // namespace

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

// Only the syncs are done on the other thread: a flush may save the epochs of a log meanwhile.
asio::awaitable<absl::Status> EpochSaver::SaveIn(std::filesystem::path log_dir, std::vector<LeaderEpochCache*> caches) {
  std::erase_if(caches, [](const LeaderEpochCache* cache) { return !cache->unsaved(); });
  if (caches.empty()) co_return absl::OkStatus();
  // Opened before the files are written: a sync reports only writes that failed since.
  SLIP_CO_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory,
                           logs_.io(log_dir).Open(log_dir, OpenMode::kDirectory));
  for (size_t i = 0; i < caches.size(); ++i) {
    SLIP_CO_RETURN_IF_ERROR(caches[i]->BeginSave());
    if ((i + 1) % kEpochFilesInOneGo == 0) co_await LetOthersRun();
  }
  SLIP_CO_RETURN_IF_ERROR(co_await Sync(*directory));
  for (size_t i = 0; i < caches.size(); ++i) {
    SLIP_CO_RETURN_IF_ERROR(caches[i]->FinishSave());
    if ((i + 1) % kEpochFilesInOneGo == 0) co_await LetOthersRun();
  }
  co_return co_await Sync(*directory);
}

asio::awaitable<absl::Status> EpochSaver::Sync(File& log_dir) {
  if (!thread_) thread_.emplace(1);
  const auto sync = [&log_dir]() -> asio::awaitable<absl::Status> { co_return log_dir.SyncFileSystem(); };
  co_return co_await asio::co_spawn(*thread_, sync, asio::use_awaitable);
}

}  // namespace slipstream
