// A partition's log as a Kafka broker keeps it: what it removes, and which producers it remembers. It never lies.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "log/record/control_record.h"
#include "log/record/record_batch.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/fetch.h"
#include "tests/sim/random.h"

namespace slipstream::kafka_sim {

struct ModelRecord {
  Offset offset;
  Timestamp timestamp;
  std::string key, value;
  // Not empty: it is a tombstone, and has `value` in a header of this name.
  std::string tombstone_header = {};
  bool operator==(const ModelRecord&) const = default;
};

// Returns the records that are left in a batch.
std::vector<ModelRecord> RecordsOf(ByteSpan batch);

class ModelLog {
 public:
  struct Batch {
    std::vector<std::byte> bytes;
    RecordBatchView view() const { return RecordBatchView(bytes); }
  };
  // A read returns at least one batch.
  struct ReadLimit {
    size_t bytes_max = SIZE_MAX;     // it takes no batch that would exceed this
    size_t bytes_enough = SIZE_MAX;  // it takes no more once it has this
  };
  struct Appended {
    KafkaError error = KafkaError::kNone;
    Offset base_offset;
    Timestamp append_time;  // as in the response: that of the batch which the leader had already; else -1
    bool is_there_already = false;
    // The producer was forgotten, so the leader could not check the sequence.
    bool is_unchecked = false;
  };
  struct WhoWrites {
    ProducerStamp producer;
    bool is_transactional = false;
  };

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  Offset last_stable() const;  // no transaction is open below it
  LeaderEpoch leader_epoch() const { return epochs_.back().first; }
  LeaderEpoch last_batch_epoch() const;  // -1: it is empty
  const std::deque<Batch>& batches() const { return batches_; }
  const std::map<int64_t, Offset>& open_transactions() const { return open_; }  // their first offsets, by producer

  // Appends a batch as it is, as a follower does. REQUIRES: it begins at end().
  void Add(std::vector<std::byte> bytes);
  // Truncates to `offset`, or to the batch boundary below it. REQUIRES: nothing but Add has changed the log.
  void TruncateTo(Offset offset);
  // Loses the batches that end after `offset`, as the only broker does in a power cut. The leader epoch stays.
  // REQUIRES: `offset` is not below the end of the first batch, unless the log starts at 0.
  void LoseEnd(Offset offset);

  // Appends what the model's own clients and coordinators write.
  void Append(const std::vector<ModelRecord>& records, const WhoWrites& who, Compression compression);
  void EndTransaction(const ProducerStamp& producer, ControlType how);
  // Appends a batch of an idempotent producer, or says why not, as Kafka does.
  Appended Produce(ByteSpan batch);

  // Fills in the records of a fetch response and their aborted transactions, or an error. The records are in `memory`.
  void Read(Offset from, ReadLimit limit, bool committed_only, std::vector<std::byte>& memory,
            PartitionData& data) const;
  // Returns the largest epoch up to the given one, and where it ends; both -1: there is none.
  EpochEndOffset EndOfEpoch(LeaderEpoch epoch) const;
  std::optional<Offset> OffsetAt(Timestamp timestamp) const;
  std::map<std::string, std::string> LiveValues() const;  // by key. REQUIRES: the log has no transactions
  // Returns the offsets of the records that are left below `end`.
  std::vector<Offset> OffsetsBelow(Offset end) const;

  void BeginEpoch() { epochs_.emplace_back(LeaderEpoch{leader_epoch().value + 1}, end_); }
  // Forgets producers by the timestamps of their last records, as each leader does from time to time.
  void ForgetProducers(Timestamp now);
  // A new leader, or one that has restarted, knows only the last batch of each producer.
  void ForgetEarlierBatches();
  void RemoveBelow(Offset start);
  // Keeps the last record of each key; nothing of the last batches changes. `removed` gets the offsets of the others.
  // A tombstone may go at any time, as with delete.retention.ms=0.
  void Compact(sim::Random& random, const std::function<void(Offset)>& removed);

 private:
  struct Written {
    int32_t first_sequence, last_sequence;
    Offset offset;
    Timestamp timestamp;
  };
  struct Producer {
    int16_t epoch = -1;
    std::deque<Written> last;  // at most 5, as in Kafka; never empty
  };
  struct Aborted {
    int64_t producer_id;
    Offset first, last;
  };

  Offset start_{0}, end_{0};
  std::vector<std::pair<LeaderEpoch, Offset>> epochs_{{LeaderEpoch{0}, Offset{0}}};
  std::deque<Batch> batches_;
  std::map<int64_t, Offset> open_;  // transactions, by their producers
  std::vector<Aborted> aborted_;
  std::map<int64_t, Producer> producers_;
};

}  // namespace slipstream::kafka_sim
