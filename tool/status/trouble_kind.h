// The troubles that a partition can have. Each has a name that the troubleshooting page lists.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>

namespace slipstream {

enum class TroubleKind : uint8_t {
  kAuthentication,
  kDamagedRecords,
  kDiskFull,
  kDiverged,
  kFailed,
  kGap,
  kKeepsLess,
  kLeftOut,
  kLogOffline,
  kMissedTombstones,
  kNoLeader,
  kOldFormat,
  kOpenTransaction,
  kOtherCluster,
  kOutOfSync,
  kPermission,
  kRecordTooLarge,
  kRetrying,
  kSourceSilent,
  kStoreStalled,
  kUnderMinIsr,
  kWrittenAfterPromote,
};

struct TroubleText {
  absl::string_view name;           // scripts and alerts match it, so it never changes
  absl::string_view cause, remedy;  // one sentence each
};

TroubleText DescribeTrouble(TroubleKind kind);

}  // namespace slipstream
