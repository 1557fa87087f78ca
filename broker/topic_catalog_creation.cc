// TopicCatalog: topics and partitions that are created while others are served. Other threads wait for the disk,
// for all new logs together.
#include <absl/strings/str_cat.h>

#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <utility>

#include "broker/topic_catalog.h"
#include "log/base/check.h"
#include "log/base/status.h"
#include "log/dir/new_logs.h"

namespace slipstream {

asio::awaitable<std::vector<absl::StatusOr<Uuid>>> TopicCatalog::Create(std::vector<NewTopic> topics, IoQueue& queue) {
  std::vector<std::unique_ptr<HostedTopic>> created;
  std::vector<Making> making;
  TopicSettingsById settings;
  for (NewTopic& wanted : topics) {
    SLIP_CHECK(wanted.partitions > 0 && !topics_.contains(wanted.name));
    SLIP_CHECK(growing_.insert(wanted.name).second);
    auto topic = std::make_unique<HostedTopic>();
    topic->name = wanted.name;
    topic->id = Uuid::Random();
    Making& parts = making.emplace_back(
        Making{.topic = wanted.name, .topic_id = topic->id, .config = {}, .first = 0, .end = wanted.partitions});
    absl::StatusOr<TopicConfig> config = ApplyTopicSettings(wanted.settings, defaults_);
    parts.status = config.status();
    if (config.ok()) {
      topic->config = *std::move(config);
      parts.config = topic->config.log;
      topic->settings = std::move(wanted.settings);
      if (!topic->settings.empty()) settings[topic->id] = {topic->name, topic->settings};
    }
    created.push_back(std::move(topic));
  }
  // The turn lasts until the topics are in the catalog: another change of settings would write the file without them.
  const bool have_settings = !settings.empty();
  if (have_settings) {
    co_await settings_turn_.Take();
    // Before the topics are created: a crash in between leaves settings under an id that no topic has.
    const absl::Status saved = co_await SaveSettings(std::move(settings), queue);
    for (size_t i = 0; i < making.size(); ++i)
      if (!created[i]->settings.empty()) making[i].status.Update(saved);
  }
  co_await Make(making, queue);
  std::vector<absl::StatusOr<Uuid>> results;
  for (size_t i = 0; i < making.size(); ++i) {
    FinishGrowth(making[i].topic);
    if (!making[i].status.ok()) {
      results.emplace_back(making[i].status);
      continue;
    }
    created[i]->partitions = std::move(making[i].made);
    results.emplace_back(created[i]->id);
    by_id_[created[i]->id] = created[i].get();
    topics_.emplace(making[i].topic, std::move(created[i]));
  }
  if (have_settings) settings_turn_.Release();
  co_return results;
}

asio::awaitable<void> TopicCatalog::WaitForCreation(std::string name) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  while (growing_.contains(name)) {
    asio::steady_timer changed(executor, asio::steady_timer::time_point::max());
    waiting_for_growth_.push_back(&changed);
    co_await changed.async_wait(kAwait);
  }
}

// Callers that wait go on only after this call has ended.
void TopicCatalog::FinishGrowth(const std::string& topic) {
  growing_.erase(topic);
  for (asio::steady_timer* const waiting : std::exchange(waiting_for_growth_, {})) waiting->cancel();
}

asio::awaitable<absl::Status> TopicCatalog::AddPartitions(HostedTopic& topic, int32_t partitions, IoQueue& queue) {
  const int32_t first = topic.partitions.empty() ? 0 : topic.partitions.rbegin()->first + 1;
  SLIP_CHECK_GT(partitions, first);
  SLIP_CHECK(growing_.insert(topic.name).second);
  std::vector<Making> making;
  making.push_back(
      {.topic = topic.name, .topic_id = topic.id, .config = topic.config.log, .first = first, .end = partitions});
  Making& added = making.front();
  co_await Make(making, queue);
  // Meanwhile the topic may have been deleted, or got other settings.
  HostedTopic* const grown = Find(added.topic_id);
  if (grown == nullptr && added.status.ok()) {
    added.status = absl::NotFoundError(absl::StrCat("topic ", added.topic, " was deleted meanwhile"));
    co_await TakeBack(added, queue);
  }
  FinishGrowth(added.topic);
  if (!added.status.ok()) co_return added.status;
  for (auto& [number, partition] : added.made) {
    partition->log.Configure(grown->config.log);
    grown->partitions.emplace(number, std::move(partition));
  }
  co_return absl::OkStatus();
}

