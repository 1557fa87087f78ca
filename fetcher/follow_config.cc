#include "fetcher/follow_config.h"

#include <absl/strings/str_cat.h>

#include "fetcher/fetcher_bounds.h"
#include "fetcher/topic_patterns.h"
#include "log/base/status.h"

namespace slipstream {

absl::Status FollowConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(Annotate(TopicPatterns::Parse(topics).status(), "topic"));
  SLIP_RETURN_IF_ERROR(Annotate(TopicPatterns::Parse(exclude).status(), "exclude"));
  SLIP_RETURN_IF_ERROR(Annotate(TopicPatterns::Parse(accept_keys).status(), "accept-keys"));
  SLIP_RETURN_IF_ERROR(client.Validate());
  SLIP_RETURN_IF_ERROR(fetcher.Validate());
  // Otherwise a leader without new records looks dead.
  if (fetcher.replica_fetch_wait_max >= client.request_timeout)
    return absl::InvalidArgumentError(
        absl::StrCat("replica.fetch.wait.max.ms = ", fetcher.replica_fetch_wait_max.count(),
                     ", must be below request.timeout.ms = ", client.request_timeout.count()));
  // Otherwise the client refuses the responses that were asked for.
  if (fetcher.replica_fetch_response_max_bytes >= client.response_bytes_max)
    return absl::InvalidArgumentError(
        absl::StrCat("replica.fetch.response.max.bytes = ", fetcher.replica_fetch_response_max_bytes,
                     ", must be below response.max.bytes = ", client.response_bytes_max));
  SLIP_RETURN_IF_ERROR(bounded::kFetchVersionMax.Check(fetch_version_max));
  SLIP_RETURN_IF_ERROR(bounded::kNumReplicaAlterLogDirsThreads.Check(num_replica_alter_log_dirs_threads));
  return bounded::kReplicaHighWatermarkCheckpointIntervalMs.Check(checkpoint_interval.count());
}

}  // namespace slipstream
