// The bounds of the numbers in ClientConfig.
#pragma once

#include "log/base/bounded_setting.h"

namespace slipstream::bounded {

inline constexpr BoundedSetting kSocketConnectionSetupTimeoutMs{"socket.connection.setup.timeout.ms",
                                                                {1, SettingBounds::kHour}};
inline constexpr BoundedSetting kRequestTimeoutMs{"request.timeout.ms", {1, SettingBounds::kHour}};
inline constexpr BoundedSetting kReconnectBackoffMs{"reconnect.backoff.ms", {0, SettingBounds::kHour}};
inline constexpr BoundedSetting kReconnectBackoffMaxMs{"reconnect.backoff.max.ms", {0, SettingBounds::kHour}};
inline constexpr BoundedSetting kMetadataMaxAgeMs{"metadata.max.age.ms", {100, 365 * SettingBounds::kDay}};
inline constexpr BoundedSetting kMetadataRecoveryRebootstrapTriggerMs{"metadata.recovery.rebootstrap.trigger.ms",
                                                                      {0, SettingBounds::kDay}};
inline constexpr BoundedSetting kBootstrapTimeoutMs{"bootstrap.timeout.ms", {1, SettingBounds::kNone}};
inline constexpr BoundedSetting kReplicaSocketReceiveBufferBytes{"replica.socket.receive.buffer.bytes",
                                                                 {4096, 1 << 30, -1}};

}  // namespace slipstream::bounded
