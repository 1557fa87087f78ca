// A part of <slipstream/replicas.h>: what a broker passes on from its clients' requests, and what it gets for the
// responses. Programs name these types Replicas::AppendRequest, Replicas::Fetched and so on.
//
// A `leader_epoch` in a request is the one that the caller takes for current (KIP-320); -1: it is not checked. If the
// broker's is higher, the request fails with FENCED_LEADER_EPOCH (kStale); if lower, with UNKNOWN_LEADER_EPOCH
// (kUnavailable). A `topic_id` that is not all 0 must be the replica's: else INCONSISTENT_TOPIC_ID (kRefused). Requests
// without one get that error while the last state has named another topic id than the replica's.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "slipstream/replicas/states.h"

namespace slipstream {

struct ReplicasRequests : ReplicasStates {
  // Produce.
  enum class Acks {
    // Return when all in-sync replicas have the batch. By default these are at least two, and it is on their disks.
    kAll,
    kLeader,  // return when it is in this log; an election may lose it
  };
  // Of AppendRecord, which copies the bytes before it returns. The fields from `acks` on are those of AppendRequest.
  struct RecordRequest {
    struct Header {
      std::string_view key;
      std::optional<std::string_view> value = {};
    };
    Partition partition;
    std::optional<std::string_view> key = {}, value = {};  // any bytes; nullopt: null
    int64_t timestamp = -1;                                // milliseconds since 1970; -1: now
    std::vector<Header> headers = {};
    Acks acks = Acks::kAll;
    std::chrono::milliseconds timeout{30'000};
    int32_t leader_epoch = -1;
    bool flush = false;
    TopicId topic_id = {};
  };
  struct AppendRequest {
    Partition partition;
    std::span<const std::byte> batch;  // one, in Kafka's format (magic 2). Keep it unchanged until `done` is called
    Acks acks = Acks::kAll;
    std::chrono::milliseconds timeout{30'000};  // for the in-sync replicas; the TransactionCheck may take as long
    int32_t leader_epoch = -1;
    bool flush = false;  // wait for an fsync of the leader's log, even if the topic's flush.messages asks for none
    std::string transactional_id = {};  // needed for a batch of a transaction; empty: none
    int16_t version = 11;  // of the client's Produce request. It decides on error codes, and on TransactionCheck::add
    TopicId topic_id = {};
  };
  struct Appended {
    int64_t offset = -1;           // of the first record; -1: nothing was appended
    int64_t log_append_time = -1;  // for the response; -1: the records keep their own timestamps
    int64_t log_start = -1;
    std::vector<int32_t> invalid_records = {};  // the indexes of the records for which the batch was refused
  };
  struct AppendResult {  // of AppendAll
    Status status = {};
    Appended appended = {};
  };
  struct Record {  // for MakeBatch
    struct Header {
      std::string key;
      std::optional<std::string> value = {};
    };
    std::optional<std::string> key = {}, value = {};
    int64_t timestamp = -1;  // milliseconds since 1970; -1: now
    std::vector<Header> headers = {};
  };
  struct BatchProducer {  // for MakeProducerBatch
    int64_t id = -1;
    int16_t epoch = 0;
    int32_t first_sequence = 0;  // counts the producer's records in this partition and epoch, from 0
    bool is_transactional = false;
  };

