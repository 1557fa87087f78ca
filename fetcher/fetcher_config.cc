#include "fetcher/fetcher_config.h"

#include <absl/strings/str_cat.h>

#include "fetcher/fetcher_bounds.h"
#include "log/base/status.h"

namespace slipstream {

absl::Status FetcherConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(bounded::kReplicaId.Check(replica_id.value));
  SLIP_RETURN_IF_ERROR(bounded::kNumReplicaFetchers.Check(num_replica_fetchers));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaFetchMinBytes.Check(replica_fetch_min_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaFetchMaxBytes.Check(replica_fetch_max_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaFetchResponseMaxBytes.Check(replica_fetch_response_max_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaFetchWaitMaxMs.Check(replica_fetch_wait_max.count()));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaFetchBackoffMs.Check(replica_fetch_backoff.count()));
  SLIP_RETURN_IF_ERROR(bounded::kLogRetentionCheckIntervalMs.Check(retention_check_interval.count()));
  SLIP_RETURN_IF_ERROR(compaction.Validate());
  if (replica_fetch_backoff > failed_partition_backoff_max)
    return absl::InvalidArgumentError(
        absl::StrCat("replica.fetch.backoff.ms = ", replica_fetch_backoff.count(),
                     ", must not be above failed.partition.backoff.max.ms = ", failed_partition_backoff_max.count()));
  return bounded::kFailedPartitionBackoffMaxMs.Check(failed_partition_backoff_max.count());
}

}  // namespace slipstream
