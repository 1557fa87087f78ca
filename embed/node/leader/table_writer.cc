#include "embed/node/leader/table_writer.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <utility>

#include "embed/replicas/conversions.h"
#include "log/record/record_batch.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::microseconds kCommitAgeMax = std::chrono::hours(24);

void SendBack(const std::vector<Commit>& commits, const Status& why) {
  for (const Commit& commit : commits) commit.respond(NotDone(why));
}

Status TermHasEnded(const Term& term) {
  return Failure(Code::kUnavailable, absl::StrCat("the leader of ", Describe(term.partition), " is changing"));
}

}  // namespace

Replicas::AppendRequest ToAppendRequest(const Write& write) {
  return {.partition = write.term.partition,
          .batch = *write.batch,
          .timeout = kAttemptTime,
          .leader_epoch = write.term.leader_epoch,
          .topic_id = ToTopicId(write.term.topic_id)};
}

Response ToResponse(const Status& status, const Replicas::Appended& appended) {
  const bool has_gap = KafkaError{status.kafka_error} == KafkaError::kOutOfOrderSequenceNumber;
  if (status.ok() || status.code == Code::kInvalidArgument || has_gap)
    return {.status = status, .number = appended.offset};
  return {status.code == Code::kNotEnoughReplicas ? Outcome::kNotDone : Outcome::kUnknown, status};
}

TableWriter::TableWriter(asio::io_context& io, Replicas& replicas, std::shared_ptr<Table> table)
    : io_(io), replicas_(replicas), table_(std::move(table)), claim_timer_(io) {}

void TableWriter::Submit(Write write, Respond respond) {
  if (write.term != term_) {
    SendBack(std::exchange(waiting_, {}), TermHasEnded(term_));
    send_numbers_.clear();
    term_ = write.term;
  }

  const auto age = std::clamp(std::chrono::microseconds(write.age_us), {}, kCommitAgeMax);
  Commit commit{.write = std::move(write), .began_at = Now() - age, .respond = std::move(respond)};
  if (commit.write.batch != nullptr) {
    int64_t& newest = send_numbers_[commit.write.producer];
    if (commit.write.send_number <= newest) return commit.respond(NotDone("a later request has replaced this one"));
    newest = commit.write.send_number;
    if (Status read = ReadWrites(*commit.write.batch, commit.writes); !read.ok()) return commit.respond(Final(read));
  }

  waiting_.push_back(std::move(commit));
  claim_timer_.cancel();
  if (!std::exchange(is_running_, true)) asio::co_spawn(io_, Run(shared_from_this()), RethrowException{});
}

asio::awaitable<void> TableWriter::Run(std::shared_ptr<TableWriter> self) {
  while (!self->waiting_.empty()) {
    const Term term = self->term_;
    std::vector<Commit> commits = std::exchange(self->waiting_, {});

    // An append proves that this node still leads. Reads that are only confirmed need a proof of their own.
    const bool has_pure_reads = std::ranges::any_of(commits, [](const Commit& c) { return c.write.batch == nullptr; });
    Status status;
    if (self->settled_in_ != term || has_pure_reads) status = co_await self->Settle(term);
    if (status.ok() && term != self->term_) status = TermHasEnded(term);
    if (status.ok()) status = self->FindDuplicates(term, commits);
    if (!status.ok()) {
      SendBack(commits, status);
      continue;
    }

    const size_t arrived = self->waiting_.size();
    std::vector<Commit> accepted = self->Judge(std::move(commits));
    if (!accepted.empty()) {
      if (!co_await self->Append(std::move(accepted))) self->settled_in_.reset();
    } else if (arrived == 0 && !self->waiting_.empty() && self->claim_) {
      self->claim_timer_.expires_at(self->claim_->until);
      (void)co_await self->claim_timer_.async_wait(kAwait);
    }
  }
  self->is_running_ = false;
}

asio::awaitable<Status> TableWriter::Settle(Term term) {
  settled_in_.reset();
  Awaited<Status> barrier(io_);
  table_->AsyncBarrier(kAttemptTime, [term, set = barrier.setter()](const Status& status, int32_t leader_epoch) {
    set(status.ok() && leader_epoch != term.leader_epoch ? TermHasEnded(term) : status);
  });
  Status status = co_await barrier.Wait();
  if (status.ok()) settled_in_ = std::move(term);
  co_return status;
}

// A producer has one batch under way, so its last sequence number tells whether the log has that batch.
Status TableWriter::FindDuplicates(const Term& term, std::vector<Commit>& commits) const {
  if (std::ranges::none_of(commits, [](const Commit& commit) { return commit.write.is_repeated; })) return {};
  std::vector<Replicas::ActiveProducer> producers;
  if (Status listed = replicas_.ListProducers(term.partition, producers); !listed.ok()) return listed;

  for (Commit& commit : commits) {
    const auto known = std::ranges::find(producers, commit.write.producer, &Replicas::ActiveProducer::producer_id);
    commit.is_duplicate = known != producers.end() && known->last_sequence >= commit.write.first_sequence;
  }
  return {};
}

std::vector<Commit> TableWriter::Judge(std::vector<Commit> commits) {
  std::ranges::stable_sort(commits, {}, &Commit::began_at);
  CommitRound round(claim_, Now());
  std::vector<Commit> accepted;
  for (Commit& commit : commits) {
    Status status;
    if (commit.write.batch != nullptr && commit.write.send_number != send_numbers_.at(commit.write.producer))
      status = Failure(Code::kUnavailable, "a later request has replaced this one");
    Values values;
    for (const auto& [key, value] : commit.write.reads)
      if (status.ok()) status = table_->Peek(key, values[key]);
    if (!status.ok()) {
      commit.respond(NotDone(std::move(status)));
      continue;
    }

    switch (round.Judge(commit, values)) {
      case CommitRound::Verdict::kAppend: accepted.push_back(std::move(commit)); break;
      case CommitRound::Verdict::kLater: waiting_.push_back(std::move(commit)); break;
      case CommitRound::Verdict::kConfirmed: commit.respond({}); break;
      case CommitRound::Verdict::kConflict:
        commit.respond(
            {.status = Failure(Code::kStale, "another write has changed a key that the transaction has read"),
             .values = std::move(values)});
    }
  }
  return accepted;
}

asio::awaitable<bool> TableWriter::Append(std::vector<Commit> commits) {
  std::vector<Replicas::AppendRequest> requests;
  for (const Commit& commit : commits) requests.push_back(ToAppendRequest(commit.write));
  Awaited<std::vector<Replicas::AppendResult>> appended(io_);
  replicas_.AppendAll(std::move(requests), [set = appended.setter()](auto& all) { set(std::move(all)); });
  const std::vector<Replicas::AppendResult> results = co_await appended.Wait();

  bool are_all_stored = true;
  int64_t last_offset = -1;
  for (size_t i = 0; i < commits.size(); ++i) {
    commits[i].respond(ToResponse(results[i].status, results[i].appended));
    are_all_stored = are_all_stored && results[i].status.ok();
    if (are_all_stored)
      last_offset = std::max(last_offset,
                             results[i].appended.offset + RecordBatchView(*commits[i].write.batch).last_offset_delta());
  }
  if (!are_all_stored) co_return false;

  Awaited<Status> applied(io_);
  table_->AsyncWaitFor(last_offset, kAttemptTime, applied.setter());
  co_return (co_await applied.Wait()).ok();
}

}  // namespace slipstream::node
