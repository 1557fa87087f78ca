#include "embed/node/controller/orders.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "embed/replicas/conversions.h"

namespace slipstream::node {
namespace {

Response RetryIfUnavailable(Status status) {
  return status.code == Code::kUnavailable ? NotDone(std::move(status)) : Final(std::move(status));
}

// Each call begins the moves that are missing, so another controller can continue.
Response ReplaceNode(const Replace& order, Cluster& cluster) {
  std::vector<Reassign> moves;
  size_t left = 0;
  for (const std::string& name : cluster.topics()) {
    Cluster::Topic topic;
    if (!cluster.DescribeTopic(name, topic).ok()) continue;
    for (const Cluster::Partition& partition : topic.partitions) {
      std::vector<int32_t> target = partition.state.replicas;
      if (!std::ranges::contains(target, order.old_id)) continue;
      ++left;
      if (std::ranges::contains(partition.removing, order.old_id)) continue;

      std::erase_if(target, [&](int32_t id) { return std::ranges::contains(partition.removing, id); });
      if (std::ranges::contains(target, order.new_id))
        return Final(Failure(Code::kInvalidArgument, absl::StrCat("node ", order.new_id, " has a replica of ",
                                                                  Describe(partition.state.partition),
                                                                  " already; start a node with a new id")));
      std::ranges::replace(target, order.old_id, order.new_id);
      moves.push_back({partition.state.partition, std::move(target)});
    }
  }

  const std::vector<Cluster::Broker> nodes = cluster.brokers();
  if (!std::ranges::contains(nodes, order.old_id, &Cluster::Broker::id))
    return Final(Failure(Code::kNotFound, absl::StrCat("there is no node ", order.old_id)));
  if (left == 0) return {};
  const auto successor = std::ranges::find(nodes, order.new_id, &Cluster::Broker::id);
  if (successor == nodes.end() || !successor->is_alive)
    return NotDone(absl::StrCat("node ", order.new_id, " is not running"));

  // A refusal may pass, for example once the partition has a leader again.
  std::string waits_for = absl::StrCat("node ", order.new_id, " is still copying ", left, " partitions");
  for (const Reassign& move : moves)
    if (const Status begun = cluster.Reassign(move.partition, move.replicas); !begun.ok()) waits_for = begun.message;
  return NotDone(waits_for);
}

struct OrderTaker {
  Response operator()(const Cluster::NewTopic& topic) const { return RetryIfUnavailable(cluster.CreateTopic(topic)); }
  Response operator()(const AlterTopic& order) const { return Final(cluster.AlterTopic(order.topic, order.changes)); }
  Response operator()(const WidenTopic& order) const {
    return RetryIfUnavailable(cluster.WidenTopic(order.topic, order.partitions));
  }
  Response operator()(const DeleteTopic& order) const {
    Cluster::Partition first;
    const bool is_another = !order.only_id.IsZero() && cluster.DescribePartition({order.topic}, first).ok() &&
                            ToUuid(first.state.topic_id) != order.only_id;
    return is_another ? Response() : Final(cluster.DeleteTopic(order.topic));
  }
  Response operator()(const Reassign& order) const {
    return Final(cluster.Reassign(order.partition, order.replicas, order.throttle));
  }
  Response operator()(const Elect& order) const {
    using enum Cluster::Election;
    return Final(cluster.Elect(order.partition, order.is_unclean ? kUnclean : kPreferred));
  }
  Response operator()(const Cluster::Adoption& adoption) const {
    std::vector<Cluster::Adopted> partitions;
    Response response = RetryIfUnavailable(cluster.Adopt(adoption, partitions));
    response.adopted = std::move(partitions);
    return response;
  }
  Response operator()(const Replace& order) const { return ReplaceNode(order, cluster); }

  Cluster& cluster;
};

}  // namespace

Response CarryOut(const Order& order, Cluster& cluster) { return std::visit(OrderTaker{cluster}, order); }

}  // namespace slipstream::node
