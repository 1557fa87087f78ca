#include "embed/c/table_handles.h"

#include <utility>

namespace slipstream::c {

bool SharedTable::Close() {
  {
    const std::shared_lock guard(in_use_);
    if (table_ == nullptr) return false;
    (void)table_->Close();  // it fails only in a child of fork
  }
  const std::lock_guard guard(in_use_);
  return std::exchange(table_, nullptr) != nullptr;
}

std::shared_ptr<SharedTable> TableHandles::Add(std::unique_ptr<Table> table, EventQueue& events) {
  const std::lock_guard guard(mutex_);
  std::erase_if(tables_, [](const auto& shared) { return shared.use_count() == 1; });  // their handles were freed
  return tables_.emplace_back(std::make_shared<SharedTable>(std::move(table), events));
}

void TableHandles::CloseAll() {
  const std::lock_guard guard(mutex_);
  for (const std::shared_ptr<SharedTable>& table : std::exchange(tables_, {})) table->Close();
}

Table::Backend TableHandles::RocksDb([[maybe_unused]] size_t cache_bytes) {
  const std::lock_guard guard(mutex_);
#ifdef SLIPSTREAM_WITH_ROCKSDB
  if (rocksdb_ == nullptr) rocksdb_ = cache_bytes == 0 ? Table::OnRocksDb() : Table::OnRocksDb(cache_bytes);
#endif
  if (rocksdb_ == nullptr)
    throw Failure{SLIPSTREAM_REFUSED, -1, "this library was built without RocksDB; install it, and build again"};
  return rocksdb_;
}

}  // namespace slipstream::c
