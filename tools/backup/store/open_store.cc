#include "tools/backup/store/open_store.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <filesystem>

#include "log/base/status.h"
#include "session/http/aws_credentials.h"
#include "tools/backup/store/directory_store.h"
#include "tools/backup/store/s3_store.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kS3StallMax{30};

// Returns "" for the CAs of the system.
absl::StatusOr<std::string> ReadS3Certificates(const S3Settings& settings, const AwsOutside& outside) {
  std::string file = settings.ca_file;
  if (file.empty()) file = WithSettingsOfProfile(settings.profile, outside).variable("AWS_CA_BUNDLE");
  if (file.empty()) return "";
  absl::StatusOr<std::string> certificates = outside.read_file(file);
  if (!certificates.ok())
    return absl::InvalidArgumentError(absl::StrCat("cannot read the CAs for S3: ", certificates.status().message()));
  if (!absl::StrContains(*certificates, "CERTIFICATE-----"))
    return absl::InvalidArgumentError(absl::StrCat(file, " has no certificate in PEM format"));
  return certificates;
}

// STS may be Amazon's, or a part of the store. So the store's CAs count beside the usual ones.
WebSender AlsoTrusting(std::string certificates, WebSender send) {
  return [certificates = std::move(certificates), send = std::move(send)](WebRequest request) {
    absl::StatusOr<WebResponse> response = send(request);
    if (!absl::IsUnauthenticated(response.status())) return response;
    request.trusted_certificates = certificates;
    return send(request);
  };
}

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenS3Store(const std::string& location, const StoreOptions& options) {
  static const std::atomic<bool> never = false;
  const std::atomic<bool>& stop = options.stop == nullptr ? never : *options.stop;
  AwsOutside aws = SystemAwsOutside(stop);
  SLIP_ASSIGN_OR_RETURN(std::string certificates, ReadS3Certificates(options.s3, aws));
  if (!options.s3.ca_file.empty()) aws.send = AlsoTrusting(certificates, aws.send);
  const auto connections = std::make_shared<WebConnections>(std::move(certificates), kS3StallMax, stop);
  const auto send = [connections](const WebTransfer& transfer) { return connections->Send(transfer); };
  return MakeS3Store(location, options, {aws, send, SystemStoreClock()});
}

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenObjectStore(const std::string& location, StoreOptions options) {
  if (absl::StartsWith(location, "s3://")) return OpenS3Store(location, options);
  // "s3:/bucket" is a typing error, and must not become a backup on the local disk.
  if (location.empty() || absl::StrContains(location, "://") || absl::StartsWithIgnoreCase(location, "s3:"))
    return absl::InvalidArgumentError(
        "the backup location must be s3://BUCKET/PREFIX or a directory; for a store other than AWS, also set its "
        "endpoint");
  std::error_code error;
  const std::filesystem::path root = std::filesystem::absolute(location, error);
  if (error) return absl::InvalidArgumentError(absl::StrCat(location, ": ", error.message()));
  return MakeDirectoryStore(root.lexically_normal(), std::move(options));
}

}  // namespace slipstream
