// Makes every replica of a copied log forget the batches of one of the source's producers. Pure.
//
// A broker drops a batch whose producer id, epoch and sequences equal those of one of that producer's last five
// batches. Nothing but the log itself tells a follower what to remember, so five empty batches push those five out.
// Their last sequence is the highest one, after which a producer of the target may begin with 0.
//
// Two markers that change the epoch and change it back would take fewer offsets, but a follower of Kafka that gets both
// in one response sees no change, and keeps the batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "log/base/offset.h"
#include "log/producer_state.h"

namespace slipstream {

inline constexpr int32_t kSequenceOfReset = INT32_MAX;  // of its last batch

// Returns true if a producer of the target with this id can write as if the log did not know the id.
bool IsResetProducer(const ProducerState& producer);

// Appends the batches for that to `batches`, from `offset` on, and returns the offset after them.
// REQUIRES: the producer has no open transaction.
Offset AppendProducerReset(int64_t id, const ProducerState& producer, Offset offset, std::vector<std::byte>& batches);

}  // namespace slipstream
