#include "backup/store/s3_responses.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <initializer_list>

#include "backup/store/s3_address.h"

namespace slipstream {
namespace {

bool IsS3CodeAmong(absl::string_view code, std::initializer_list<absl::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

// Returns what is inside the next element with this name, and removes all up to its end from `xml`.
std::optional<absl::string_view> TakeXmlElement(absl::string_view& xml, absl::string_view name) {
  const std::string open = absl::StrCat("<", name, ">"), close = absl::StrCat("</", name, ">");
  const size_t begin = xml.find(open), end = xml.find(close, begin);
  if (end == absl::string_view::npos) return std::nullopt;
  const absl::string_view inside = xml.substr(begin + open.size(), end - begin - open.size());
  xml.remove_prefix(end + close.size());
  return inside;
}

std::string Utf8OfCodePoint(uint32_t point) {
  if (point < 0x80) return {static_cast<char>(point)};
  const int followers = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  std::string bytes = {static_cast<char>((0xFF80 >> followers) | (point >> (6 * followers)))};
  for (int i = followers - 1; i >= 0; --i) bytes += static_cast<char>(0x80 | ((point >> (6 * i)) & 0x3F));
  return bytes;
}

// Returns "&" for "amp", "#38" and "#x26"; "" for an unknown name.
std::string TextOfXmlEscape(absl::string_view name) {
  for (const auto& [known, text] : {std::pair{"amp", "&"}, {"lt", "<"}, {"gt", ">"}, {"quot", "\""}, {"apos", "'"}})
    if (name == known) return text;
  if (!absl::ConsumePrefix(&name, "#")) return "";
  const int base = absl::ConsumePrefix(&name, "x") ? 16 : 10;
  uint32_t point = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), point, base);
  return error == std::errc() && end == name.data() + name.size() && point <= 0x10FFFF ? Utf8OfCodePoint(point) : "";
}

bool AreS3KeysRefused(absl::string_view code) {
  return IsS3CodeAmong(
      code, {"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidAccessKeyId", "SignatureDoesNotMatch"});
}

}  // namespace

std::string S3XmlText(absl::string_view xml, absl::string_view name) {
  constexpr size_t kEscapeBytesMax = 12;
  absl::string_view rest = TakeXmlElement(xml, name).value_or("");
  std::string text;
  while (!rest.empty()) {
    const size_t end = rest.front() == '&' ? rest.substr(0, kEscapeBytesMax).find(';') : absl::string_view::npos;
    const std::string escaped = end == absl::string_view::npos ? "" : TextOfXmlEscape(rest.substr(1, end - 1));
    absl::StrAppend(&text, escaped.empty() ? rest.substr(0, 1) : escaped);
    rest.remove_prefix(escaped.empty() ? 1 : end + 1);
  }
  return text;
}

std::string S3ErrorCode(const WebTransferResponse& response) {
  return response.status < 300 ? "" : S3XmlText(response.body, "Code");
}

S3Verdict JudgeS3Response(const WebTransferResponse& response, const std::string& signed_region) {
  const int status = response.status;
  if (status < 300) return S3Verdict::kFinal;
  const std::string code = S3ErrorCode(response);
  if (code == "RequestTimeTooSkewed") return S3Verdict::kWrongClock;
  if (const std::string region = RegionOfS3Bucket(response);
      status <= 400 && !region.empty() && region != signed_region)
    return S3Verdict::kWrongRegion;
  if (AreS3KeysRefused(code)) return S3Verdict::kWrongKeys;
  // 409: another request for the object runs. 307: a new bucket is not known to all servers yet.
  if ((status >= 500 && status != 501 && status != 505) || status == 408 || status == 409 || status == 429 ||
      code == "TemporaryRedirect" || IsS3ChecksumMismatch(response) ||
      IsS3CodeAmong(code, {"SlowDown", "RequestTimeout", "IncompleteBody", "KMS.ThrottlingException"}))
    return S3Verdict::kRetry;
  return S3Verdict::kFinal;
}

bool IsS3ChecksumMismatch(const WebTransferResponse& response) {
  return IsS3CodeAmong(S3ErrorCode(response), {"BadDigest", "XAmzContentChecksumMismatch"});
}

std::string RegionOfS3Bucket(const WebTransferResponse& response) {
  std::string region = response.Header("x-amz-bucket-region");
  if (region.empty()) region = S3XmlText(response.body, "Region");
  return IsS3Region(region) ? region : "";
}

std::string RemedyForS3Refusal(const WebTransferResponse& response, absl::string_view action,
                               absl::string_view origin_of_keys) {
  const std::string code = S3ErrorCode(response), region = RegionOfS3Bucket(response);
  if (code == "NoSuchBucket") return "create the bucket, or check its name and the endpoint";
  if (code == "InvalidObjectState")
    return "the object is archived: bring it back with `aws s3api restore-object`, and try again when that has ended";
  if (code == "RequestTimeTooSkewed") return "set this machine's clock";
  if (code == "InvalidStorageClass") return "choose a storage class that this store has";
  if (AreS3KeysRefused(code)) return absl::StrCat("check the keys from ", origin_of_keys);
  if (absl::StartsWith(code, "KMS.")) return "check the KMS key, and allow kms:GenerateDataKey and kms:Decrypt for it";
  if (response.status == 401 || response.status == 403)
    return absl::StrCat("the policy must allow ", action, " for the keys from ", origin_of_keys);
  if (response.status < 400 || code == "AuthorizationHeaderMalformed")
    return region.empty() ? "check the region and the endpoint"
                          : absl::StrCat("the bucket is in region ", region, ": use that region and its endpoint");
  if (response.status == 501) return "check that this store has the chosen encryption and storage class";
  return code.empty() ? "check that the endpoint is the one for the S3 interface" : "";
}

std::optional<std::chrono::system_clock::time_point> ParseHttpDate(const std::string& text) {
  constexpr int kYearMax = 2200;  // system_clock ends in 2262
  std::tm parts{};
  if (::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return std::nullopt;
  if (parts.tm_year < 70 || parts.tm_year > kYearMax - 1900) return std::nullopt;
  return std::chrono::system_clock::from_time_t(::timegm(&parts));
}

std::optional<S3ContentRange> ParseS3ContentRange(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "bytes ")) return std::nullopt;
  const std::vector<absl::string_view> numbers = absl::StrSplit(text, absl::ByAnyChar("-/"));
  S3ContentRange range;
  if (numbers.size() != 3 || !absl::SimpleAtoi(numbers[0], &range.first) ||
      !absl::SimpleAtoi(numbers[1], &range.last) || !absl::SimpleAtoi(numbers[2], &range.object_size))
    return std::nullopt;
  return range;
}

std::optional<S3ListPage> ParseS3ListPage(absl::string_view xml) {
  if (!absl::StrContains(xml, "</ListBucketResult>")) return std::nullopt;
  S3ListPage page{.objects = {},
                  .is_truncated = S3XmlText(xml, "IsTruncated") == "true",
                  .continuation_token = S3XmlText(xml, "NextContinuationToken")};
  while (const std::optional<absl::string_view> entry = TakeXmlElement(xml, "Contents")) {
    StoredObject& object = page.objects.emplace_back(StoredObject{S3XmlText(*entry, "Key")});
    if (absl::EndsWith(object.name, "/")) continue;  // a folder may have no size
    if (object.name.empty() || !absl::SimpleAtoi(S3XmlText(*entry, "Size"), &object.size)) return std::nullopt;
  }
  return page;
}

}  // namespace slipstream
