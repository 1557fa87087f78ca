// Which partitions an overloaded thread gives to another one. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace slipstream {

// Returns the indexes of the partitions to transfer, so that both threads have about the same work afterwards.
// `bytes`: that each partition of the overloaded thread has copied lately. `other_share`: of the thread that gets them.
std::vector<size_t> ChooseForRelief(const std::vector<uint64_t>& bytes, double other_share);

}  // namespace slipstream
