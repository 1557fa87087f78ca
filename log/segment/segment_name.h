// Names of segment files: the base offset in 20 digits, a suffix for the content, and a mark (.cleaned, .swap,
// .deleted) while the file is being added or removed (LOG-37, LOG-38).
#pragma once

#include <absl/strings/string_view.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <string>

#include "log/base/offset.h"
#include "log/base/stored_path.h"

namespace slipstream {

inline constexpr absl::string_view kLogSuffix = ".log";
inline constexpr absl::string_view kOffsetIndexSuffix = ".index";
inline constexpr absl::string_view kTimeIndexSuffix = ".timeindex";
inline constexpr absl::string_view kTransactionIndexSuffix = ".txnindex";
inline constexpr absl::string_view kSnapshotSuffix = ".snapshot";
// All files of one segment; the .log first.
inline constexpr std::array<absl::string_view, 5> kSegmentSuffixes = {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix,
                                                                      kTransactionIndexSuffix, kSnapshotSuffix};
inline constexpr absl::string_view kDeletedMark = ".deleted";
inline constexpr absl::string_view kCleanedMark = ".cleaned";
inline constexpr absl::string_view kSwapMark = ".swap";

// The largest distance of an offset from its segment's base: indexes store it in 31 bits.
inline constexpr int64_t kRelativeOffsetMax = std::numeric_limits<int32_t>::max();

std::string SegmentFileName(Offset base_offset, absl::string_view suffix);

// A segment's file, by the parts of its path. There are very many, and few are used, so the path is built when needed.
struct SegmentFile {
  const StoredPath* directory = nullptr;  // outlives this
  Offset base_offset;
  absl::string_view suffix;     // one of the constants above
  absl::string_view mark = "";  // one of the constants above, or none
  std::filesystem::path path() const;
};

// Returns the number before the first dot; nullopt: there is none.
std::optional<Offset> OffsetFromFileName(absl::string_view name);

}  // namespace slipstream