asio::awaitable<void> TopicCatalog::Make(std::vector<Making>& topics, IoQueue& queue) {
  const std::function<absl::Status()> check = [&] {
    for (Making& topic : topics)
      if (topic.status.ok()) topic.status = CheckThatNoneIsThere(topic);
    return absl::OkStatus();
  };
  (void)co_await queue.DoBlocking(check);

  std::vector<NewLog> wanted;
  for (Making& topic : topics) {
    topic.is_begun = topic.status.ok();
    for (int32_t number = topic.first; topic.is_begun && number < topic.end; ++number)
      wanted.push_back({{topic.topic, number}, topic.topic_id, log_dir_, LeaderEpoch{0}});
  }
  if (wanted.empty()) co_return;
  co_await logs_.CreateAll(queue, std::move(wanted));

  for (Making& topic : topics) {
    if (!topic.is_begun) continue;
    for (int32_t number = topic.first; topic.status.ok() && number < topic.end; ++number)
      topic.status = Host(number, topic);
    if (!topic.status.ok()) co_await TakeBack(topic, queue);
    co_await LetOthersRun();
  }
}

// Called before anything is made, so that TakeBack deletes only what Make has made.
absl::Status TopicCatalog::CheckThatNoneIsThere(const Making& topic) const {
  for (int32_t number = topic.first; number < topic.end; ++number) {
    const std::filesystem::path directory = log_dir_ / TopicPartition{topic.topic, number}.ToString();
    if (io_.Exists(directory)) return absl::AlreadyExistsError(absl::StrCat(directory.string(), " is there already"));
  }
  return absl::OkStatus();
}

// Uses the disk only for what CreateAll has failed to do, and then returns why.
absl::Status TopicCatalog::Host(int32_t number, Making& topic) {
  SLIP_ASSIGN_OR_RETURN(PartitionLog* const created, logs_.GetOrCreate({topic.topic, number}, topic.topic_id));
  created->Configure(topic.config);
  std::unique_ptr<HostedPartition> hosted = MakeHosted(*created);
  SLIP_RETURN_IF_ERROR(hosted->Elect(LeaderEpoch{0}));
  topic.made.emplace(number, std::move(hosted));
  return absl::OkStatus();
}

asio::awaitable<void> TopicCatalog::TakeBack(Making& topic, IoQueue& queue) {
  topic.made.clear();  // they refer to the logs
  std::vector<TopicPartition> with_log, without_log;
  for (int32_t number = topic.first; number < topic.end; ++number) {
    TopicPartition partition{topic.topic, number};
    (logs_.Find(partition) != nullptr ? with_log : without_log).push_back(std::move(partition));
  }

  absl::Status left = co_await logs_.DeleteAll(std::move(with_log));
  const std::function<absl::Status()> remove = [&] {
    for (const TopicPartition& partition : without_log) {
      const std::filesystem::path directory = log_dir_ / partition.ToString();
      if (io_.Exists(directory)) left.Update(io_.RemoveTree(directory));
    }
    return absl::OkStatus();
  };
  (void)co_await queue.DoBlocking(remove);

  if (left.ok()) co_return;
  topic.status = absl::Status(
      topic.status.code(),
      absl::StrCat(topic.status.message(), "; undoing the topic's creation also failed: ", left.message()));
}

}  // namespace slipstream
