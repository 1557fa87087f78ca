// Finds out why topics are missing from a cluster's metadata. A broker that has just started knows no topics, and a
// list of all topics hides those that the client may not see.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "log/base/task_group.h"
#include "session/admin/admin.h"

namespace slipstream {

inline constexpr std::chrono::seconds kUnknownUntilDeleted{30};

enum class TopicFate : uint8_t {
  kUnsure,
  kForbidden,  // this client may not DESCRIBE it
  kDeleted,    // all brokers that responded have called it unknown for kUnknownUntilDeleted
};

// Collects the brokers' responses about one topic. Plain data.
class TopicAbsence {
 public:
  void Add(KafkaError response, Clock::TimePoint now);
  TopicFate fate() const { return fate_; }

 private:
  TopicFate fate_ = TopicFate::kUnsure;
  std::optional<Clock::TimePoint> unknown_since_;
  Clock::TimePoint heard_at_;
};

// Used on one thread.
class MissingTopics {
 public:
  // `metadata` and `clock` outlive this. `on_news` is called when a fate changes, or a broker knows a missing topic.
  MissingTopics(TaskGroup& owner, const ClientConfig& client, const ClusterMetadata& metadata, std::string cluster,
                std::function<void()> on_news, Clock& clock = SystemClock());

  // Sets the topics that are missing now. Call it after each refresh of the metadata.
  void Watch(const std::set<std::string>& topics);
  TopicFate FateOf(const std::string& topic) const;
  // Returns kPermissionDenied with the remedy, for a topic that is kForbidden.
  absl::Status Forbidden(const std::string& topic) const;

  // Asks every broker by name, each second while a topic is missing, until the owner is cancelled.
  asio::awaitable<void> Run();
  // Takes one broker's response to such a question.
  void Take(const ClusterMetadata& found);

 private:
  asio::awaitable<void> Ask(BrokerId broker);

  const std::string cluster_;
  const std::function<void()> on_news_;
  Clock& clock_;
  Admin admin_;
  std::map<std::string, TopicAbsence> topics_;
  std::set<BrokerId> asked_;  // their response is still to come
  TaskGroup questions_;
  AsyncEvent work_;
  InterruptibleSleep pause_;
};

}  // namespace slipstream
