#include "session/client/wrong_port.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/bytes.h"

namespace slipstream {
namespace {

// The first bytes of TLS alert and handshake records, and the major version of all records.
constexpr std::byte kTlsAlert{0x15}, kTlsHandshake{0x16}, kTlsMajorVersion{3};

}  // namespace

std::string DescribeWrongPort(const std::array<std::byte, 4>& begin, int32_t size_max, const std::string& written_in) {
  if ((begin[0] == kTlsAlert || begin[0] == kTlsHandshake) && begin[1] == kTlsMajorVersion)
    return absl::StrCat("this port speaks TLS: set security.protocol to SSL or SASL_SSL in ", written_in,
                        ", or name another listener");
  std::string text;
  for (const std::byte byte : begin) text.push_back(static_cast<char>(byte));
  if (text == "HTTP" || text.front() == '<') return "this port belongs to a web server, not to a Kafka broker";
  if (std::ranges::all_of(text, absl::ascii_isprint))
    return absl::StrCat("the response begins with the text '", text, "': this is no Kafka broker");
  return absl::StrCat("response of ", ReadBigEndian<int32_t>(begin, 0), " bytes, 4 to ", size_max,
                      " expected: is this a Kafka broker?");
}

std::string DescribeWrongPort(const std::array<std::byte, 4>& begin, int32_t size_max) {
  return DescribeWrongPort(begin, size_max, SecurityConfig().written_in);
}

std::string WhatItMayWant(const SecurityConfig& security) {
  if (security.protocol == SecurityProtocol::kPlaintext)
    return "does this port want TLS or SASL? Set security.protocol in " + security.written_in;
  if (security.protocol == SecurityProtocol::kSsl)
    return "does this port require a client certificate (ssl.keystore.location), or SASL (security.protocol=SASL_SSL "
           "in " +
           security.written_in + ")?";
  return "is security.protocol right for this port? Set it in " + security.written_in;
}

}  // namespace slipstream
