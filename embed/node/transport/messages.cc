#include "embed/node/transport/messages.h"

#include <absl/strings/str_cat.h>

#include <tuple>
#include <utility>

#include "controller/embedded/encoding.h"
#include "embed/replicas/conversions.h"
#include "slipstream/records.h"

namespace slipstream {
namespace node {

constexpr int32_t kMessageFormat = 1;

// Codecs that only these messages need.
template <class T, int32_t kMin, int32_t kMax>
struct SmallCodec {
  static void Encode(std::string& out, T value) { AppendState(out, static_cast<int32_t>(value)); }
  static T Decode(ByteCursor& in) {
    const int32_t value = StateCodec<int32_t>::Decode(in);
    if (value < kMin || value > kMax) in.Fail();
    return in.failed() ? T{} : static_cast<T>(value);
  }
};

template <class Variant>
struct VariantCodec {
  static void Encode(std::string& out, const Variant& value) {
    std::visit([&](const auto& chosen) { AppendState(out, static_cast<int32_t>(value.index()), chosen); }, value);
  }
  static Variant Decode(ByteCursor& in) { return DecodeFrom<0>(StateCodec<int32_t>::Decode(in), in); }

  template <size_t kIndex>
  static Variant DecodeFrom(int32_t index, ByteCursor& in) {
    if constexpr (kIndex == std::variant_size_v<Variant>) {
      in.Fail();
      return {};
    } else {
      if (std::cmp_not_equal(index, kIndex)) return DecodeFrom<kIndex + 1>(index, in);
      return StateCodec<std::variant_alternative_t<kIndex, Variant>>::Decode(in);
    }
  }
};

}  // namespace node

template <>
struct StateCodec<int16_t> : node::SmallCodec<int16_t, INT16_MIN, INT16_MAX> {};
template <>
struct StateCodec<node::Code> : node::SmallCodec<node::Code, 0, std::to_underlying(node::Code::kFailed)> {};
template <>
struct StateCodec<node::Outcome> : node::SmallCodec<node::Outcome, 0, std::to_underlying(node::Outcome::kUnknown)> {};

template <>
struct StateCodec<node::Bytes> {
  static void Encode(std::string& out, const node::Bytes& bytes) {
    AppendState(out, static_cast<int64_t>(bytes.size()));
    absl::StrAppend(&out, AsText(bytes));
  }
  static node::Bytes Decode(ByteCursor& in) { return CopyBytes(in.Text(StateCodec<int64_t>::Decode(in))); }
};
template <>
struct StateCodec<std::shared_ptr<const node::Bytes>> {
  static void Encode(std::string& out, const std::shared_ptr<const node::Bytes>& bytes) {
    AppendState(out, bytes != nullptr);
    if (bytes != nullptr) AppendState(out, *bytes);
  }
  static std::shared_ptr<const node::Bytes> Decode(ByteCursor& in) {
    if (!StateCodec<bool>::Decode(in)) return nullptr;
    return std::make_shared<const node::Bytes>(StateCodec<node::Bytes>::Decode(in));
  }
};
template <>
struct StateCodec<Replicas::TopicId> {
  static void Encode(std::string& out, const Replicas::TopicId& id) { AppendState(out, ToUuid(id)); }
  static Replicas::TopicId Decode(ByteCursor& in) { return ToTopicId(StateCodec<Uuid>::Decode(in)); }
};

// Gives `Type` the codec of the listed fields of `m`.
#define SLIP_MESSAGE_FIELDS(Type, ...)                            \
  template <>                                                     \
  struct StateCodec<Type> : embedded::TiedCodec<Type> {           \
    static auto Fields(auto& m) { return std::tie(__VA_ARGS__); } \
  }

SLIP_MESSAGE_FIELDS(Replicas::Partition, m.topic, m.index);
SLIP_MESSAGE_FIELDS(Replicas::Status, m.code, m.message, m.kafka_error);
SLIP_MESSAGE_FIELDS(Replicas::Fetched, m.records.batches, m.records.next_offset, m.log_start, m.high_watermark,
                    m.last_stable_offset, m.knows_end, m.offset);
SLIP_MESSAGE_FIELDS(node::Cluster::NewTopic, m.name, m.partitions, m.replication_factor, m.settings, m.replicas,
                    m.validate_only);
SLIP_MESSAGE_FIELDS(node::Cluster::Adoption, m.brokers, m.topics_from, m.validate_only);
SLIP_MESSAGE_FIELDS(node::Cluster::Adopted, m.partition, m.topic_id, m.replicas, m.most_complete, m.log_end,
                    m.set_aside);
SLIP_MESSAGE_FIELDS(node::SendReport, m.peer, m.node, m.report);
SLIP_MESSAGE_FIELDS(node::AwaitReplies, m.peer);
SLIP_MESSAGE_FIELDS(node::AlterTopic, m.topic, m.changes);
SLIP_MESSAGE_FIELDS(node::WidenTopic, m.topic, m.partitions);
SLIP_MESSAGE_FIELDS(node::DeleteTopic, m.topic, m.only_id);
SLIP_MESSAGE_FIELDS(node::Reassign, m.partition, m.replicas, m.throttle);
SLIP_MESSAGE_FIELDS(node::Elect, m.partition, m.is_unclean);
SLIP_MESSAGE_FIELDS(node::Replace, m.old_id, m.new_id);
SLIP_MESSAGE_FIELDS(node::Term, m.partition, m.topic_id, m.leader_epoch);
SLIP_MESSAGE_FIELDS(node::Write, m.term, m.batch, m.producer, m.first_sequence, m.send_number, m.is_repeated, m.reads,
                    m.transaction, m.conflicts, m.age_us);
SLIP_MESSAGE_FIELDS(node::Lookup, m.term, m.key, m.range.prefix, m.range.start, m.range.limit);
SLIP_MESSAGE_FIELDS(node::ReadLog, m.term, m.offset, m.bytes_max, m.wait_ms);
SLIP_MESSAGE_FIELDS(node::Response, m.outcome, m.status, m.number, m.values, m.has_more, m.fetched, m.replies,
                    m.adopted);
#undef SLIP_MESSAGE_FIELDS

template <>
struct StateCodec<node::Order> : node::VariantCodec<node::Order> {};
template <>
struct StateCodec<node::Request> : node::VariantCodec<node::Request> {};

namespace node {
namespace {

template <class Message>
absl::StatusOr<std::vector<Message>> DecodeMessages(ByteSpan bytes) {
  auto decoded = DecodeState<int32_t, std::vector<Message>>(AsText(bytes));
  if (!decoded || std::get<0>(*decoded) != kMessageFormat)
    return absl::DataLossError("the message is not from a node, or from one of a later release");
  return std::get<1>(*std::move(decoded));
}

}  // namespace

Status Failure(Code code, std::string message) {
  switch (code) {
    case Code::kUnavailable: return MakeStatus(code, KafkaError::kLeaderNotAvailable, std::move(message));
    case Code::kNotFound: return MakeStatus(code, KafkaError::kUnknownTopicOrPartition, std::move(message));
    case Code::kTimeout: return MakeStatus(code, KafkaError::kRequestTimedOut, std::move(message));
    case Code::kClosed: return MakeStatus(code, KafkaError::kNotLeaderOrFollower, std::move(message));
    default: return MakeStatus(code, KafkaError::kInvalidRequest, std::move(message));
  }
}

std::string Describe(const Replicas::Partition& partition) { return ToTopicPartition(partition).ToString(); }

// A text is encoded with two bytes for each zero byte.
size_t SizeOf(const Values& values) {
  constexpr size_t kEntryBytes = 8;
  size_t bytes = 0;
  for (const auto& [key, value] : values) bytes += kEntryBytes + 2 * (key.size() + (value ? value->size() : 0));
  return bytes;
}

Status ReadWrites(const Bytes& batch, Values& writes) {
  RecordReader reader(batch, 0, {});
  for (RecordReader::Record record; reader.Next(record);)
    if (record.key) writes[std::string(*record.key)] = record.value;
  return reader.error().empty() ? Status() : Failure(Code::kInvalidArgument, reader.error());
}

std::string Encode(const Request& request) { return EncodeState(true, request); }  // as an element of a vector

Bytes JoinRequests(const std::vector<std::string>& encoded) {
  Bytes joined = CopyBytes(EncodeState(kMessageFormat));
  for (const std::string& request : encoded) joined.append_range(AsBytes(request));
  joined.append_range(AsBytes(EncodeState(false)));
  return joined;
}

Bytes EncodeResponses(const std::vector<Response>& responses) {
  return CopyBytes(EncodeState(kMessageFormat, responses));
}

absl::StatusOr<std::vector<Request>> DecodeRequests(ByteSpan bytes) { return DecodeMessages<Request>(bytes); }
absl::StatusOr<std::vector<Response>> DecodeResponses(ByteSpan bytes) { return DecodeMessages<Response>(bytes); }

}  // namespace node
}  // namespace slipstream
