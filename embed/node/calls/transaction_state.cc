#include "embed/node/calls/transaction_state.h"

#include <utility>

namespace slipstream::node {

TransactionState::TransactionState(NodeEngine& engine, Replicas::Partition table, std::chrono::milliseconds timeout)
    : engine_(engine),
      table_(std::move(table)),
      id_(engine.NewTransactionId()),
      deadline_(DeadlineAfter(timeout, began_at_)) {}

std::optional<Node::Value> TransactionState::GetHere(std::string_view key) {
  const std::lock_guard guard(mutex_);
  for (const Values* const known : {&writes_, &reads_})
    if (const auto found = known->find(key); found != known->end()) return found->second;

  Node::Value value;
  if (const auto found = newest_.find(key); found != newest_.end()) {
    value = found->second;
  } else {
    // After a conflict this node's table may be too far behind to be of use.
    const std::shared_ptr<Table> table = conflicts_ == 0 ? engine_.FindTable(table_) : nullptr;
    if (table == nullptr || !table->Peek(key, value).ok()) return std::nullopt;
  }
  return reads_[std::string(key)] = std::move(value);
}

void TransactionState::GetFromLeader(std::string_view key, std::function<void(const Status&, Node::Value&)> done) {
  engine_.Get(table_, key, deadline_,
              [self = shared_from_this(), key = std::string(key), done = std::move(done)](const Status& status,
                                                                                          Node::Value& value) {
                if (status.ok()) {
                  const std::lock_guard guard(self->mutex_);
                  value = self->reads_.try_emplace(key, value).first->second;
                }
                self->Fail(status);
                if (done) done(status, value);
              });
}

void TransactionState::Fail(const Status& status) {
  const std::lock_guard guard(mutex_);
  if (error_.ok()) error_ = status;
}

Status TransactionState::error() {
  const std::lock_guard guard(mutex_);
  return error_;
}

void TransactionState::Set(std::string_view key, std::optional<std::string_view> value) {
  const std::lock_guard guard(mutex_);
  writes_[std::string(key)] = value;
}

void TransactionState::DropWrites() {
  const std::lock_guard guard(mutex_);
  writes_.clear();
}

void TransactionState::Commit(std::function<void(const Status&)> done) {
  std::unique_lock lock(mutex_);
  Write write{.term = {table_}, .reads = std::exchange(reads_, {}), .transaction = id_, .conflicts = conflicts_};
  Values writes = std::exchange(writes_, {});
  const Status error = error_;
  lock.unlock();

  const auto report = [self = shared_from_this(), done = std::move(done)](Response& response) {
    {
      const std::lock_guard guard(self->mutex_);
      self->newest_ = std::move(response.values);
      if (response.status.code == Code::kStale) ++self->conflicts_;
    }
    if (done) done(response.status);
  };
  if (!error.ok() || (write.reads.empty() && writes.empty())) return engine_.Report(Final(error), report);

  const size_t bytes = SizeOf(write.reads) + SizeOf(writes);
  std::vector<Replicas::Record> records;
  for (auto& [key, value] : writes) records.push_back({key, std::move(value)});
  Bytes batch = bytes > kRequestBytesMax ? Bytes() : Replicas::MakeBatch(records);  // Start refuses that size

  auto work = [write = std::move(write), batch = std::move(batch), began_at = began_at_,
               deadline = deadline_](Caller& caller) mutable {
    return caller.Commit(std::move(write), std::move(batch), began_at, deadline);
  };
  engine_.Start(&CallFigures::commit, bytes, std::move(work), report);
}

}  // namespace slipstream::node
