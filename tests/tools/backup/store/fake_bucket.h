// A bucket in memory behind S3Outside, with a clock that only pauses move. It sends nothing over a network.
#pragma once

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "log/record/crc32c.h"
#include "tools/backup/store/s3_store.h"

namespace slipstream {

inline WebTransferResponse S3Error(int status, absl::string_view code, absl::string_view more = "") {
  return {.status = status, .body = absl::StrCat("<Error><Code>", code, "</Code>", more, "</Error>")};
}

struct FakeBucket {
  struct Seen {
    std::string method, url;
    std::map<std::string, std::string> headers;
  };

  S3Outside Outside() {
    const auto read_file = [this](const std::string& path) -> absl::StatusOr<std::string> {
      if (!files.contains(path)) return absl::NotFoundError(path);
      return files[path];
    };
    return {.aws = {.variable = [this](const std::string& name) { return variables[name]; },
                    .read_file = read_file,
                    .run = [this](const std::string&) { return credential_process(); },
                    .send = [](const WebRequest&) { return absl::InternalError("no service has keys here"); }},
            .send = [this](const WebTransfer& transfer) { return Take(transfer); },
            .clock = {[this] { return std::chrono::steady_clock::time_point(elapsed); }, [this] { return now(); },
                      [this](std::chrono::milliseconds time) { elapsed += time; }}};
  }

  std::chrono::system_clock::time_point now() const {
    return std::chrono::system_clock::from_time_t(1'800'000'000) + elapsed;  // 2027-01-15 08:00:00
  }

  absl::StatusOr<WebTransferResponse> Take(const WebTransfer& transfer) {
    seen.push_back({transfer.method, transfer.url, {transfer.headers.begin(), transfer.headers.end()}});
    absl::StatusOr<WebTransferResponse> response = script.empty() ? Serve(transfer) : script.front();
    if (!script.empty()) script.pop_front();
    if (std::exchange(loses_next_response, false)) return absl::UnavailableError("connection reset");
    if (response.ok()) response->began_at = now();
    return response;
  }

  WebTransferResponse Serve(const WebTransfer& transfer) {
    std::map<std::string, std::string> headers = seen.back().headers;
    const std::string& url = transfer.url;
    if (transfer.method == "DELETE") {
      if (!allows_delete) return S3Error(403, "AccessDenied");
      objects.erase(url);
      return {.status = 204};
    }
    if (transfer.method == "PUT") {
      const std::string body = absl::StrJoin(transfer.body, "");
      if (headers.contains("If-None-Match") && condition_status == 501) return S3Error(501, "NotImplemented");
      if (headers.contains("If-None-Match") && condition_status == 412 && objects.contains(url))
        return S3Error(412, "PreconditionFailed");
      if (std::string crc; absl::Base64Unescape(headers["x-amz-checksum-crc32c"], &crc) && !crc.empty()) {
        if (!crc_refusal.empty()) return S3Error(400, crc_refusal);
        const std::string right = absl::StrCat(absl::Hex(Crc32c(std::as_bytes(std::span(body))), absl::kZeroPad8));
        if (checks_crc && absl::BytesToHexString(crc) != right) return S3Error(400, "BadDigest");
      }
      objects[url] = body;
      return {.status = 200};
    }
    if (!objects.contains(url)) return S3Error(404, "NoSuchKey");
    return {.status = 200, .body = objects[url]};  // ignores Range, as HTTP allows
  }

  std::map<std::string, std::string> variables = {{"AWS_EC2_METADATA_DISABLED", "true"},
                                                  {"AWS_ACCESS_KEY_ID", "AKIDTEST"},
                                                  {"AWS_SECRET_ACCESS_KEY", "the-secret"},
                                                  {"AWS_SESSION_TOKEN", "the-token"},
                                                  {"AWS_REGION", "eu-west-1"}};
  std::map<std::string, std::string> files;
  std::function<absl::StatusOr<std::string>()> credential_process;

  int condition_status = 412;  // 200: it ignores conditions; 501: it refuses them
  bool checks_crc = true, allows_delete = true, loses_next_response = false;
  std::string crc_refusal;                                 // its code for every request with a CRC
  std::deque<absl::StatusOr<WebTransferResponse>> script;  // responses that come first
  std::map<std::string, std::string> objects;              // by URL
  std::vector<Seen> seen;
  std::chrono::milliseconds elapsed{0};
};

}  // namespace slipstream
