// What applications have at the source besides records and offsets, and what the target has of it. Plain data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/move_step.h"
#include "log/base/topic_partition.h"
#include "session/wire/messages/describe_acls.h"
#include "tools/copies/copied_settings.h"
#include "tools/mirror/kafka_tools.h"

namespace slipstream {

struct MovingTopic {
  std::string copy_name;
  bool is_linked = false;  // promote will give it its settings and replicas
  bool began_late = false;
  std::optional<DescribedSettings> source_settings, copy_settings;
  CopiedSettings given_to_standby;  // in a failback: what the opposite mirror has given to the present source
  size_t source_replicas = 0;       // of the partition with the fewest
  std::map<int32_t, std::vector<BrokerId>> copy_replicas;  // empty: the copy does not exist yet
  std::map<int32_t, Offset> source_ends;                   // at the first of two readings
  bool is_growing = false;                                 // the source had a later end at the second reading
};

// A group has read the source's copy of a topic of the target. No mirror carries that offset back to the original.
struct ReturningOffset {
  TopicPartition original;
  Offset place;
  int64_t repeated = 0;  // the offsets before `place` that the group would read there
};

struct MovingGroup {
  bool is_share_group = false;
  bool has_members = false;  // at the source
  int64_t repeated = 0;      // the most records that it reads again, since its place in the copy is not exact
  std::vector<ReturningOffset> returning;
};

using AclsOfCluster = std::optional<std::vector<DescribeAclsResource>>;  // nullopt: it has no authorizer

struct MoveFacts {
  KafkaTools source, target;
  std::map<std::string, MovingTopic> topics;  // by the source's names
  std::map<std::string, MovingGroup> groups;  // with offsets in them at the source
  std::set<std::string> chosen_settings;      // by --topic-config
  std::set<BrokerId> links;                   // brokers of the target that get no replicas
  std::map<BrokerId, std::string> racks;      // of its other brokers
  bool has_chosen_replicas = false;           // otherwise a copy gets at least those of its source, if it can
  size_t new_replicas = 0;                    // that the mirror will create a copy with; 0: not known
  AclsOfCluster source_acls, target_acls;
  bool is_incomplete = false;       // the audit fails, so nobody moves yet, and slow producers are not worth a wait
  std::vector<MoveStep> unchecked;  // one for each question that a cluster has left open
};

}  // namespace slipstream
