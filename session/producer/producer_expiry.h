// A leader forgets a producer whose last records are older than producer.id.expiration.ms (24 hours by default). It
// goes by their timestamps, so while old records are written it may do so at any time, and then finds no duplicate.
#pragma once

#include <chrono>

#include "log/record/record_batch.h"

namespace slipstream {

inline bool MayBeForgotten(Timestamp last_record) {
  constexpr std::chrono::hours kProducerKept{1};
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now - kProducerKept).count() > last_record.value;
}

}  // namespace slipstream
