// Keeps a Table open for each replica of a table that this node has, in the folder TOPIC-INDEX.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "embed/callback_thread.h"
#include "embed/node/transport/routes.h"
#include "embed/replicas/open_tables.h"

namespace slipstream::node {

// Opens and deletes on a thread of its own. Any thread may call its functions.
class TableKeeper {
 public:
  // Opens the tables that `directory` has, so that the node's first report says which are loading. `replicas`
  // outlives all tables, and `open_tables` is its own.
  TableKeeper(Replicas& replicas, OpenTables& open_tables, std::filesystem::path directory, Table::Backend backend,
              std::function<void(const std::string&)> warn);
  ~TableKeeper() { Close(); }

  // Opens the tables that the routes give this node, and deletes the others. Call it again to retry what has failed.
  void Follow(std::shared_ptr<const Routes> routes);
  std::shared_ptr<Table> Find(const Replicas::Partition& partition) const;  // nullptr: it is not open
  std::vector<std::string> problems() const;
  void Close();

 private:
  void Keep(const std::set<Replicas::Partition>& wanted);
  void Open(const Replicas::Partition& partition);
  void Delete(const Replicas::Partition& partition);

  Replicas& replicas_;
  OpenTables& open_tables_;
  const std::filesystem::path directory_;
  const Table::Backend backend_;
  const std::function<void(const std::string&)> warn_;

  struct Kept {
    std::shared_ptr<Table> table;  // nullptr: Open has failed, and this stands for it in `open_tables_`
    std::string problem;
  };
  mutable std::mutex mutex_;
  std::map<Replicas::Partition, Kept> tables_;
  std::shared_ptr<const Routes> newest_;
  bool is_posted_ = false, has_failed_ = false, is_closed_ = false;
  CallbackThread thread_;
};

}  // namespace slipstream::node
