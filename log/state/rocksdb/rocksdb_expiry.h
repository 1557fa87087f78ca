// Expiry of entries in RocksDB: each value begins with the time at which it expires, and a compaction drops expired
// ones. For the RocksDB backend only: other files must not include RocksDB's headers.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>
#include <rocksdb/compaction_filter.h>

#include <memory>
#include <string>

#include "log/state/state_backend.h"

namespace slipstream {

// A value as it is stored: expires_at in ms (i64, big-endian, 0: never), then the bytes.
struct StoredValue {
  Timestamp expires_at;
  absl::string_view bytes;  // points into the stored value
};
std::string EncodeStoredValue(const StateValue& value);
// kDataLoss: too short.
absl::StatusOr<StoredValue> DecodeStoredValue(absl::string_view stored);

// Returns a filter that drops entries which had expired when the compaction began. It keeps malformed values, so that
// reads report them.
std::shared_ptr<rocksdb::CompactionFilterFactory> MakeExpiryFilterFactory(StateClock clock);

}  // namespace slipstream
