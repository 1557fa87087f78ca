// What the responses of S3 mean. Pure functions.
#pragma once

#include <absl/strings/string_view.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "session/http/web_connections.h"
#include "tools/backup/store/object_store.h"

namespace slipstream {

// Returns a code such as "NoSuchKey"; "" for a response that is no error, or has none.
std::string S3ErrorCode(const WebTransferResponse& response);

enum class S3Verdict {
  kFinal,        // the same request would get the same response
  kRetry,        // after a pause
  kWrongClock,   // sign again, with the store's time
  kWrongKeys,    // look for the keys again
  kWrongRegion,  // sign again, for RegionOfS3Bucket()
};
S3Verdict JudgeS3Response(const WebTransferResponse& response, const std::string& signed_region);

// Returns true if a PUT is refused because the object exists. A locked bucket says so before it looks at the condition.
bool IsS3NameTaken(const WebTransferResponse& response);
bool IsS3ChecksumMismatch(const WebTransferResponse& response);
// Returns the region that a response names; "": none.
std::string RegionOfS3Bucket(const WebTransferResponse& response);
// Returns what the user can do about a refusal; "": unknown. `action`: the right that the request needs.
std::string RemedyForS3Refusal(const WebTransferResponse& response, absl::string_view action,
                               absl::string_view origin_of_keys);

// Parses a Date header: "Fri, 25 Dec 2026 21:43:00 GMT".
std::optional<std::chrono::system_clock::time_point> ParseHttpDate(const std::string& text);

struct S3ContentRange {
  uint64_t first = 0, last = 0, object_size = 0;
};
// Parses "bytes 0-9/4711".
std::optional<S3ContentRange> ParseS3ContentRange(absl::string_view text);

struct S3ListPage {
  std::vector<StoredObject> objects;  // by their whole keys
  bool is_truncated = false;
  std::string continuation_token;
};
// Parses the response to ListObjectsV2. nullopt: it is incomplete, or something else.
std::optional<S3ListPage> ParseS3ListPage(absl::string_view xml);

}  // namespace slipstream
