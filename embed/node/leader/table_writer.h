// The only writer of a table's partition on its leader. It works in rounds:
//
//   1. If the last round has left a doubt, a barrier brings the table to the log's end.
//   2. It judges the commits that wait against that table, and appends those that it accepts.
//   3. It responds, and waits until the table has applied them. So the table is at the log's end again.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "embed/node/leader/commit_round.h"

namespace slipstream::node {

// Returns the request for Replicas::Append, which points into `write`; and the response for its result.
Replicas::AppendRequest ToAppendRequest(const Write& write);
Response ToResponse(const Status& status, const Replicas::Appended& appended);

// Used on the thread of `io`.
class TableWriter : public std::enable_shared_from_this<TableWriter> {
 public:
  // `replicas` outlives this.
  TableWriter(asio::io_context& io, Replicas& replicas, std::shared_ptr<Table> table);

  void Submit(Write write, Respond respond);  // REQUIRES: its term is the newest that this node knows
  const std::shared_ptr<Table>& table() const { return table_; }

 private:
  static asio::awaitable<void> Run(std::shared_ptr<TableWriter> self);
  asio::awaitable<Status> Settle(Term term);
  Status FindDuplicates(const Term& term, std::vector<Commit>& commits) const;
  // Responds to some, leaves others for the next round, and returns those to append.
  std::vector<Commit> Judge(std::vector<Commit> commits);
  asio::awaitable<bool> Append(std::vector<Commit> commits);  // true: the table has them all

  asio::io_context& io_;
  Replicas& replicas_;
  const std::shared_ptr<Table> table_;

  Term term_;  // of all that wait
  std::vector<Commit> waiting_;
  // The newest request of each producer in this term. An older one that arrives late must not be appended: its sender
  // may have heard of a conflict, and used the sequence number again.
  std::map<int64_t, int64_t> send_numbers_;
  std::optional<Term> settled_in_;  // the table is at the log's end
  std::optional<KeyClaim> claim_;
  asio::steady_timer claim_timer_;
  bool is_running_ = false;
};

}  // namespace slipstream::node
