#include "broker/replicas/follower_connections.h"

#include <utility>

namespace slipstream {

FollowerConnections::FollowerConnections(asio::io_context& io, std::chrono::milliseconds moment,
                                         std::function<void()> on_gone)
    : io_(io), moment_(moment), on_gone_(std::move(on_gone)) {}

std::shared_ptr<void> FollowerConnections::OnConnected(BrokerId follower) {
  Follower& known = followers_.try_emplace(follower, asio::steady_timer(io_)).first->second;
  ++known.connections;
  known.is_gone = false;
  return {this, [weak = weak_from_this(), follower](void*) {
            if (const std::shared_ptr<FollowerConnections> self = weak.lock()) self->OnClosed(follower);
          }};
}

void FollowerConnections::OnClosed(BrokerId id) {
  Follower& follower = followers_.at(id);
  if (--follower.connections > 0 || !on_gone_) return;

  follower.moment.expires_after(moment_);
  follower.moment.async_wait([weak = weak_from_this(), &follower](const boost::system::error_code& error) {
    const std::shared_ptr<FollowerConnections> self = weak.lock();
    if (error || self == nullptr || !self->on_gone_ || follower.connections > 0) return;
    follower.is_gone = true;
    self->on_gone_();
  });
}

bool FollowerConnections::IsGone(BrokerId follower) const {
  const auto found = followers_.find(follower);
  return found != followers_.end() && found->second.is_gone;
}

void FollowerConnections::Close() {
  on_gone_ = nullptr;
  for (auto& [id, follower] : followers_) follower.moment.cancel();
}

}  // namespace slipstream
