// Decides at which size a parcel leaves for the store. Pure.
//
// One connection to an object store carries about 100 MB/s, so the spool holds six parcels. If the store is the limit
// even so, it holds 24 smaller ones. Those cost more requests, so they last only while they are needed, and help.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

namespace slipstream {

class ParcelSize {
 public:
  explicit ParcelSize(size_t spool_bytes);

  size_t bytes() const { return is_small_ ? small_bytes_ : large_bytes_; }
  // Call it if fetching has waited long for the store, or is likely to.
  void OnSlowStore();
  // A parcel of `bytes` is stored. `sent_bytes`: of all parcels that were on their way at that time.
  void OnStored(size_t bytes, std::chrono::nanoseconds took, size_t sent_bytes);

 private:
  struct Round {
    size_t parcels = 0, sent_bytes_max = 0;
    std::chrono::nanoseconds turnovers{0};  // their sum
  };

  const size_t spool_bytes_, large_bytes_, small_bytes_;
  bool is_small_ = false;
  // Of the spool with the last large parcel, until small ones are compared with it.
  std::optional<std::chrono::nanoseconds> large_turnover_;
  Round round_;  // of small parcels
  size_t parcels_until_next_try_ = 0;
};

}  // namespace slipstream
