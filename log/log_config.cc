#include "log/log_config.h"

#include <absl/strings/str_cat.h>

#include "log/in_range.h"
#include "log/status.h"

namespace slipstream {
namespace {

absl::Status AtLeast(absl::string_view field, int64_t value, int64_t bound) {
  if (value >= bound) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(field, " is ", value, ", must be at least ", bound));
}

}  // namespace

absl::Status LogConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(AtLeast("segment.bytes", segment_bytes, 14));
  SLIP_RETURN_IF_ERROR(AtLeast("segment.ms", segment_ms.count(), 1));
  SLIP_RETURN_IF_ERROR(AtLeast("segment.index.bytes", segment_index_bytes, 4));
  SLIP_RETURN_IF_ERROR(AtLeast("flush.messages", flush_messages, 1));
  SLIP_RETURN_IF_ERROR(AtLeast("flush.ms", flush_ms.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("flush.bytes.max", flush_bytes_max, 1));
  SLIP_RETURN_IF_ERROR(AtLeast("file.delete.delay.ms", file_delete_delay.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("retention.ms", retention_ms.count(), -1));
  SLIP_RETURN_IF_ERROR(AtLeast("delete.retention.ms", delete_retention.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("min.compaction.lag.ms", min_compaction_lag.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("max.compaction.lag.ms", max_compaction_lag.count(), 1));
  if (max_compaction_lag < min_compaction_lag)
    return absl::InvalidArgumentError(absl::StrCat("max.compaction.lag.ms is ", max_compaction_lag.count(),
                                                   ", must be at least min.compaction.lag.ms, ",
                                                   min_compaction_lag.count()));
  // Written as a negation, so that NaN is refused too.
  if (!(min_cleanable_dirty_ratio >= 0 && min_cleanable_dirty_ratio <= 1))
    return absl::InvalidArgumentError(
        absl::StrCat("min.cleanable.dirty.ratio is ", min_cleanable_dirty_ratio, ", must be within 0 and 1"));
  SLIP_RETURN_IF_ERROR(AtLeast("producer.id.expiration.ms", producer_id_expiration.count(), 1));
  SLIP_RETURN_IF_ERROR(AtLeast("message.timestamp.before.max.ms", timestamp_before_max.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("message.timestamp.after.max.ms", timestamp_after_max.count(), 0));
  SLIP_RETURN_IF_ERROR(AtLeast("max.decompressed.message.bytes", record_bytes_max, 1));
  SLIP_RETURN_IF_ERROR(CheckInRange("compression.gzip.level", gzip_level, -1, 9));
  SLIP_RETURN_IF_ERROR(CheckInRange("compression.lz4.level", lz4_level, 1, 17));
  SLIP_RETURN_IF_ERROR(CheckInRange("compression.zstd.level", zstd_level, -131'072, 22));
  return AtLeast("index.interval.bytes", index_interval_bytes, 0);
}

}  // namespace slipstream
