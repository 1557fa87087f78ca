// A prefix in a bucket of any store with the S3 interface.
#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <string>

#include "tools/backup/store/open_store.h"
#include "tools/backup/store/s3_client.h"

namespace slipstream {

// Errors: as OpenObjectStore.
absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3Store(const std::string& location, const StoreOptions& options,
                                                         S3Outside outside);

}  // namespace slipstream
