#include "log/log_config.h"

#include <absl/strings/str_cat.h>

#include "log/base/status.h"
#include "log/log_bounds.h"

namespace slipstream {

absl::Status LogConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(bounded::kSegmentBytes.Check(segment_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kSegmentMs.Check(segment_ms.count()));
  SLIP_RETURN_IF_ERROR(bounded::kSegmentIndexBytes.Check(segment_index_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kFlushMessages.Check(flush_messages));
  SLIP_RETURN_IF_ERROR(bounded::kFlushMs.Check(flush_ms.count()));
  SLIP_RETURN_IF_ERROR(bounded::kFlushBytesMax.Check(flush_bytes_max));
  SLIP_RETURN_IF_ERROR(bounded::kFileDeleteDelayMs.Check(file_delete_delay.count()));
  SLIP_RETURN_IF_ERROR(bounded::kRetentionMs.Check(retention_ms.count()));
  SLIP_RETURN_IF_ERROR(bounded::kDeleteRetentionMs.Check(delete_retention.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMinCompactionLagMs.Check(min_compaction_lag.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMaxCompactionLagMs.Check(max_compaction_lag.count()));
  if (max_compaction_lag < min_compaction_lag)
    return absl::InvalidArgumentError(absl::StrCat("max.compaction.lag.ms is ", max_compaction_lag.count(),
                                                   ", must be at least min.compaction.lag.ms, ",
                                                   min_compaction_lag.count()));
  // Written as a negation, so that NaN is refused too.
  if (!(min_cleanable_dirty_ratio >= 0 && min_cleanable_dirty_ratio <= 1))
    return absl::InvalidArgumentError(
        absl::StrCat("min.cleanable.dirty.ratio is ", min_cleanable_dirty_ratio, ", must be within 0 and 1"));
  SLIP_RETURN_IF_ERROR(bounded::kProducerIdExpirationMs.Check(producer_id_expiration.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMessageTimestampBeforeMaxMs.Check(timestamp_before_max.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMessageTimestampAfterMaxMs.Check(timestamp_after_max.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMaxDecompressedMessageBytes.Check(record_bytes_max));
  SLIP_RETURN_IF_ERROR(bounded::kCompressionGzipLevel.Check(gzip_level));
  SLIP_RETURN_IF_ERROR(bounded::kCompressionLz4Level.Check(lz4_level));
  SLIP_RETURN_IF_ERROR(bounded::kCompressionZstdLevel.Check(zstd_level));
  return bounded::kIndexIntervalBytes.Check(index_interval_bytes);
}

}  // namespace slipstream
