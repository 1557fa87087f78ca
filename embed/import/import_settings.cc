#include "embed/import/import_settings.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <vector>

#include "log/base/status.h"

namespace slipstream {
namespace {

// Beside those of connections and security.
constexpr std::array<absl::string_view, 17> kPropertiesOfImport = {"accept.keys",
                                                                   "bootstrap.servers",
                                                                   "bootstrap.timeout.ms",
                                                                   "client.rack",
                                                                   "exclude.internal.topics",
                                                                   "gap.policy",
                                                                   "log.level",
                                                                   "metadata.max.age.ms",
                                                                   "metadata.recovery.rebootstrap.trigger.ms",
                                                                   "replica.fetch.max.bytes",
                                                                   "replica.fetch.min.bytes",
                                                                   "replica.fetch.response.max.bytes",
                                                                   "replica.fetch.wait.max.ms",
                                                                   "replica.socket.receive.buffer.bytes",
                                                                   "throttle",
                                                                   "topics",
                                                                   "topics.exclude"};

}  // namespace

absl::Status CheckImportSettings(FollowSettings& settings) {
  if (settings.follow.fetcher.replica_id >= BrokerId{0})
    return absl::InvalidArgumentError("properties: replica.id needs log_dirs; without them this fetches as a consumer");
  ClientConfig client;
  WrittenSecurity written;
  PropertyTable of_clients;
  AddConnectionProperties(of_clients, client);
  AddSecurityProperties(of_clients, written);
  FollowSettings defaults;
  SLIP_RETURN_IF_ERROR(ReadSomeSettings({}, defaults));
  std::vector<std::string> ignored;
  for (const auto& [name, value] : settings.values)
    if (value != defaults.values[name] && !of_clients.Has(name) && std::ranges::count(kPropertiesOfImport, name) == 0)
      ignored.push_back(name);
  if (!ignored.empty())
    settings.notices.push_back(absl::StrCat("properties: no effect without log dirs: ", absl::StrJoin(ignored, ", ")));
  return absl::OkStatus();
}

absl::StatusOr<ImportConfig> MakeImportConfig(const FollowSettings& settings, const DeliveryOptions& batches) {
  if (batches.buffer_bytes == 0) return absl::InvalidArgumentError("buffer_bytes is 0, so nothing could be fetched");
  const FetcherConfig& fetcher = settings.follow.fetcher;
  const auto buffer_bytes = static_cast<int64_t>(std::min(batches.buffer_bytes, size_t{1} << 40));
  const int32_t far_bytes = std::min(fetcher.replica_fetch_response_max_bytes, 16 << 20);
  ImportConfig config{
      .follow = settings.follow,
      .consumer = {.client = settings.follow.client,
                   .mode = batches.read_committed ? ReadMode::kCommittedRecords : ReadMode::kAllRecords,
                   .follows_rack = true,
                   .bytes_per_second = settings.bytes_per_second,
                   .responses_bytes = buffer_bytes / 2,
                   .response_bytes_min = std::min(far_bytes, 256 << 10),
                   .response_bytes_max = std::min(far_bytes, 4 << 20),  // larger ones outgrow the processor's caches
                   .far_response_bytes_max = far_bytes,
                   .partition_bytes_max = fetcher.replica_fetch_max_bytes,
                   .kept_bytes = std::min<int64_t>(buffer_bytes, 256 << 20),
                   .fetch_bytes_min = fetcher.replica_fetch_min_bytes,
                   .fetch_wait_max = fetcher.replica_fetch_wait_max},
      .cluster_id = settings.logs.cluster_id,
      .buffer_bytes = batches.buffer_bytes};
  SLIP_ASSIGN_OR_RETURN(config.topics, TopicPatterns::Parse(settings.follow.topics));
  SLIP_ASSIGN_OR_RETURN(config.exclude, TopicPatterns::Parse(settings.follow.exclude));
  if (!settings.follow.accept_keys.empty()) {
    SLIP_ASSIGN_OR_RETURN(config.accept_keys, TopicPatterns::Parse(settings.follow.accept_keys));
  }
  return config;
}

}  // namespace slipstream
