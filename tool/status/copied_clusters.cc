#include "tool/status/copied_clusters.h"

#include <absl/strings/str_join.h>

#include <utility>

namespace slipstream {
namespace {

std::string JoinAddresses(const std::vector<Endpoint>& brokers) {
  return absl::StrJoin(brokers, ",", [](std::string* out, const Endpoint& broker) { *out += broker.ToString(); });
}

}  // namespace

CopiedClusters DescribeClusters(std::string flow, const std::vector<Endpoint>& source,
                                const std::vector<Endpoint>& target) {
  return {.flow = std::move(flow), .source = JoinAddresses(source), .target = JoinAddresses(target)};
}

}  // namespace slipstream