  // Fetch.
  struct ReadRequest {
    Partition partition;
    int64_t offset = 0;
    size_t bytes_min = 1, bytes_max = 1 << 20;  // the first batch may exceed the maximum
    std::chrono::milliseconds wait{0};          // for `bytes_min`
    // Reads up to the last stable offset. False: up to the high watermark, and without Fetched::aborted. A broker
    // passes its client's isolation level on.
    bool read_committed = true;
    int32_t leader_epoch = -1;
    int32_t last_fetched_epoch = -1;  // of the reader's last batch, see Fetched::diverging; -1: it is not checked
    bool leader_only = false;         // a follower returns kNotLeader, as Fetch below version 11 demands
    bool as_region = false;           // return Fetched::region, not a copy
    TopicId topic_id = {};
  };
  // Bytes of a segment file, for sendfile or pread. They were just in the page cache. They may end with a part of a
  // batch, which Kafka's clients ignore. Only a truncation below the high watermark, after an unclean election, changes
  // them.
  struct Region {
    int descriptor = -1;  // do not close it, or use its file position; -1: there are no records
    int64_t position = 0;
    size_t bytes = 0;
    std::shared_ptr<const void> file = {};  // keeps the descriptor open, also after Delete and Close
  };
  // The producer's records from `first_offset` up to its next abort marker.
  struct AbortedRange {
    int64_t producer_id = -1, first_offset = -1;
    bool operator==(const AbortedRange&) const = default;
  };
  struct EpochEnd {
    int32_t leader_epoch = -1;  // the highest of the log that is not above the one asked for; -1: unknown
    int64_t end_offset = -1;    // where the next epoch begins, or the log ends
    bool operator==(const EpochEnd&) const = default;
  };
  struct Records {
    std::vector<std::byte> batches;  // whole batches, as in the leader's log; the first may begin below the offset
    int64_t next_offset = 0;         // where to read on
  };
  struct Fetched {         // RecordReader takes it
    Records records = {};  // with as_region it has no batches, and next_offset is the request's offset
    Region region = {};
    int64_t log_start = -1, high_watermark = -1, last_stable_offset = -1;
    std::vector<AbortedRange> aborted = {};  // with read_committed: what the reader must skip
    EpochEnd diverging =
        {};  // end_offset >= 0: the reader has records from there on that this log lacks; none are read
    // True: this broker leads, and all confirmed records lie below `high_watermark`. False on a follower, and on a new
    // leader until an ISR of min.insync.replicas has fetched from it.
    bool knows_end = false;
    int64_t offset = 0;  // of the request
  };
  struct ReadLimits {  // of ReadAll, for all partitions together
    size_t bytes_min = 1, bytes_max = 50 << 20;
    std::chrono::milliseconds wait{0};  // for `bytes_min`
  };
  struct ReadResult {  // of ReadAll
    Status status = {};
    Fetched fetched = {};
  };

  // ListOffsets.
  struct OffsetRequest {
    static constexpr int64_t kLatest = -1, kEarliest = -2, kMaxTimestamp = -3;
    Partition partition;
    int64_t timestamp = kLatest;  // or milliseconds since 1970: finds the first record at or after it
    bool read_committed = true;   // the log ends at the last stable offset; false: at the high watermark
    int32_t leader_epoch = -1;
    TopicId topic_id = {};
  };
  struct ListedOffset {
    int64_t offset = -1, timestamp = -1;  // offset -1: there is no such record
    int32_t leader_epoch = -1;
  };

  // Transactions. A coordinator ends a transaction only in the partitions that it knows of. So the leader asks before
  // it appends the first batch (KIP-890): otherwise a late batch would hold the last stable offset back for ever.
  struct TransactionCheck {
    uint64_t id = 0;  // for AnswerCheck
    Partition partition;
    std::string transactional_id;
    int64_t producer_id = -1;
    int16_t producer_epoch = -1;
    bool add = false;  // the coordinator must add the partition: from Produce version 12 on clients do not
  };
  // WriteTxnMarkers.
  struct Marker {
    Partition partition;
    int64_t producer_id = -1;
    int16_t producer_epoch = -1;
    bool commit = false;             // false: abort
    int32_t coordinator_epoch = 0;   // a lower one than the producer's last marker had is refused
    int8_t transaction_version = 0;  // from 2 on, each marker must raise the producer's epoch
  };
  // DescribeProducers.
  struct ActiveProducer {
    int64_t producer_id = -1;
    int32_t producer_epoch = -1, last_sequence = -1, coordinator_epoch = -1;
    int64_t last_timestamp = -1;
    int64_t transaction_start = -1;  // the first offset of its open transaction; -1: none is open
  };
};

}  // namespace slipstream
