// What holds a partition up. The place where an error arises attaches the kind, so no code depends on a message's
// words.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>

namespace slipstream {

enum class TroubleKind : uint8_t {
  kAuthentication,
  kDamagedRecords,
  kDiskFull,
  kDiverged,
  kFailed,
  kGap,
  kIncomplete,
  kKeepsLess,
  kLeftOut,
  kLogOffline,
  kMissedTombstones,
  kNoLeader,
  kNoTopics,
  kOldFormat,
  kOpenTransaction,
  kOtherCluster,
  kOutOfSync,
  kPaused,
  kPermission,
  kRecordTooLarge,
  kRetrying,
  kSourceSilent,
  kStoreDamaged,
  kStoreStalled,
  kUnderMinIsr,
  kUnproven,
  kWrittenAfterPromote,
};

// Returns a string literal that the troubleshooting page lists. Scripts and alerts match it, so it never changes.
const char* NameOf(TroubleKind kind);

// Returns the error with `kind` attached, in place of any other. OK and nullopt change nothing. Annotate keeps the
// kind.
absl::Status WithTrouble(absl::Status error, std::optional<TroubleKind> kind);
// Returns the kind that is attached; without one kAuthentication for kUnauthenticated, and nullopt for other codes.
std::optional<TroubleKind> TroubleOf(const absl::Status& error);

// Returns an error with another code or message that keeps the trouble and all else that is attached to `cause`.
// A Status that is built from `cause.message()` loses them.
absl::Status Restate(const absl::Status& cause, absl::StatusCode code, absl::string_view message);
inline absl::Status Restate(const absl::Status& cause, absl::StatusCode code) {
  return Restate(cause, code, cause.message());
}

}  // namespace slipstream
