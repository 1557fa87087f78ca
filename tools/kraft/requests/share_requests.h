// Responds to consumers of share groups (KIP-932). This broker cannot serve them: their records have to come from
// Kafka's brokers. It responds all the same, because Java's client would otherwise ask again without a pause, and get
// to no response of the other brokers.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "log/base/asio.h"
#include "session/server/authorizer.h"
#include "session/wire/messages/share_acknowledge.h"
#include "session/wire/messages/share_fetch.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {

// Used on one thread.
class ShareRequests {
 public:
  // `io` and `image` outlive this. `notice` gets a line for the user about each topic that a share group cannot read.
  ShareRequests(asio::io_context& io, const ClusterImage& image, BrokerId self,
                std::function<void(const std::string&)> notice)
      : io_(io), image_(image), self_(self), notice_(std::move(notice)) {}

  // Has an error for each partition that the request names. Waits before it responds to a request without any, as if
  // for records.
  asio::awaitable<void> Handle(const ShareFetchRequest& request, ClientRights rights, ShareFetchResponse& response);
  static void Handle(const ShareAcknowledgeRequest& request, ShareAcknowledgeResponse& response);

 private:
  void RespondAbout(const ClusterTopic* topic, const ClientRights& rights, ShareFetchPartitionData& answer);

  asio::io_context& io_;
  const ClusterImage& image_;
  const BrokerId self_;
  const std::function<void(const std::string&)> notice_;
  std::set<std::string> told_;  // topics
};

}  // namespace slipstream
