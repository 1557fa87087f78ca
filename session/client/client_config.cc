#include "session/client/client_config.h"

#include <absl/strings/str_cat.h>

#include <limits>

#include "log/base/in_range.h"
#include "log/base/status.h"
#include "session/client/client_bounds.h"
#include "session/wire/describe.h"

namespace slipstream {

absl::Status ClientConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(CheckInRange("bytes of client.id", static_cast<int64_t>(client_id.size()), 0, kStringBytesMax));
  SLIP_RETURN_IF_ERROR(
      CheckInRange("bytes of client.rack", static_cast<int64_t>(client_rack.size()), 0, kStringBytesMax));
  SLIP_RETURN_IF_ERROR(bounded::kSocketConnectionSetupTimeoutMs.Check(socket_connection_setup_timeout.count()));
  SLIP_RETURN_IF_ERROR(bounded::kRequestTimeoutMs.Check(request_timeout.count()));
  SLIP_RETURN_IF_ERROR(bounded::kReconnectBackoffMs.Check(reconnect_backoff.count()));
  BoundedSetting backoff_max = bounded::kReconnectBackoffMaxMs;
  backoff_max.bounds.low = reconnect_backoff.count();
  SLIP_RETURN_IF_ERROR(backoff_max.Check(reconnect_backoff_max.count()));
  SLIP_RETURN_IF_ERROR(bounded::kMetadataMaxAgeMs.Check(metadata_max_age.count()));
  SLIP_RETURN_IF_ERROR(
      bounded::kMetadataRecoveryRebootstrapTriggerMs.Check(metadata_recovery_rebootstrap_trigger.count()));
  SLIP_RETURN_IF_ERROR(bounded::kBootstrapTimeoutMs.Check(bootstrap_timeout.count()));
  SLIP_RETURN_IF_ERROR(bounded::kReplicaSocketReceiveBufferBytes.Check(socket_receive_buffer_bytes));
  return CheckInRange("response.max.bytes", response_bytes_max, 1 << 20, std::numeric_limits<int32_t>::max());
}

}  // namespace slipstream
