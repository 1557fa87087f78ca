#include "values.h"

#include <algorithm>
#include <utility>

namespace key_value {
namespace {

constexpr auto kStepTimeout = 2s;  // of an append, and of a wait for the table
constexpr int32_t kAnyEpoch = -1;

// Clients try the next node also if this one has no replica.
Message ResponseOfLeader(const Replicas::Status& status) {
  return status.code == Replicas::Code::kNotFound ? Message{kOtherNode, status.message} : ToResponse(status);
}

}  // namespace

// Each request is a producer with one batch. So any leader knows a retry, and appends it only if its log lacks it.
void Values::Append(RequestId id, const Replicas::Record& record, int32_t leader_epoch, const Respond& respond) {
  const auto batch = std::make_shared<std::vector<std::byte>>();  // lives until the append has ended
  const Status made = Replicas::MakeProducerBatch({id, /*producer_epoch=*/0, /*first_sequence=*/0}, {record}, *batch);
  if (!made.ok()) return respond(ToResponse(made));

  replicas_.Append(
      {.partition = kPartition, .batch = *batch, .timeout = kStepTimeout, .leader_epoch = leader_epoch},
      [batch, respond](const Status& status, const Replicas::Appended&) { respond(ResponseOfLeader(status)); });
}

// After the barrier, a Peek sees every acknowledged write, and every earlier write that may still be committed.
void Values::AfterBarrier(std::function<void(int32_t leader_epoch)> next, const Respond& respond) {
  table_.AsyncBarrier(kStepTimeout, [next = std::move(next), respond](const Status& status, int32_t leader_epoch) {
    status.ok() ? next(leader_epoch) : respond(ResponseOfLeader(status));
  });
}

void Values::Get(const std::string& key, const Respond& respond) {
  const auto read = [this, key, respond](int32_t) {
    std::optional<std::string> value;
    if (const Status status = table_.Peek(key, value); !status.ok()) return respond(ResponseOfLeader(status));
    respond(value ? Message{kDone, *value + "\n"} : Message{kFailed, "there is no key '" + key + "'"});
  };
  AfterBarrier(read, respond);
}

// A service with large scans would pass them to another thread, since this one calls every `done`.
void Values::Scan(const std::string& prefix, const Respond& respond) {
  AfterBarrier([this, prefix, respond](int32_t) { respond(ScanLocally(prefix)); }, respond);
}

Message Values::ScanLocally(const std::string& prefix) {
  std::string lines;
  const Status status = table_.PeekScan(prefix, [&](std::string_view key, std::string_view value) {
    lines.append(key).append("=").append(value).append("\n");
    return true;
  });
  return status.ok() ? Message{kDone, std::move(lines)} : ResponseOfLeader(status);
}

void Values::Write(RequestId id, const std::string& key, const std::optional<std::string>& value,
                   const Respond& respond) {
  const auto write = [=, this](const Respond& end) { Append(id, {.key = key, .value = value}, kAnyEpoch, end); };
  RunInTurn(key, write, respond);
}

// The leader epoch keeps another leader's writes out between the comparison and the write.
void Values::CompareAndSet(RequestId id, const std::string& key, const std::optional<std::string>& expected,
                           const std::string& value, const Respond& respond) {
  const auto compare = [=, this](int32_t leader_epoch, const Respond& end) {
    std::optional<std::string> found;
    if (const Status status = table_.Peek(key, found); !status.ok()) return end(ResponseOfLeader(status));

    // The value also differs if an earlier try has succeeded. The append then only confirms that try.
    if (found != expected) {
      std::vector<Replicas::ActiveProducer> producers;
      if (const Status listed = replicas_.ListProducers(kPartition, producers); !listed.ok())
        return end(ResponseOfLeader(listed));
      if (std::ranges::find(producers, id, &Replicas::ActiveProducer::producer_id) == producers.end())
        return end({kFailed, found ? "the value is '" + *found + "'" : "there is no key '" + key + "'"});
    }
    Append(id, {.key = key, .value = value}, leader_epoch, end);
  };

  const auto job = [this, compare](const Respond& end) {
    AfterBarrier([compare, end](int32_t leader_epoch) { compare(leader_epoch, end); }, end);
  };
  RunInTurn(key, job, respond);
}

// The writes of one key run one at a time, so that none comes between a comparison and its write.
void Values::RunInTurn(const std::string& key, Job job, const Respond& respond) {
  if (key.empty()) return respond({kFailed, "the key is empty"});
  const auto run = [this, key, job = std::move(job), respond] {
    job([this, key, respond](Message response) {
      respond(std::move(response));
      EndTurn(key);
    });
  };

  std::unique_lock lock(mutex_);
  const auto [turn, is_first] = turns_.try_emplace(key);
  if (!is_first) {
    turn->second.emplace_back(run);
    return;
  }
  lock.unlock();
  run();
}

void Values::EndTurn(const std::string& key) {
  std::unique_lock lock(mutex_);
  std::deque<std::function<void()>>& waiting = turns_.at(key);
  if (waiting.empty()) {
    turns_.erase(key);
    return;
  }
  const std::function<void()> next = std::move(waiting.front());
  waiting.pop_front();
  lock.unlock();
  next();
}

}  // namespace key_value
