#include "tools/backup/store/s3_address.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "log/base/status.h"
#include "session/http/aws_credentials.h"

namespace slipstream {
namespace {

bool IsAlphanumericOr(absl::string_view others, absl::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains(others, c);
  });
}

// Messages do not quote a malformed location or endpoint: it may have keys in it.
absl::Status ParseS3Location(absl::string_view location, S3Address& address) {
  const auto [bucket, path] = std::pair<std::string, std::string>(
      absl::StrSplit(absl::StripPrefix(location, "s3://"), absl::MaxSplits('/', 1)));
  if (!IsAlphanumericOr(".-_", bucket) || bucket.front() == '.')
    return absl::InvalidArgumentError(
        "write s3://BUCKET/PREFIX, with only letters, digits, dots and hyphens in BUCKET; the endpoint and the keys "
        "are separate settings");
  address.bucket = bucket;
  for (const absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part == "." || part == ".." || std::ranges::any_of(part, absl::ascii_iscntrl))
      return absl::InvalidArgumentError(
          absl::StrCat("the prefix in s3://", bucket, " must not have '.', '..' or control characters"));
    absl::StrAppend(&address.prefix, part, "/");
  }
  return absl::OkStatus();
}

absl::Status ParseS3Endpoint(absl::string_view endpoint, S3Address& address) {
  if (endpoint.empty()) return absl::OkStatus();
  const bool is_plain = absl::ConsumePrefix(&endpoint, "http://");
  if (!is_plain) absl::ConsumePrefix(&endpoint, "https://");
  while (absl::EndsWith(endpoint, "/")) endpoint.remove_suffix(1);
  if (!IsAlphanumericOr(".-_:[]/", endpoint) || absl::StrContains(endpoint, "//") || endpoint.front() == '/')
    return absl::InvalidArgumentError(
        "the endpoint for S3 must look like https://HOST or http://HOST:PORT, without keys or a query");
  address.endpoint = absl::StrCat(is_plain ? "http://" : "https://", endpoint);
  address.is_google = absl::EndsWith(endpoint.substr(0, endpoint.find_first_of(":/")), ".googleapis.com");
  return absl::OkStatus();
}

}  // namespace

std::string S3Address::Location() const {
  return std::string(absl::StripSuffix(absl::StrCat("s3://", bucket, "/", prefix), "/"));
}

std::string S3Address::Server(const std::string& in_region) const {
  if (!endpoint.empty()) return endpoint;
  return absl::StrCat("https://", service, ".", in_region, ".", AwsDomainOf(in_region));
}

std::string S3Address::Url(const std::string& in_region, const std::string& key) const {
  std::string server = Server(in_region);
  const std::string path = absl::StrReplaceAll(EscapeForUrl(key), {{"%2F", "/"}});
  if (is_path_style) return absl::StrCat(server, "/", bucket, key.empty() ? "" : "/", path);
  return absl::StrCat(server.insert(server.find("://") + 3, bucket + "."), "/", path);
}

absl::StatusOr<S3Address> FindS3Address(const std::string& location, const S3Settings& settings,
                                        const AwsOutside& outside) {
  S3Address address;
  SLIP_RETURN_IF_ERROR(ParseS3Location(location, address));
  SLIP_RETURN_IF_ERROR(ParseS3Endpoint(
      settings.endpoint.empty() ? FindS3Endpoint(settings.profile, outside) : settings.endpoint, address));
  const bool is_amazon = address.endpoint.empty() || absl::StrContains(address.endpoint, ".amazonaws.");
  if (is_amazon && absl::EndsWith(address.bucket, "--x-s3"))
    return absl::InvalidArgumentError(absl::StrCat(
        address.bucket, " is a directory bucket, which cannot list objects in order; use a general purpose bucket"));
  address.region = settings.region.empty() ? FindAwsRegion(settings.profile, outside) : settings.region;
  if (address.region.empty()) address.region = address.is_google ? "auto" : "us-east-1";
  if (!IsS3Region(address.region))
    return absl::InvalidArgumentError(absl::StrCat("'", address.region, "' is not a region name, such as eu-west-1"));
  const AwsOutside configured = WithSettingsOfProfile(settings.profile, outside);
  address.service = absl::StrCat(configured.IsOn("AWS_USE_FIPS_ENDPOINT") ? "s3-fips" : "s3",
                                 configured.IsOn("AWS_USE_DUALSTACK_ENDPOINT") ? ".dualstack" : "");
  const bool fits_host_name =
      IsAlphanumericOr("-", address.bucket) && std::ranges::none_of(address.bucket, absl::ascii_isupper);
  const std::string style = FindAwsSetting(settings.profile, "s3.addressing_style", outside);
  address.is_path_style = settings.path_style.value_or(style == "path" || !fits_host_name ||
                                                       (style != "virtual" && !address.endpoint.empty()));
  return address;
}

bool IsS3Region(absl::string_view text) { return IsAlphanumericOr("-_", text); }

}  // namespace slipstream
