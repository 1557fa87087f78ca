// Reads how a client logs in, as the files of Java clients, of Strimzi and of librdkafka say it.
#pragma once

#include <absl/status/statusor.h>

#include "session/security/security_config.h"
#include "session/security/security_properties_view.h"

namespace slipstream {

// Contacts nobody. Errors are those of ParseSecurityConfig.
absl::StatusOr<SaslConfig> ReadSaslConfig(const SecurityProperties& properties);

// Returns true if sasl.jaas.config has an option that means the same as the property, such as clientId. An entry
// that cannot be parsed may have any.
bool HasJaasOptionFor(const SecurityProperties& properties, absl::string_view property);

}  // namespace slipstream
