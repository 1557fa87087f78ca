// Opens the store that a user names.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tools/backup/store/object_store.h"

namespace slipstream {

// What is empty is found as AWS's tools find it: in the environment, then in the profile.
struct S3Settings {
  std::string endpoint;  // "https://minio.example:9000"
  std::string region;
  std::string profile;
  std::optional<bool> path_style;  // nullopt: with an endpoint, and for bucket names with dots
  std::string ca_file;
  std::string encryption;  // "AES256", "aws:kms" or "aws:kms:dsse"
  std::string kms_key_id;
  std::string storage_class;
};

struct StoreOptions {
  S3Settings s3;
  const std::atomic<bool>* stop = nullptr;  // outlives the store
  // How long a call repeats its request. nullopt: until `stop`.
  std::optional<std::chrono::seconds> patience = std::chrono::seconds(120);
  // Called on any thread: once with the cause when the store begins to fail, once with OK when it works again. Failures
  // that follow each other within a minute count as one trouble.
  std::function<void(const absl::Status&)> on_trouble = {};
};

// `location` is "s3://BUCKET/PREFIX", or a directory, which the first Create makes. Sends no request.
// kInvalidArgument: the location or a setting is malformed.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(const std::string& location, StoreOptions options);

}  // namespace slipstream
