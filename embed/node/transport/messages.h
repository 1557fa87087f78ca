// What nodes ask each other. A list of requests is the data of one Envelope request on the replication port.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/uuid.h"
#include "slipstream/node.h"

namespace slipstream::node {

using Status = Replicas::Status;
using Code = Replicas::Code;
using Cluster = controller::Cluster;
using Bytes = std::vector<std::byte>;
using Values = std::map<std::string, Node::Value, std::less<>>;

inline constexpr size_t kRequestBytesMax = 16 << 20;  // half of what the port takes in an Envelope
// A node waits at most this long for its replicas before it responds. The caller then asks again.
inline constexpr std::chrono::milliseconds kAttemptTime{2'000};

// ---- For the controller. ----

struct SendReport {
  uint64_t peer = 0;  // drawn by each process
  int32_t node = 0;
  Bytes report = {};
};
struct AwaitReplies {  // waits up to a second
  uint64_t peer = 0;
};

struct AlterTopic {
  std::string topic;
  Cluster::SettingChanges changes;
};
struct WidenTopic {
  std::string topic;
  int32_t partitions = 0;
};
struct DeleteTopic {
  std::string topic;
  Uuid only_id = {};  // of a repeated order, which must spare a topic that was created again. Zero: any
};
struct Reassign {
  Replicas::Partition partition;
  std::vector<int32_t> replicas;
  int64_t throttle = -1;
};
struct Elect {
  Replicas::Partition partition;
  bool is_unclean = false;
};
struct Replace {
  int32_t old_id = 0, new_id = 0;
};
using Order =
    std::variant<Cluster::NewTopic, AlterTopic, WidenTopic, DeleteTopic, Reassign, Elect, Cluster::Adoption, Replace>;

// ---- For a leader. ----

// A leader takes a request only in the leadership that its sender knows of.
struct Term {
  Replicas::Partition partition;
  Uuid topic_id = {};
  int32_t leader_epoch = -1;
  bool operator==(const Term&) const = default;
};

// A batch of Append, or the commit of a transaction.
struct Write {
  Term term = {};
  std::shared_ptr<const Bytes> batch = {};  // nullptr: it only confirms its reads
  int64_t producer = -1;
  int32_t first_sequence = 0;
  int64_t send_number = 0;   // grows with each request of the producer
  bool is_repeated = false;  // an earlier request may have appended the batch

  Values reads = {};
  uint64_t transaction = 0;  // the same in all its runs; 0: it is of Append
  int32_t conflicts = 0;     // of its earlier runs
  int64_t age_us = 0;        // since its first run began
};
struct Lookup {
  Term term = {};
  std::optional<std::string> key = {};  // nullopt: the range
  Node::KeyRange range = {};
};
struct ReadLog {
  Term term = {};
  int64_t offset = 0, bytes_max = 0, wait_ms = 0;
};

using Request = std::variant<SendReport, AwaitReplies, Order, Write, Lookup, ReadLog>;

enum class Outcome : int32_t {
  kFinal,
  kNotDone,  // it has had no effect; ask again
  kUnknown,  // it may have had one; ask again
};

struct Response {
  Outcome outcome = Outcome::kFinal;
  Status status = {};
  int64_t number = -1;  // of a Write: the first offset. Of an Order: the version that has it
  Values values = {};   // of a Lookup, and of a conflict
  bool has_more = false;
  Replicas::Fetched fetched = {};
  std::vector<Bytes> replies = {};
  std::vector<Cluster::Adopted> adopted = {};
};
using Respond = std::function<void(Response)>;  // called once, on any thread

Status Failure(Code code, std::string message);
inline Response NotDone(Status status) { return {Outcome::kNotDone, std::move(status)}; }
inline Response NotDone(std::string why) { return NotDone(Failure(Code::kUnavailable, std::move(why))); }
inline Response Final(Status status) { return {.status = std::move(status)}; }

std::string Describe(const Replicas::Partition& partition);  // "orders-0"
size_t SizeOf(const Values& values);                         // an upper bound of their encoding
Status ReadWrites(const Bytes& batch, Values& writes);

std::string Encode(const Request& request);
Bytes JoinRequests(const std::vector<std::string>& encoded);
Bytes EncodeResponses(const std::vector<Response>& responses);
// kDataLoss: the bytes are something else, or of a later format.
absl::StatusOr<std::vector<Request>> DecodeRequests(ByteSpan bytes);
absl::StatusOr<std::vector<Response>> DecodeResponses(ByteSpan bytes);

}  // namespace slipstream::node
