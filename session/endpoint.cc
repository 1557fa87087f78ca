#include "session/endpoint.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <limits>

#include "log/base/status.h"
#include "session/wire/describe.h"

namespace slipstream {

std::string Endpoint::ToString() const {
  return host.find(':') == std::string::npos ? absl::StrCat(host, ":", port) : absl::StrCat("[", host, "]:", port);
}

namespace {

// Removes "PLAINTEXT://", or the name of another listener, as Kafka's clients do.
absl::Status ConsumeScheme(absl::string_view& text) {
  const size_t end = text.find("://");
  if (end == absl::string_view::npos) return absl::OkStatus();
  const std::string scheme = absl::AsciiStrToUpper(text.substr(0, end));
  if (scheme == "HTTP" || scheme == "HTTPS")
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' is a web address: HOST:PORT of a broker is expected"));
  text.remove_prefix(end + 3);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Endpoint> ParseEndpoint(absl::string_view text, bool allow_any_port) {
  const auto wrong = [text](const auto&... what) {
    return absl::InvalidArgumentError(absl::StrCat("'", text, "'", what...));
  };
  absl::string_view address = text;
  SLIP_RETURN_IF_ERROR(ConsumeScheme(address));
  const size_t colon = address.rfind(':');
  if (absl::StartsWith(address, "[") && absl::EndsWith(address, "]"))
    return wrong(" has no port: [IPV6]:PORT is expected");
  if (colon == absl::string_view::npos) return wrong(" is not HOST:PORT");
  absl::string_view host = address.substr(0, colon);
  const bool bracketed = host.size() >= 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (!bracketed && absl::StrContains(host, ":"))
    return wrong(" has more than one colon: an IPv6 address is written [IPV6]:PORT");
  if (host.empty() || host.size() > kHostBytesMax)
    return wrong(": the host has ", host.size(), " characters, 1 to ", kHostBytesMax, " allowed");
  if (std::ranges::any_of(host, absl::ascii_isspace))
    return wrong(": the host has a blank in it; several brokers are separated by commas");
  int port = -1;
  const int port_min = allow_any_port ? 0 : 1;
  if (!absl::SimpleAtoi(address.substr(colon + 1), &port) || port < port_min ||
      port > std::numeric_limits<uint16_t>::max())
    return wrong(": the port must be a number from ", port_min, " to 65535");
  return Endpoint{std::string(host), static_cast<uint16_t>(port)};
}

absl::Status CheckListenerProtocols(absl::string_view endpoints, const SecurityConfig& security) {
  for (const absl::string_view part : absl::StrSplit(endpoints, ',')) {
    const size_t end = part.find("://");
    const absl::StatusOr<SecurityProtocol> named =
        ParseSecurityProtocol(absl::StripAsciiWhitespace(part.substr(0, end)));
    if (end == absl::string_view::npos || !named.ok() || *named == security.protocol) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("'", absl::StripAsciiWhitespace(part), "': write security.protocol=", SecurityProtocolName(*named),
                     " into ", security.written_in, "; it is ", SecurityProtocolName(security.protocol), " now"));
  }
  return absl::OkStatus();
}

namespace {

// Returns what is wrong with a list that was written for another program; empty: nothing that is known.
absl::string_view MistakeInList(absl::string_view text) {
  constexpr absl::string_view kQuotes = "\"'";
  if (absl::StrContains(text, " #")) return "a comment needs a line of its own";
  if (absl::StrContains(kQuotes, text.front()) || absl::StrContains(kQuotes, text.back())) return "remove the quotes";
  if (text.front() == '[' && text.back() == ']' && text.find(']') + 1 == text.size() && absl::StrContains(text, ','))
    return "remove the brackets around the list";
  const bool has_other_separator =
      std::ranges::any_of(std::vector<absl::string_view>(absl::StrSplit(text, ',')), [](absl::string_view part) {
        part = absl::StripAsciiWhitespace(part);
        return absl::StrContains(part, ';') || std::ranges::any_of(part, absl::ascii_isspace);
      });
  return has_other_separator ? "several brokers are separated by commas" : "";
}

}  // namespace

// Ignores empty parts, as Kafka's clients do.
absl::StatusOr<std::vector<Endpoint>> ParseEndpoints(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  std::vector<Endpoint> endpoints;
  for (const absl::string_view part : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    absl::StatusOr<Endpoint> endpoint = ParseEndpoint(absl::StripAsciiWhitespace(part));
    if (!endpoint.ok()) {
      const absl::string_view mistake = MistakeInList(text);
      if (mistake.empty()) return endpoint.status();
      return absl::InvalidArgumentError(absl::StrCat("'", text, "': ", mistake));
    }
    endpoints.push_back(*std::move(endpoint));
  }
  if (endpoints.empty())
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' contains no broker address; expected HOST:PORT"));
  return endpoints;
}

}  // namespace slipstream
