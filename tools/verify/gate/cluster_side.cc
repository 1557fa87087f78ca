#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/client/client_warnings.h"
#include "session/client/cluster_client.h"
#include "tools/mirror/group_rules.h"
#include "tools/verify/gate/audited_side.h"

namespace slipstream {
namespace {

class ClusterSide final : public AuditedSide {
 public:
  ClusterSide(TaskGroup& owner, const VerifiedSide& side, std::string name)
      : tasks_(owner), side_(side), name_(std::move(name)), client_(owner.io(), side.brokers, side.client) {
    tasks_.CloseOnCancel(client_);
  }
  ~ClusterSide() override { tasks_.Cancel(); }

  asio::awaitable<absl::Status> Open() override {
    SLIP_CO_RETURN_IF_ERROR(co_await client_.Bootstrap(WarnOfFailedBootstrap));
    cluster_.emplace(tasks_, side_.client, client_.metadata(), name_);
    uncommitted_ = std::make_unique<PartitionReader>(tasks_.io(), side_.client, cluster_->admin().metadata(), name_,
                                                     ReadMode::kAllRecords);
    tasks_.CloseOnCancel(*uncommitted_);
    co_return absl::OkStatus();
  }
  std::string cluster_id() const override { return client_.metadata().cluster_id; }
  std::set<std::string> ListTopics() const override {
    std::set<std::string> names;
    for (const auto& [name, topic] : client_.metadata().topics) names.insert(name);
    return names;
  }
  AuditedCluster* cluster() override { return cluster_ ? &*cluster_ : nullptr; }
  const ClusterMetadata* metadata() const override { return &client_.metadata(); }

  asio::awaitable<AuditedCluster::Topics> AskTopics(std::set<std::string> names) override {
    return cluster()->AskTopics(std::move(names));
  }
  asio::awaitable<AuditedCluster::Settings> AskSettings(std::set<std::string> names) override {
    return cluster()->AskSettings(std::move(names));
  }
  asio::awaitable<void> AskAsCopy(AuditFacts& facts) override { return cluster()->AskAsCopy(facts); }
  asio::awaitable<void> AskAsSource(AuditFacts& facts) override { return cluster()->AskAsSource(facts); }

  asio::awaitable<GroupsAtSource> ReadGroups(const GroupChoice& is_chosen, std::set<std::string> named) override {
    Retries retries = cluster()->NewRetries();
    for (;;) {
      GroupsAtSource found;
      const bool may_change = co_await TryToReadGroups(is_chosen, named, found);
      if (!may_change) co_return found;
      if (const bool goes_on = co_await retries.AwaitNextTry(); !goes_on) co_return found;
    }
  }

  asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadBatches(TopicPartition partition, Offset from,
                                                             int32_t bytes) override {
    return ReadWith(cluster()->reader(), std::move(partition), from, bytes);
  }
  asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadUncommitted(TopicPartition partition, Offset offset) override {
    return ReadWith(*uncommitted_, std::move(partition), offset, /*bytes=*/1);
  }

 private:
  static asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadWith(PartitionReader& reader, TopicPartition partition,
                                                                 Offset from, int32_t bytes) {
    FetchExchange exchange;
    SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await reader.Read(partition, from, exchange, bytes));
    BatchesOfSide batches;
    batches.bytes.assign(data->records.bytes.begin(), data->records.bytes.end());
    if (data->last_stable_offset < data->high_watermark) batches.stable_end = data->last_stable_offset;
    co_return batches;
  }

  // Returns true if another try may find more.
  asio::awaitable<bool> TryToReadGroups(const GroupChoice& is_chosen, std::set<std::string> names,
                                        GroupsAtSource& found) {
    Admin& admin = cluster()->admin();
    const Admin::GroupFilter is_wanted = [&](const ListedGroup& group) {
      return MayBeCopied(group) && is_chosen(group.group_id);
    };
    const GroupsOfCluster listed = co_await admin.ListGroups(is_wanted);
    found.incomplete = listed.incomplete;
    names.insert(listed.ids.begin(), listed.ids.end());
    bool may_change = IsRetriable(found.incomplete);
    const auto read = [&](const std::string& group) -> asio::awaitable<absl::Status> {
      const auto topics = co_await admin.ReadOffsets(group);
      found.offsets[group] = topics.ok() ? absl::StatusOr<CommittedOffsets>(OffsetsIn(*topics)) : topics.status();
      may_change |= IsRetriable(topics.status());
      co_return absl::OkStatus();
    };
    std::vector<std::string> groups(names.begin(), names.end());
    (co_await AskAtOnce(tasks_.io(), std::move(groups), read)).IgnoreError();  // each group has its own
    co_return may_change;
  }

  static CommittedOffsets OffsetsIn(const std::vector<FetchedOffsetsOfTopic>& topics) {
    CommittedOffsets offsets;
    for (const FetchedOffsetsOfTopic& topic : topics)
      for (const FetchedOffset& offset : topic.partitions)
        if (offset.committed_offset >= Offset{0})
          offsets[{topic.name, offset.partition_index}] = offset.committed_offset;
    return offsets;
  }

  TaskGroup tasks_;
  const VerifiedSide& side_;
  const std::string name_;
  ClusterClient client_;
  std::optional<AuditedCluster> cluster_;
  std::unique_ptr<PartitionReader> uncommitted_;
};

}  // namespace

std::unique_ptr<AuditedSide> MakeClusterSide(TaskGroup& tasks, const VerifiedSide& side, std::string name) {
  return std::make_unique<ClusterSide>(tasks, side, std::move(name));
}

}  // namespace slipstream
