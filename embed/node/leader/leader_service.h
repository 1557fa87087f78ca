// Serves the requests for the partitions that this node leads, from its own callers and from other nodes.
#pragma once

#include <map>
#include <memory>

#include "embed/node/leader/table_keeper.h"
#include "embed/node/leader/table_writer.h"

namespace slipstream::node {

// Used on the thread of `io`.
class LeaderService {
 public:
  // All outlive this.
  LeaderService(asio::io_context& io, BrokerId self, Replicas& replicas, const TableKeeper& tables,
                const Whereabouts& whereabouts)
      : io_(io), self_(self), replicas_(replicas), tables_(tables), whereabouts_(whereabouts) {}

  void Serve(Request request, Respond respond);  // REQUIRES: it is for a leader

 private:
  struct Led {
    std::shared_ptr<Table> table;  // nullptr: it is a plain log
  };
  // Responds, and returns nullopt, unless this node leads in that term.
  std::optional<Led> Admit(const Term& term, bool needs_table, const Respond& respond) const;
  void ServeWrite(Write write, Respond respond);
  void ServeLookup(Lookup lookup, Respond respond);
  void ServeRead(const ReadLog& read, Respond respond);

  asio::io_context& io_;
  const BrokerId self_;
  Replicas& replicas_;
  const TableKeeper& tables_;
  const Whereabouts& whereabouts_;
  std::map<Replicas::Partition, std::shared_ptr<TableWriter>> writers_;
};

}  // namespace slipstream::node
