// The public functions: each passes its work to the engine. No exception leaves them.
#include "slipstream/table.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "embed/replicas/engine.h"
#include "embed/replicas/without_exceptions.h"
#include "embed/table/table_engine.h"
#include "log/base/status.h"
#include "log/dir/directory_survey.h"

namespace slipstream {
namespace {

// A broker refuses to start with a folder in its log dir that is no partition, and takes other folders for logs.
absl::Status CheckOutsideOfLogs(const std::filesystem::path& directory,
                                const std::vector<std::filesystem::path>& log_dirs) {
  if (directory.empty()) return absl::OkStatus();
  const auto resolve = [](const std::filesystem::path& path) {
    std::error_code unreadable;  // the table reports that when it opens
    return std::filesystem::weakly_canonical(std::filesystem::absolute(path), unreadable);
  };

  for (const std::filesystem::path& log_dir : log_dirs) {
    const std::filesystem::path inside = resolve(directory).lexically_relative(resolve(log_dir));
    if (inside.empty() || *inside.begin() == "..") continue;
    const absl::StatusOr<LogSubdirectory> folder = ParseLogSubdirectory({}, inside.begin()->native());
    if (folder.ok() && folder->kind == LogSubdirectory::Kind::kIgnored && *inside.begin() != kJournalFolder) continue;
    return absl::FailedPreconditionError(absl::StrCat(directory.native(), " is in the log dir ", log_dir.native(),
                                                      ", which may hold only logs; choose a directory outside it"));
  }
  return absl::OkStatus();
}

constexpr TableGoal kBarrier = std::nullopt;
TableGoal GoalAfter(int64_t offset) { return Offset{std::min(offset, TablePosition::kUnknown.value - 1) + 1}; }

// Without memory for the wait, `done` runs at once, on the caller's thread.
template <class Done>
void AwaitLater(TableEngine& engine, const TableGoal& goal, std::chrono::milliseconds timeout, Done done) {
  const Replicas::Status started = WithoutExceptions([&] {
    engine.Await(goal, timeout, Table::LeaderDone(done));
    return Replicas::Status();
  });
  if (!started.ok()) done(started, -1);
}

}  // namespace

Table::Status Table::Open(Replicas& replicas, const Options& options, std::unique_ptr<Table>& table) {
  return WithoutExceptions([&] {
    if (const absl::Status name = ValidateTopicName(options.partition.topic); !name.ok()) return ToStatus(name);
    if (options.partition.index < 0) return ToStatus(absl::InvalidArgumentError("the partition's index is below 0"));
    if (options.backend != nullptr && options.directory.empty())
      return ToStatus(absl::InvalidArgumentError("directory is empty, but a table on RocksDB needs one"));

    Replicas::Engine& broker = *replicas.engine_;
    if (const absl::Status place = CheckOutsideOfLogs(options.directory, broker.log_dirs()); !place.ok())
      return ToStatus(place);

    const auto notice = [&broker](const FollowNotice& event) { broker.Notice(event); };
    auto engine = std::make_unique<TableEngine>(
        TableEngine::Broker{broker.ShardOf(options.partition), broker.calls(), broker.tables(), notice}, options);
    if (Status opened = engine->Open(); !opened.ok()) return opened;
    table.reset(new Table(std::move(engine)));
    return Status();
  });
}

Table::Table(std::unique_ptr<TableEngine> engine) : engine_(std::move(engine)), process_(::getpid()) {}

Table::~Table() {
  if (process_ != ::getpid()) engine_.release();  // NOLINT(bugprone-unused-return-value): its thread is not here
}

Table::Status Table::Get(std::string_view key, std::chrono::milliseconds timeout,
                         std::optional<std::string>& value) const {
  int32_t leader_epoch = -1;
  Status status = Barrier(timeout, leader_epoch);
  if (status.ok()) return Peek(key, value);
  value.reset();
  return status;
}

Table::Status Table::Scan(std::string_view prefix, std::chrono::milliseconds timeout, const Visitor& visit) const {
  return ScanFrom(prefix, "", timeout, visit);
}

Table::Status Table::ScanFrom(std::string_view prefix, std::string_view start, std::chrono::milliseconds timeout,
                              const Visitor& visit) const {
  int32_t leader_epoch = -1;
  Status status = Barrier(timeout, leader_epoch);
  return status.ok() ? PeekScanFrom(prefix, start, visit) : std::move(status);
}

Table::Status Table::Peek(std::string_view key, std::optional<std::string>& value) const {
  value.reset();
  return WithoutExceptions([&] {
    return engine_->Read([&](TableStore& store) -> absl::Status {
      SLIP_ASSIGN_OR_RETURN(value, store.Get({key.data(), key.size()}));
      return absl::OkStatus();
    });
  });
}

Table::Status Table::PeekScan(std::string_view prefix, const Visitor& visit) const {
  return PeekScanFrom(prefix, "", visit);
}

Table::Status Table::PeekScanFrom(std::string_view prefix, std::string_view start, const Visitor& visit) const {
  return WithoutExceptions([&] {
    return engine_->Read([&](TableStore& store) {
      return store.Scan({prefix.data(), prefix.size()}, {start.data(), start.size()},
                        [&](absl::string_view key, absl::string_view value) {
                          return visit({key.data(), key.size()}, {value.data(), value.size()});
                        });
    });
  });
}

Table::Status Table::WaitFor(int64_t offset, std::chrono::milliseconds timeout) const {
  int32_t leader_epoch = -1;
  return WithoutExceptions([&] { return engine_->Await(GoalAfter(offset), timeout, leader_epoch); });
}

Table::Status Table::Barrier(std::chrono::milliseconds timeout, int32_t& leader_epoch) const {
  leader_epoch = -1;
  return WithoutExceptions([&] { return engine_->Await(kBarrier, timeout, leader_epoch); });
}

void Table::AsyncWaitFor(int64_t offset, std::chrono::milliseconds timeout,
                         std::function<void(const Status&)> done) const {
  if (!done) return;
  AwaitLater(*engine_, GoalAfter(offset), timeout,
             [done = std::move(done)](const Status& status, int32_t) { done(status); });
}

void Table::AsyncBarrier(std::chrono::milliseconds timeout, LeaderDone done) const {
  if (done) AwaitLater(*engine_, kBarrier, timeout, std::move(done));
}

Table::Progress Table::progress() const {
  return WithoutExceptions([&] { return engine_->progress(); });
}

Table::Status Table::Close() {
  return WithoutExceptions([&] {
    if (process_ != ::getpid()) return ToStatus(absl::FailedPreconditionError("a child of fork may not call Close"));
    engine_->Close();
    return Status();
  });
}

}  // namespace slipstream
