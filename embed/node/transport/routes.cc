#include "embed/node/transport/routes.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "log/base/status.h"

namespace slipstream::node {

std::string Peer::ToString() const { return absl::StrCat(id.value, "@", endpoint.ToString()); }

absl::StatusOr<Peer> ParsePeer(absl::string_view text) {
  const size_t at = text.find('@');
  Peer peer;
  if (at == text.npos || !absl::SimpleAtoi(text.substr(0, at), &peer.id.value) || peer.id.value < 0)
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' is not ID@HOST:PORT, such as 1@node-a:9101"));
  SLIP_ASSIGN_OR_RETURN(peer.endpoint, ParseEndpoint(text.substr(at + 1)));
  return peer;
}

Routes::Routes(const embedded::Image& image, BrokerId self) : version(image.version) {
  for (const auto& [id, broker] : image.brokers)
    if (const auto ports = ParseEndpoints(broker.profile.address); ports.ok() && broker.is_alive)
      live_nodes[id] = ports->front();

  for (const auto& [name, entry] : image.partitions) {
    const embedded::TopicEntry& topic = image.topics.at(name.topic);
    if (topic.being_deleted) continue;

    const Replicas::Partition partition{name.topic, name.partition};
    Route route{.term = {partition, topic.id, entry.leadership.leader_epoch.value},
                .is_table = IsTable(topic.settings),
                .is_here = Contains(entry.replicas, self)};
    if (const Endpoint* const leader = embedded::Find(live_nodes, entry.leadership.leader))
      route.leader = Peer{entry.leadership.leader, *leader};
    partitions.emplace_hint(partitions.end(), partition, std::move(route));
  }
}

}  // namespace slipstream::node
