#include "embed/node/leader/table_keeper.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <ranges>
#include <utility>

#include "broker/topic_name.h"
#include "log/io/file_io.h"

namespace slipstream::node {
namespace {

std::optional<Replicas::Partition> PartitionOfFolder(const std::string& name) {
  const size_t dash = name.rfind('-');
  Replicas::Partition partition{name.substr(0, dash)};
  const bool has_index = dash != name.npos && absl::SimpleAtoi(name.substr(dash + 1), &partition.index);
  if (!has_index || !ValidateTopicName(partition.topic).ok() || Describe(partition) != name) return std::nullopt;
  return partition;
}

}  // namespace

TableKeeper::TableKeeper(Replicas& replicas, OpenTables& open_tables, std::filesystem::path directory,
                         Table::Backend backend, std::function<void(const std::string&)> warn)
    : replicas_(replicas),
      open_tables_(open_tables),
      directory_(std::move(directory)),
      backend_(std::move(backend)),
      warn_(std::move(warn)) {
  for (const std::string& name :
       SystemFileIo().List(directory_, /*directories=*/true).value_or(std::vector<std::string>()))
    if (const std::optional<Replicas::Partition> partition = PartitionOfFolder(name)) Open(*partition);
}

void TableKeeper::Follow(std::shared_ptr<const Routes> routes) {
  const std::lock_guard guard(mutex_);
  if (is_closed_ || routes->version == 0 || (routes == newest_ && !has_failed_)) return;
  newest_ = std::move(routes);
  if (std::exchange(is_posted_, true)) return;

  thread_.Post([this] {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<const Routes> newest = newest_;
    is_posted_ = has_failed_ = false;
    lock.unlock();

    std::set<Replicas::Partition> wanted;
    for (const auto& [partition, route] : newest->partitions)
      if (route.is_table && route.is_here) wanted.insert(partition);
    Keep(wanted);
  });
}

void TableKeeper::Keep(const std::set<Replicas::Partition>& wanted) {
  std::unique_lock lock(mutex_);
  const auto kept = tables_ | std::views::keys | std::ranges::to<std::vector>();
  lock.unlock();

  for (const Replicas::Partition& partition : wanted)
    if (Find(partition) == nullptr) Open(partition);
  for (const Replicas::Partition& partition : kept)
    if (!wanted.contains(partition)) Delete(partition);
}

void TableKeeper::Open(const Replicas::Partition& partition) {
  std::unique_ptr<Table> table;
  const Status opened = Table::Open(replicas_, {partition, directory_ / Describe(partition), backend_}, table);

  const std::lock_guard guard(mutex_);
  Kept& kept = tables_[partition];
  kept.table = std::move(table);
  if (opened.ok()) {
    open_tables_.Remove(&kept);
  } else {
    has_failed_ = true;
    if (kept.problem.empty()) open_tables_.Add(&kept, {partition.topic, partition.index}, [] {});
    open_tables_.Set(&kept, TableHealth::kOverdue);
  }
  const std::string problem =
      opened.ok() ? "" : absl::StrCat("the table of ", Describe(partition), " cannot be opened: ", opened.message);
  if (std::exchange(kept.problem, problem).empty() && !opened.ok()) warn_(problem);
}

// A table is only a cache of the log, so a folder that is left or half deleted loses nothing.
void TableKeeper::Delete(const Replicas::Partition& partition) {
  std::unique_lock lock(mutex_);
  open_tables_.Remove(&tables_.at(partition));
  const std::shared_ptr<Table> table = tables_.extract(partition).mapped().table;
  lock.unlock();

  if (table != nullptr) (void)table->Close();
  if (const absl::Status removed = SystemFileIo().RemoveTree(directory_ / Describe(partition)); !removed.ok())
    warn_(absl::StrCat("the table of ", Describe(partition), " is not deleted: ", removed.message()));
}

std::shared_ptr<Table> TableKeeper::Find(const Replicas::Partition& partition) const {
  const std::lock_guard guard(mutex_);
  const Kept* const kept = embedded::Find(tables_, partition);
  return kept == nullptr ? nullptr : kept->table;
}

std::vector<std::string> TableKeeper::problems() const {
  const std::lock_guard guard(mutex_);
  std::vector<std::string> all;
  for (const auto& [partition, kept] : tables_) {
    const Status status = kept.table == nullptr ? Failure(Code::kFailed, kept.problem) : kept.table->progress().status;
    if (!status.ok()) all.push_back(status.message);
  }
  return all;
}

void TableKeeper::Close() {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  lock.unlock();
  thread_.Finish();

  lock.lock();
  const auto tables = std::exchange(tables_, {});
  lock.unlock();
  for (const auto& [partition, kept] : tables)
    if (kept.table != nullptr) (void)kept.table->Close();
}

}  // namespace slipstream::node
