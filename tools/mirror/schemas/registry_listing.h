// Reads all versions of a registry's subjects, also the softly deleted ones.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>

#include "tools/mirror/schemas/registry_client.h"
#include "tools/mirror/schemas/schema.h"

namespace slipstream {

using RefusedSubjects = std::map<std::string, absl::Status>;

// Brings `listing` up to date, and downloads only the versions that it lacks. Returns the subjects that the registry
// has refused to show; the listing has no version of them. After an error it is only good for another call. Blocking.
absl::StatusOr<RefusedSubjects> RefreshSchemaListing(RegistryClient& registry, SchemaListing& listing);

void ForgetSubject(const std::string& subject, SchemaListing& listing);

}  // namespace slipstream
