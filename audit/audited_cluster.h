// Asks one cluster for the facts of an audit, with a few requests for each broker. It reads records
// only where a search by time does not explain the copy's start.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "audit/facts.h"
#include "fetcher/client/partition_reader.h"
#include "log/base/async_event.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "session/client/retries.h"

namespace slipstream {

// Make one for each audit: its connections end with it. Used on one thread, one call at a time. An error that may pass
// is tried again for `patience`, and then becomes the fact. RunChecks has the order of the calls.
class AuditedCluster {
 public:
  // `known` names the cluster and its brokers. `name`: "source" or "target", for messages. Cancelling `owner` ends
  // calls.
  AuditedCluster(TaskGroup& owner, const ClientConfig& client, const ClusterMetadata& known, std::string name,
                 std::chrono::milliseconds patience = std::chrono::seconds(15));
  ~AuditedCluster() { tasks_.Cancel(); }

  // Fills `copy` and `copy_settings` of the topics, and what the copy says of the groups.
  asio::awaitable<void> AskAsCopy(AuditFacts& facts);
  // Fills `source`, `retained_from` and `raised_from`. REQUIRES: `copy`, `notes`, `asked` and `former` are filled.
  asio::awaitable<void> AskAsSource(AuditFacts& facts);
  // Fills `epoch_ends`. Call it at the source, after AskAsSource. A running job needs none: its fetches compare epochs.
  asio::awaitable<void> AskEpochEnds(AuditFacts& facts);
  // Fills `copy_bytes`, where a size may excuse a start. Call it at the copy.
  asio::awaitable<void> AskSizes(AuditFacts& facts);

  // The following are for callers that put the facts together in another way.
  using Topics = std::map<std::string, absl::StatusOr<TopicSide>>;
  using Settings = std::map<std::string, absl::StatusOr<TopicSettings>>;
  // Both have a result for each name.
  asio::awaitable<Topics> AskTopics(std::set<std::string> names);
  // Asks only for the settings that verdicts use, so the result may lack all others.
  asio::awaitable<Settings> AskSettings(std::set<std::string> names);
  // These know the leaders of the topics that were asked for last.
  Admin& admin() { return admin_; }
  PartitionReader& reader() { return reader_; }

  // Returns the tries for a question of the caller's own. They read the list of brokers again after each pause, since
  // one may have left. This outlives them.
  Retries NewRetries();

 private:
  // Takes the topics into metadata_. Asks two brokers, since one may be cut off from its controller.
  asio::awaitable<absl::Status> LookUp(const std::set<std::string>& names);
  asio::awaitable<absl::Status> LookUpBrokers();
  asio::awaitable<void> AskEnds(const std::set<std::string>& names, Topics& topics);
  asio::awaitable<void> AskGroups(std::vector<GroupFacts>& groups);
  asio::awaitable<absl::Status> AskGroup(GroupFacts& group);

  TaskGroup tasks_;
  const std::string name_;
  const std::chrono::milliseconds patience_;
  ClusterMetadata metadata_;
  Admin admin_;
  PartitionReader reader_;
  size_t next_broker_ = 0;
};

// Asks once for the settings that verdicts use. Has a result for each name; kNotFound: the broker calls the topic
// unknown.
using JudgedSettings = std::map<std::string, absl::StatusOr<DescribeConfigsResult>>;
asio::awaitable<JudgedSettings> DescribeJudgedSettings(Admin& cluster, std::vector<std::string> names);

}  // namespace slipstream
