// The bounds of the numbers in LogConfig and CompactionLimits.
#pragma once

#include "log/base/bounded_setting.h"
#include "log/compaction/offset_map.h"

namespace slipstream::bounded {

inline constexpr BoundedSetting kSegmentBytes{"segment.bytes", {14}};
inline constexpr BoundedSetting kSegmentMs{"segment.ms", {1}};
inline constexpr BoundedSetting kSegmentIndexBytes{"segment.index.bytes", {4}};
inline constexpr BoundedSetting kIndexIntervalBytes{"index.interval.bytes", {0}};
inline constexpr BoundedSetting kFlushMessages{"flush.messages", {1}};
inline constexpr BoundedSetting kFlushMs{"flush.ms", {0}};
inline constexpr BoundedSetting kFlushBytesMax{"flush.bytes.max", {1}};
inline constexpr BoundedSetting kFileDeleteDelayMs{"file.delete.delay.ms", {0}};
inline constexpr BoundedSetting kRetentionMs{"retention.ms", {-1}};
inline constexpr BoundedSetting kDeleteRetentionMs{"delete.retention.ms", {0}};
inline constexpr BoundedSetting kMinCompactionLagMs{"min.compaction.lag.ms", {0}};
inline constexpr BoundedSetting kMaxCompactionLagMs{"max.compaction.lag.ms", {1}};
inline constexpr BoundedSetting kProducerIdExpirationMs{"producer.id.expiration.ms", {1}};
inline constexpr BoundedSetting kMessageTimestampBeforeMaxMs{"message.timestamp.before.max.ms", {0}};
inline constexpr BoundedSetting kMessageTimestampAfterMaxMs{"message.timestamp.after.max.ms", {0}};
inline constexpr BoundedSetting kMaxDecompressedMessageBytes{"max.decompressed.message.bytes", {1}};
inline constexpr BoundedSetting kCompressionGzipLevel{"compression.gzip.level", {-1, 9}};
inline constexpr BoundedSetting kCompressionLz4Level{"compression.lz4.level", {1, 17}};
inline constexpr BoundedSetting kCompressionZstdLevel{"compression.zstd.level", {-131'072, 22}};
inline constexpr BoundedSetting kLogCleanerDedupeBufferSize{"log.cleaner.dedupe.buffer.size",
                                                            {int64_t{2 * OffsetMap::kEntryBytes}, int64_t{1} << 40}};
inline constexpr BoundedSetting kLogCleanerBackoffMs{"log.cleaner.backoff.ms", {1, INT64_MAX / 2'000'000}};

}  // namespace slipstream::bounded
