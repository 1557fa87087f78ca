#include "tools/mirror/records/thread_balance.h"

#include <algorithm>
#include <numeric>

namespace slipstream {
namespace {

// A thread that has copied less than this is busy with something else, such as a start.
constexpr uint64_t kWorthReliefBytes = 1 << 20;

}  // namespace

std::vector<size_t> ChooseForRelief(const std::vector<uint64_t>& bytes, double other_share) {
  const uint64_t all = std::accumulate(bytes.begin(), bytes.end(), uint64_t{0});
  if (all < kWorthReliefBytes) return {};
  std::vector<size_t> by_bytes(bytes.size());
  std::iota(by_bytes.begin(), by_bytes.end(), 0);
  std::ranges::stable_sort(by_bytes, std::greater<>(), [&](size_t index) { return bytes[index]; });
  uint64_t staying = 0;
  auto other = static_cast<uint64_t>(other_share * static_cast<double>(all));
  std::vector<size_t> chosen;
  for (const size_t index : by_bytes) {
    if (bytes[index] == 0) break;
    if (other < staying) chosen.push_back(index);
    (other < staying ? other : staying) += bytes[index];
  }
  // A transfer pauses its partitions, so it has to take a tenth of the work at least.
  if (all - staying < all / 10) chosen.clear();
  return chosen;
}

}  // namespace slipstream
