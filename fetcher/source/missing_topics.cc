#include "fetcher/source/missing_topics.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/trouble.h"

namespace slipstream {

void TopicAbsence::Add(KafkaError response, Clock::TimePoint now) {
  constexpr std::chrono::seconds kSilenceMax{10};  // after a longer one the cluster may have started again
  const bool was_silent = now - std::exchange(heard_at_, now) > kSilenceMax;
  if (response != KafkaError::kUnknownTopicOrPartition) {
    unknown_since_ = std::nullopt;
    fate_ = response == KafkaError::kTopicAuthorizationFailed ? TopicFate::kForbidden : TopicFate::kUnsure;
    return;
  }
  if (!unknown_since_ || was_silent) unknown_since_ = now;
  fate_ = now - *unknown_since_ >= kUnknownUntilDeleted ? TopicFate::kDeleted : TopicFate::kUnsure;
}

MissingTopics::MissingTopics(TaskGroup& owner, const ClientConfig& client, const ClusterMetadata& metadata,
                             std::string cluster, std::function<void()> on_news, Clock& clock)
    : cluster_(std::move(cluster)),
      on_news_(std::move(on_news)),
      clock_(clock),
      admin_(owner.io(), client, metadata, cluster_),
      questions_(owner),
      work_(owner.io().get_executor()),
      pause_(questions_, clock) {
  questions_.CloseOnCancel(admin_);
  questions_.OnCancel([this] { work_.NotifyAll(); });
}

void MissingTopics::Watch(const std::set<std::string>& topics) {
  std::erase_if(topics_, [&](const auto& entry) { return !topics.contains(entry.first); });
  for (const std::string& topic : topics) topics_.try_emplace(topic);
  if (!topics_.empty()) work_.NotifyAll();
}

TopicFate MissingTopics::FateOf(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? TopicFate::kUnsure : found->second.fate();
}

absl::Status MissingTopics::Forbidden(const std::string& topic) const {
  return WithTrouble(absl::PermissionDeniedError(absl::StrCat(
                         "the ", cluster_, " responds TOPIC_AUTHORIZATION_FAILED; allow this client to DESCRIBE topic ",
                         topic, " there, or exclude the topic")),
                     TroubleKind::kPermission);
}

asio::awaitable<void> MissingTopics::Run() {
  while (!questions_.cancelled()) {
    if (topics_.empty()) {
      co_await work_.Wait();
      continue;
    }
    for (const BrokerId broker : admin_.LiveBrokers())
      if (asked_.insert(broker).second) questions_.Spawn(Ask(broker));
    co_await pause_.For(std::chrono::seconds(1));
  }
  co_await questions_.WaitForAll();
}

asio::awaitable<void> MissingTopics::Ask(BrokerId broker) {
  std::set<std::string> names;
  for (const auto& [name, absence] : topics_) names.insert(name);
  const absl::StatusOr<ClusterMetadata> found = co_await admin_.LookUpTopics(broker, std::move(names));
  asked_.erase(broker);
  if (found.ok() && !questions_.cancelled()) Take(*found);
}

void MissingTopics::Take(const ClusterMetadata& found) {
  if (found.brokers.empty()) return;  // that broker has not heard from its controller yet
  bool has_news = false;
  for (const auto& [name, topic] : found.topics) {
    const auto watched = topics_.find(name);
    if (watched == topics_.end()) continue;
    const TopicFate before = watched->second.fate();
    watched->second.Add(topic.error, clock_.Now());
    has_news = has_news || watched->second.fate() != before || topic.error == KafkaError::kNone;
  }
  if (has_news) on_news_();
}

}  // namespace slipstream
