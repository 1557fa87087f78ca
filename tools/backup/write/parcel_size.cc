#include "tools/backup/write/parcel_size.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace slipstream {
namespace {

constexpr size_t kLargeParcelsPerSpool = 6, kSmallParcelsPerSpool = 24;
constexpr size_t kSmallParcelBytesMin = 4 << 20, kParcelBytesMax = 64 << 20;
constexpr size_t kParcelsBetweenTries = 1000;

}  // namespace

ParcelSize::ParcelSize(size_t spool_bytes)
    : spool_bytes_(spool_bytes),
      large_bytes_(std::min(spool_bytes / kLargeParcelsPerSpool, kParcelBytesMax)),
      small_bytes_(std::min(std::max(spool_bytes / kSmallParcelsPerSpool, kSmallParcelBytesMin), large_bytes_)) {}

void ParcelSize::OnSlowStore() { is_small_ = is_small_ || parcels_until_next_try_ == 0; }

void ParcelSize::OnStored(size_t bytes, std::chrono::nanoseconds took, size_t sent_bytes) {
  // As if the spool had been full. It then turns over once in that time.
  const auto turnover = std::chrono::duration_cast<std::chrono::nanoseconds>(
      took * (static_cast<double>(spool_bytes_) / static_cast<double>(std::max<size_t>(sent_bytes, 1))));
  if (bytes >= large_bytes_) {
    // In a store that is busy itself, large parcels are slower beside small ones, and those faster than they will be.
    if (!is_small_ || !large_turnover_) large_turnover_ = turnover;
    round_ = {};
    parcels_until_next_try_ -= std::min<size_t>(parcels_until_next_try_, 1);
    return;
  }
  if (!is_small_) return;
  round_.turnovers += turnover;
  round_.sent_bytes_max = std::max(round_.sent_bytes_max, sent_bytes);
  if (++round_.parcels < kSmallParcelsPerSpool) return;
  const Round round = std::exchange(round_, {});
  const std::optional<std::chrono::nanoseconds> large_turnover = std::exchange(large_turnover_, std::nullopt);
  // If that time stays, so does the rate, as with a disk.
  const bool is_useless =
      large_turnover && 5 * round.turnovers / static_cast<int64_t>(round.parcels) > 4 * *large_turnover;
  const bool is_needed = round.sent_bytes_max * (large_bytes_ / small_bytes_) > spool_bytes_ * 3 / 4;
  is_small_ = is_needed && !is_useless;
  if (is_useless) parcels_until_next_try_ = kParcelsBetweenTries;
}

}  // namespace slipstream
