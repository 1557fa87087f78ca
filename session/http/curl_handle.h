// One handle of libcurl, which is loaded at the first use. The clients in this folder share it.
#pragma once

#include <absl/status/statusor.h>
#include <curl/curl.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "session/http/web_client.h"

namespace slipstream {

// Sends one request at a time, and keeps its connection for the next one.
class CurlHandle {
 public:
  // kUnimplemented: libcurl is missing.
  static absl::StatusOr<std::unique_ptr<CurlHandle>> Open();
  static bool UsesOpenSsl3();  // REQUIRES: Open() has succeeded

  ~CurlHandle();
  CurlHandle(const CurlHandle&) = delete;
  CurlHandle& operator=(const CurlHandle&) = delete;

  // Sets what every request has. REQUIRES: the handle is new or cleared.
  absl::Status Prepare(const std::string& method, const std::string& url, const NamedValues& headers,
                       const std::string& trusted_certificates);
  template <class Value>
  CURLcode Set(CURLoption option, Value value) {
    return set_option_(handle_, option, value);
  }
  absl::Status Present(const Secret& certificate_and_key);  // PEM
  // Lets TLS overwrite the request's plaintext after use, if libcurl has OpenSSL 3.
  void WipePlaintext();
  CURLcode Perform();
  // Forgets the request, but keeps the connection.
  void Clear();

  // Returns the result of Perform() with the codes of SendWebRequest.
  absl::Status StatusOf(CURLcode code) const;
  int response_status() const;
  std::chrono::seconds retry_after() const;  // from that header; at most a day

 private:
  explicit CurlHandle(CURL* handle);

  CURL* const handle_;
  decltype(&::curl_easy_setopt) const set_option_;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> why_{};
};

}  // namespace slipstream
