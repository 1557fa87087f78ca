#include "controller/embedded/messages.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "controller/embedded/encoding.h"
#include "log/base/status.h"

namespace slipstream {

template <>
struct StateCodec<embedded::Basis> : embedded::TiedCodec<embedded::Basis> {
  static auto Fields(auto& m) { return std::tie(m.topic_id, m.leader_epoch, m.partition_epoch); }
};
template <>
struct StateCodec<embedded::WantedIsr> : embedded::TiedCodec<embedded::WantedIsr> {
  static auto Fields(auto& m) { return std::tie(m.basis, m.isr); }
};
template <>
struct StateCodec<embedded::ReportedLog> : embedded::TiedCodec<embedded::ReportedLog> {
  static auto Fields(auto& m) {
    return std::tie(m.basis, m.log.end, m.log.epoch_starts, m.log.high_watermark, m.is_of_leader);
  }
};
template <>
struct StateCodec<embedded::Report> : embedded::TiedCodec<embedded::Report> {
  static auto Fields(auto& m) {
    return std::tie(m.cluster_id, m.broker, m.profile, m.clean_stop_epoch, m.broker_epoch, m.ticket, m.sequence,
                    m.seen.run, m.seen.changes, m.received, m.applied, m.wants_to_leave, m.wanted_isrs, m.failed,
                    m.logs, m.deleted);
  }
};
template <>
struct StateCodec<embedded::Verdict> {
  static void Encode(std::string& out, embedded::Verdict verdict) { out += static_cast<char>(verdict); }
  static embedded::Verdict Decode(ByteCursor& in) {
    const auto verdict = static_cast<embedded::Verdict>(in.Int8());
    if (verdict > embedded::Verdict::kLeft) in.Fail();
    return verdict;
  }
};
template <>
struct StateCodec<embedded::ReplyHead> : embedded::TiedCodec<embedded::ReplyHead> {
  static auto Fields(auto& m) {
    return std::tie(m.cluster_id, m.controller_epoch, m.session_timeout_ms, m.incarnation, m.sequence, m.verdict,
                    m.ticket, m.since, m.version.run, m.version.changes);
  }
};
template <>
struct StateCodec<embedded::Reply> : embedded::TiedCodec<embedded::Reply> {
  static auto Fields(auto& m) { return std::tie(m.head, m.delta); }
};

namespace embedded {
namespace {

bool HasPossibleFields(const Report& report) {
  for (const auto& [partition, wanted] : report.wanted_isrs)
    if (!AreDistinctBrokers(wanted.isr)) return false;
  for (const auto& [partition, reported] : report.logs)
    if (reported.log.end < Offset{0}) return false;

  const bool has_numbers = report.sequence > 0 && std::min({report.ticket, report.received, report.applied}) >= 0 &&
                           std::min(report.clean_stop_epoch, report.broker_epoch) >= -1;
  return has_numbers && report.broker >= BrokerId{0} && CheckProfile(report.profile).ok();
}

bool HasPossibleFields(const Reply& reply) {
  const ReplyHead& head = reply.head;
  const bool has_versions = head.since >= 0 && head.since <= head.version.changes && !head.version.run.IsZero();
  return has_versions && head.session_timeout_ms > 0 && head.ticket >= 0;
}

template <class Message>
absl::StatusOr<Message> DecodeFramed(FrameKind kind, absl::string_view name, absl::string_view bytes) {
  const auto refuse = [name](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat("the message is not a valid ", name, ": ", why));
  };
  const absl::StatusOr<absl::string_view> content = OpenFrame(kind, bytes);
  if (!content.ok()) return refuse(content.status().message());

  std::optional<std::tuple<Message>> decoded = DecodeState<Message>(*content);
  if (!decoded || !HasPossibleFields(std::get<0>(*decoded))) return refuse("a field has an invalid value");
  return std::get<0>(*std::move(decoded));
}

}  // namespace

std::string EncodeReport(const Report& report) { return MakeFrame(FrameKind::kReport, EncodeState(report)); }

std::string EncodeDelta(const Delta& delta) { return EncodeState(delta); }

std::string EncodeReply(const ReplyHead& head, absl::string_view encoded_delta) {
  return MakeFrame(FrameKind::kReply, EncodeState(head), encoded_delta);
}

absl::StatusOr<Report> DecodeReport(absl::string_view bytes) {
  return DecodeFramed<Report>(FrameKind::kReport, "report of a member", bytes);
}

absl::StatusOr<Reply> DecodeReply(absl::string_view bytes) {
  return DecodeFramed<Reply>(FrameKind::kReply, "reply of a controller", bytes);
}

}  // namespace embedded
}  // namespace slipstream
