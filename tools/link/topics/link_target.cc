#include "tools/link/topics/link_target.h"

#include <utility>
#include <vector>

#include "log/base/status.h"

namespace slipstream {

LinkTarget::LinkTarget(TaskGroup& tasks, const LinkConfig& config, const KraftMember& member,
                       const ClusterMetadata& source, LinkedTopics& linked,
                       const std::function<void(const FollowNotice&)>& notice, std::function<void()> on_notes)
    : tasks_(tasks),
      config_(config),
      member_(member),
      source_(source),
      linked_(linked),
      notice_(notice),
      on_notes_(std::move(on_notes)) {
  tasks_.OnCancel([this] {
    if (client_) client_->Close();
  });
}

asio::awaitable<absl::Status> LinkTarget::Find() {
  SLIP_CHECK(!notes_.has_value());
  if (tasks_.cancelled()) co_return absl::CancelledError("the link was stopped");
  std::vector<Endpoint> others;
  for (const auto& [id, endpoint] : member_.OtherBrokers()) others.push_back(endpoint);
  if (others.empty()) co_return absl::UnavailableError("target: no other broker is alive");
  client_.emplace(tasks_.io(), std::move(others), config_.target.client);
  const absl::Status found = co_await client_->Bootstrap();
  if (!found.ok()) co_return Annotate(found, "target");
  const BrokerId self = member_.config().broker;
  placement_.emplace(tasks_, config_, self, member_.image(), source_, *client_, linked_, notice_);
  notes_.emplace(tasks_, config_, self, member_.image(), source_, client_->metadata(), linked_, notice_, on_notes_);
  co_return absl::OkStatus();
}

}  // namespace slipstream
