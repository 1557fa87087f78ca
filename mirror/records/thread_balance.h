// When records move to another thread, and whose. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace slipstream {

struct ThreadRelief {
  size_t from = 0, to = 0;  // `to` may be a thread that does not run yet: the next one
  bool operator==(const ThreadRelief&) const = default;
};

// `shares`: of a core, that each thread has used. nullopt: no thread is overloaded, or none could take more.
std::optional<ThreadRelief> PlanRelief(const std::vector<double>& shares, size_t threads_max);

// Returns the indexes of the partitions to transfer, so that both threads have about the same work afterwards.
// `bytes`: that each partition of the overloaded thread has copied lately. `other_share`: of the thread that gets them.
std::vector<size_t> ChooseForRelief(const std::vector<uint64_t>& bytes, double other_share);

}  // namespace slipstream
