// Reads how a client logs in, as the files of Java clients, of Strimzi and of librdkafka say it.
#pragma once

#include <absl/status/statusor.h>

#include "session/security/security_config.h"
#include "session/security/security_properties_view.h"

namespace slipstream {

// Contacts nobody. Errors are those of ParseSecurityConfig.
absl::StatusOr<SaslConfig> ReadSaslConfig(const SecurityProperties& properties);

}  // namespace slipstream
