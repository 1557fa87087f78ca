// Keeps the settings of the source's topics in the target, for a failover that has neither the source nor the link's
// disk. They are the metadata of a group's offset in partition 0 of each copy.
#pragma once

#include <string>

#include "link/linked_topics.h"
#include "log/async_event.h"
#include "mirror/failure_notice.h"
#include "mirror/mirror_config.h"
#include "mirror/topics/setting_changes.h"

namespace slipstream {

// Returns a line for each setting that a cut-over needs: "own cleanup.policy=compact", "inherited retention.ms=60000".
std::string PrintStoredSettings(const DescribedSettings& source);
DescribedSettings ParseStoredSettings(absl::string_view text);  // leaves out what it does not understand

// Returns them by the names of the copies.
asio::awaitable<absl::StatusOr<SettingsByTopic>> ReadStoredSettings(Admin& target);

// Used on one thread.
class SettingsKeeper {
 public:
  // All outlive this.
  SettingsKeeper(asio::io_context& io, const MirrorConfig& config, const ClusterMetadata& source,
                 const ClusterMetadata& target, const LinkedTopics& linked,
                 const std::function<void(const FollowNotice&)>& notice);

  // Stores the settings of new copies at once, and compares all at each MirrorConfig::settings_interval, until Close.
  asio::awaitable<void> Run();
  void Close();

  asio::awaitable<absl::Status> ReadSource();
  const SettingsByTopic& known() const { return known_; }  // as the source last had them, by the names of the copies

 private:
  asio::awaitable<absl::Status> Store();

  const MirrorConfig& config_;
  const LinkedTopics& linked_;
  Admin source_, target_;
  SettingsByTopic known_;
  InterruptibleSleep pause_;
  FailureNotice failure_;
  bool closed_ = false;
};

}  // namespace slipstream
