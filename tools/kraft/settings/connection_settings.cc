#include "tools/kraft/settings/connection_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <boost/asio/ip/tcp.hpp>

#include <utility>

#include "log/base/split_list.h"
#include "log/base/status.h"
#include "log/io/open_files.h"
#include "session/server/client_address.h"

namespace slipstream {
namespace {

constexpr char kNoLimit[] = "none";
constexpr size_t kNetworkThreadsMax = 256;
constexpr std::chrono::milliseconds kIdleForever = std::chrono::hours(24 * 365 * 10);

// A number of connections. "none", and Kafka's default, stand for no limit.
void AddLimit(PropertyTable& table, SettingName name, std::string help, int32_t& field) {
  const auto set = [&field](absl::string_view text) {
    if (absl::EqualsIgnoreCase(text, kNoLimit)) {
      field = kUnlimited;
      return absl::OkStatus();
    }
    int32_t number = 0;
    if (!absl::SimpleAtoi(text, &number))
      return absl::InvalidArgumentError(absl::StrCat("is neither a whole number up to ", kUnlimited, " nor none"));
    field = number;
    return absl::OkStatus();
  };
  table
      .Add(std::move(name), std::move(help), set,
           [&field] { return field == kUnlimited ? std::string(kNoLimit) : absl::StrCat(field); })
      .Number([&field] { return field; });
}

// Adds the addresses of a host, which may have several.
absl::Status AddOverride(const std::string& host, int32_t connections_max, std::map<std::string, int32_t>& overrides) {
  asio::io_context io;
  asio::ip::tcp::resolver resolver(io);
  boost::system::error_code error;
  const auto found = resolver.resolve(host, "", error);
  if (error) return absl::InvalidArgumentError(absl::StrCat("cannot resolve host '", host, "': ", error.message()));
  for (const auto& entry : found) overrides[HostAsJavaWritesIt(entry.endpoint().address())] = connections_max;
  return absl::OkStatus();
}

// Reads "10.0.0.1:200,gateway:1000".
absl::Status SetOverrides(absl::string_view text, std::map<std::string, int32_t>& field) {
  std::map<std::string, int32_t> overrides;
  for (const std::string& item : SplitList(text)) {
    const size_t colon = item.rfind(':');
    int32_t connections_max = 0;
    if (colon == std::string::npos || !absl::SimpleAtoi(item.substr(colon + 1), &connections_max) ||
        connections_max < 0)
      return absl::InvalidArgumentError(absl::StrCat("'", item, "' is not ADDRESS:NUMBER, such as 10.0.0.1:200"));
    SLIP_RETURN_IF_ERROR(AddOverride(item.substr(0, colon), connections_max, overrides));
  }
  field = std::move(overrides);
  return absl::OkStatus();
}

// Adds listener.name.NAME.max.connections and such.
void AddOfListener(PropertyTable& table, const std::string& key, ConnectionSettings& settings) {
  const std::vector<std::string> parts = absl::StrSplit(key, absl::MaxSplits('.', 3));
  if (parts.size() != 4 || parts[0] != "listener" || parts[1] != "name") return;
  if (parts[3] != "max.connections" && parts[3] != "max.connection.creation.rate") return;
  ListenerLimits& limits = settings.of_listeners[absl::AsciiStrToLower(parts[2])];
  SettingName name = key;
  name.bounds = table.Find(parts[3])->bounds;
  AddLimit(table, std::move(name), "",
           parts[3] == "max.connections" ? limits.connections_max : limits.new_per_second_max);
}

}  // namespace

std::optional<size_t> NetworkThreadsOf(const ConnectionSettings& settings) {
  size_t count = 0;
  const bool is_valid = absl::SimpleAtoi(settings.network_threads, &count) && count >= 1 && count <= kNetworkThreadsMax;
  return is_valid ? std::optional(count) : std::nullopt;
}

std::string WarnOfNetworkThreads(const ConnectionSettings& settings) {
  if (NetworkThreadsOf(settings) || absl::EqualsIgnoreCase(settings.network_threads, "auto")) return "";
  return absl::StrCat("num.network.threads = ", settings.network_threads, " is ignored; set a number from 1 to ",
                      kNetworkThreadsMax, ", or auto");
}

std::string WarnIfNoClientCanConnect(const ConnectionSettings& settings) {
  if (settings.limits.connections_max == 0) return "max.connections = 0 lets no client connect";
  if (settings.limits.per_ip_max == 0 && settings.limits.per_ip_override.empty())
    return "max.connections.per.ip = 0 lets no client connect: max.connections.per.ip.overrides names no address";
  return "";
}

void AddConnectionProperties(PropertyTable& table, ConnectionSettings& settings) {
  AddLimit(table, {"max.connections", {0, kUnlimited}},
           "maximum number of client connections, at most half of the open-file limit; at the maximum, a new "
           "connection replaces the longest idle connection. Add the prefix listener.name.NAME. to limit one listener",
           settings.limits.connections_max);
  AddLimit(table, {"max.connections.per.ip", {0, kUnlimited}},
           "maximum number of connections from one IP address; further connections are closed",
           settings.limits.per_ip_max);
  table.Add(
      "max.connections.per.ip.overrides",
      "overrides of max.connections.per.ip for single addresses: ADDRESS:NUMBER,...",
      [&settings](absl::string_view text) { return SetOverrides(text, settings.limits.per_ip_override); },
      [&settings] { return absl::StrJoin(settings.limits.per_ip_override, ",", absl::PairFormatter(":")); });
  AddLimit(table, {"max.connection.creation.rate", {1, kUnlimited}},
           "maximum number of new connections per second; further connections wait. Add the prefix listener.name.NAME. "
           "to limit one listener",
           settings.limits.new_per_second_max);
  table.AddDuration("connections.max.idle.ms", "close connections that are idle for this long; -1: never",
                    settings.idle_max);
  table.AddBytes({"socket.request.max.bytes", {1, kUnlimited}}, "maximum size of a request",
                 settings.request_bytes_max);
  table.AddBytes({"sasl.server.max.receive.size", {1, kUnlimited}},
                 "maximum size of a request before the client has logged in", settings.login_bytes_max);
  table.AddDuration({"connection.failed.authentication.delay.ms", {0, kUnlimited}},
                    "delay before the response to a failed authentication", settings.failed_login_delay);
  const auto set_threads = [&settings](absl::string_view text) {
    settings.network_threads = std::string(text);
    return absl::OkStatus();
  };
  table.Add("num.network.threads",
            "threads for connections, TLS and batch validation; 1: no separate thread; auto: one per core, at most 8, "
            "used only under load",
            set_threads, [&settings] { return settings.network_threads; });
  table.AddOnDemand(
      [&settings](PropertyTable& of_key, const std::string& key) { AddOfListener(of_key, key, settings); });
}

std::shared_ptr<ConnectionTable> MakeConnectionTable(const ConnectionSettings& settings) {
  return std::make_shared<ConnectionTable>(settings.limits, OpenFilesMax());
}

void LimitConnections(const ConnectionSettings& settings, const std::string& name,
                      std::shared_ptr<ConnectionTable> connections, ServerConfig& server) {
  server.connections = std::move(connections);
  server.request_bytes_max = settings.request_bytes_max;
  server.login_bytes_max = std::min(settings.login_bytes_max, settings.request_bytes_max);
  const bool is_forever = settings.idle_max.count() < 0 || settings.idle_max > kIdleForever;
  server.idle_max = is_forever ? kIdleForever : settings.idle_max;
  server.failed_login_delay = settings.failed_login_delay;
  const auto own = settings.of_listeners.find(absl::AsciiStrToLower(name));
  if (own == settings.of_listeners.end()) return;
  server.connections_max = static_cast<size_t>(own->second.connections_max);
  server.new_connections_per_second_max = own->second.new_per_second_max;
}

}  // namespace slipstream
