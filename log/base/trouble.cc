#include "log/base/trouble.h"

#include <absl/strings/cord.h>

#include <string>
#include <utility>

namespace slipstream {
namespace {

constexpr absl::string_view kTroublePayload = "slipstream/trouble";

}  // namespace

const char* NameOf(TroubleKind kind) {
  switch (kind) {
    case TroubleKind::kAuthentication: return "authentication";
    case TroubleKind::kDamagedRecords: return "damaged-records";
    case TroubleKind::kDiskFull: return "disk-full";
    case TroubleKind::kDiverged: return "diverged";
    case TroubleKind::kFailed: return "failed";
    case TroubleKind::kGap: return "gap";
    case TroubleKind::kIncomplete: return "incomplete";
    case TroubleKind::kKeepsLess: return "keeps-less";
    case TroubleKind::kLeftOut: return "left-out";
    case TroubleKind::kLogOffline: return "log-offline";
    case TroubleKind::kMissedTombstones: return "missed-tombstones";
    case TroubleKind::kNoLeader: return "no-leader";
    case TroubleKind::kNoTopics: return "no-topics";
    case TroubleKind::kOldFormat: return "old-format";
    case TroubleKind::kOpenTransaction: return "open-transaction";
    case TroubleKind::kOtherCluster: return "other-cluster";
    case TroubleKind::kOutOfSync: return "out-of-sync";
    case TroubleKind::kPaused: return "paused";
    case TroubleKind::kPermission: return "permission";
    case TroubleKind::kRecordTooLarge: return "record-too-large";
    case TroubleKind::kRetrying: return "retrying";
    case TroubleKind::kSourceSilent: return "source-silent";
    case TroubleKind::kStoreDamaged: return "store-damaged";
    case TroubleKind::kStoreStalled: return "store-stalled";
    case TroubleKind::kUnderMinIsr: return "under-min-isr";
    case TroubleKind::kUnproven: return "unproven";
    case TroubleKind::kWrittenAfterPromote: return "written-after-promote";
  }
  return "failed";
}

absl::Status WithTrouble(absl::Status error, std::optional<TroubleKind> kind) {
  if (kind) error.SetPayload(kTroublePayload, absl::Cord(absl::string_view(std::string(1, static_cast<char>(*kind)))));
  return error;
}

std::optional<TroubleKind> TroubleOf(const absl::Status& error) {
  if (const auto payload = error.GetPayload(kTroublePayload)) return static_cast<TroubleKind>((*payload)[0]);
  if (absl::IsUnauthenticated(error)) return TroubleKind::kAuthentication;
  return std::nullopt;
}

absl::Status Restate(const absl::Status& cause, absl::StatusCode code, absl::string_view message) {
  absl::Status restated(code, message);
  cause.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) { restated.SetPayload(url, payload); });
  return WithTrouble(std::move(restated), TroubleOf(cause));
}

}  // namespace slipstream
