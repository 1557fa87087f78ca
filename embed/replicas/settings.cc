#include "embed/replicas/settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <utility>

#include "embed/absolute_paths.h"
#include "fetcher/fetcher_bounds.h"
#include "log/base/status.h"
#include "session/client/client_bounds.h"
#include "settings/follow_settings.h"
#include "settings/log_level.h"
#include "settings/log_properties.h"
#include "settings/properties.h"
#include "settings/security_properties.h"

namespace slipstream {
namespace {

PropertyTable PropertiesOf(ReplicasSettings& settings, WrittenSecurity& security) {
  PropertyTable table;
  table.SetHelpCommand("docs/develop/embedding.md");
  AddLogProperties(table, settings.logs.log);
  AddLeaderProperties(table, settings.logs.log);
  AddCleanerProperties(table, settings.compaction);
  table.AddBytes({"max.message.bytes", {0}}, "maximum size of a record batch", settings.topics.message_bytes_max);
  table.AddAlias("message.max.bytes", "max.message.bytes");
  table.AddInt32({"min.insync.replicas", {1}},
                 "how many replicas must have a record before Append with Acks::kAll returns", settings.topics.min_isr);
  AddReplicaLagProperty(table, settings.replicas.replica_lag_max);
  AddScrubProperty(table, settings.replicas.scrub_period);
  table.AddInt32(bounded::kNumReplicaFetchers, "threads per leader", settings.replicas.fetcher.num_replica_fetchers);
  table.AddText("advertised.host.name", "the host that other brokers connect to; empty: that of listen",
                settings.advertised_host);
  AddLogLevelProperty(table, settings.log_level);
  AddSecurityProperties(table, security);
  table.AddAlias("security.inter.broker.protocol", "security.protocol");
  return table;
}

// Settings that a broker of Kafka has and this one has not. Without them others could read the records or take part in
// replication.
struct Essential {
  const char* prefix;
  const char* harmless;  // the value that changes nothing
  const char* advice;
};
constexpr std::array<Essential, 6> kEssential = {{
    {"authorizer.class.name", "", "every broker whose certificate the truststore knows may read all records"},
    {"listener.name.", "", "write it without listener.name.NAME."},
    {"listener.security.protocol.map", "", "security.protocol says how brokers connect"},
    {"sasl.", "", "brokers know each other by their certificates: see security.protocol"},
    {"ssl.client.auth", "required", "brokers always show a certificate"},
    {"ssl.", "", "it is not supported"},
}};

absl::Status RefuseIgnoredEssentials(const std::vector<WrittenSetting>& ignored) {
  for (const WrittenSetting& setting : ignored) {
    const auto essential = std::ranges::find_if(
        kEssential, [&](const Essential& some) { return absl::StartsWith(setting.key, some.prefix); });
    if (essential == kEssential.end() || setting.value == essential->harmless || setting.value.empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        setting.place, ": ", setting.key, " has no effect here, and must not be ignored: ", essential->advice));
  }
  return absl::OkStatus();
}

// The other brokers are clients and servers of this one, and both sides show a certificate.
absl::Status ReadSecurity(const WrittenSecurity& written, ReplicasSettings& settings) {
  const std::string protocol = absl::AsciiStrToUpper(ValueOf(written, "security.protocol"));
  const auto refuse = [](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat("properties: ", why));
  };
  for (const auto& [name, value] : written) {
    if (value.empty()) continue;
    if (absl::StartsWith(name, "sasl."))
      return refuse(absl::StrCat(name,
                                 " has no effect: brokers know each other by their certificates, see "
                                 "security.protocol"));
    if (protocol != "SSL" && absl::StartsWith(name, "ssl."))
      return refuse(absl::StrCat(name, " has no effect without security.protocol=SSL"));
  }
  if (protocol.empty() && !asio::ip::make_address(settings.listen_ip).is_loopback())
    return refuse(absl::StrCat("everybody who reaches ", settings.listen.ToString(),
                               " could read the records and pose as a follower. Set security.protocol=SSL with the "
                               "brokers' certificates, or security.protocol=PLAINTEXT if you trust the network"));
  if (protocol.empty() || protocol == "PLAINTEXT") return absl::OkStatus();
  if (protocol != "SSL") return refuse("security.protocol is neither PLAINTEXT nor SSL");
  SLIP_ASSIGN_OR_RETURN(settings.replicas.client.security, ParseSecurityConfig(written));
  const TlsConfig& tls = settings.replicas.client.security.tls;
  if (!tls.has_certificate())
    return refuse("security.protocol=SSL needs this broker's certificate: ssl.keystore.location");
  // With the system's CAs everybody who owns a certificate could follow.
  if (tls.truststore_location.empty() && tls.truststore_certificates.empty())
    return refuse("security.protocol=SSL needs ssl.truststore.location: the CA of the brokers");
  settings.tls = tls;
  return absl::OkStatus();
}

absl::Status CheckFetching(const FetcherConfig& fetcher, const ClientConfig& client) {
  SLIP_RETURN_IF_ERROR(fetcher.Validate());
  SLIP_RETURN_IF_ERROR(client.Validate());
  if (fetcher.replica_fetch_wait_max >= client.request_timeout)  // a leader without new records would look dead
    return absl::InvalidArgumentError("replica.fetch.wait.max.ms must be below replica.socket.timeout.ms");
  if (fetcher.replica_fetch_response_max_bytes >= client.response_bytes_max)
    return absl::InvalidArgumentError(
        absl::StrCat("replica.fetch.response.max.bytes must be below ", client.response_bytes_max));
  return absl::OkStatus();
}

// Takes replica.fetch.* and replica.socket.* out of `written`. Wrong values only get a notice, because programs with
// them have started while these settings had no effect.
void TakeFetchProperties(std::vector<WrittenSetting>& written, ReplicasSettings& settings) {
  ReplicaManagerConfig tuned = settings.replicas;
  PropertyTable table;
  AddFetchProperties(table, tuned.fetcher);
  table.AddDuration("replica.socket.timeout.ms", "how long another broker may be silent during a request",
                    tuned.client.request_timeout);
  table.AddBytes(bounded::kReplicaSocketReceiveBufferBytes, "receive buffer of a connection; -1: the kernel tunes it",
                 tuned.client.socket_receive_buffer_bytes);

  const auto is_taken = [&](const WrittenSetting& setting) {
    return absl::StartsWith(setting.key, "replica.") && table.Has(setting.key);
  };
  std::vector<WrittenSetting> taken;
  std::ranges::copy_if(written, std::back_inserter(taken), is_taken);
  if (std::erase_if(written, is_taken) == 0) return;

  absl::Status valid = table.Apply(taken);
  valid.Update(CheckFetching(tuned.fetcher, tuned.client));
  if (!valid.ok()) {
    settings.notices.push_back(
        absl::StrCat("replica.fetch.* and replica.socket.* keep their defaults: ", valid.message()));
    return;
  }

  settings.replicas = std::move(tuned);
  if (std::string warnings = table.Warnings(); !warnings.empty()) settings.notices.push_back(std::move(warnings));
}

void ChooseAdvertisedHost(ReplicasSettings& settings) {
  std::string& host = settings.advertised_host;
  boost::system::error_code is_no_ip;
  asio::ip::make_address(host, is_no_ip);
  if (is_no_ip && host.find_first_of(":,/[] ") != std::string::npos) {
    settings.notices.push_back(
        absl::StrCat("advertised.host.name '", host, "' is ignored; write one name or IP address, without a port"));
    host.clear();
  }

  if (host.empty()) host = settings.listen.host;
}

absl::Status ReadProperties(const Replicas::Options& options, ReplicasSettings& settings) {
  WrittenSecurity security;
  PropertyTable table = PropertiesOf(settings, security);
  std::vector<WrittenSetting> written;
  for (const auto& [name, value] : options.properties) written.push_back({name, value, "properties"});
  TakeFetchProperties(written, settings);
  SLIP_RETURN_IF_ERROR(table.Apply(written));
  SLIP_RETURN_IF_ERROR(RefuseIgnoredEssentials(table.Ignored()));
  settings.has_written_min_isr = !table.PlaceOf("min.insync.replicas").empty();
  const absl::Status secured = ReadSecurity(security, settings);
  WipeSecurity(security);
  SLIP_RETURN_IF_ERROR(table.Locate(secured));
  SLIP_RETURN_IF_ERROR(table.Locate(settings.logs.log.Validate()));
  SLIP_RETURN_IF_ERROR(table.Locate(settings.compaction.Validate()));
  SLIP_RETURN_IF_ERROR(table.CheckBounds());
  if (std::string warnings = table.Warnings(); !warnings.empty()) settings.notices.push_back(std::move(warnings));
  return table.Locate(settings.replicas.fetcher.Validate());
}

// Of several addresses it prefers IPv4. The other brokers try them all.
absl::StatusOr<std::string> IpToListenOn(const std::string& host) {
  boost::system::error_code error;
  if (asio::ip::make_address(host, error); !error) return host;
  asio::io_context io;
  const auto found = asio::ip::tcp::resolver(io).resolve(host, "", error);
  if (error || found.empty())
    return absl::UnavailableError(absl::StrCat("listen: cannot resolve ", host, ": ", error.message()));
  for (const auto& entry : found)
    if (entry.endpoint().address().is_v4()) return entry.endpoint().address().to_string();
  return found.begin()->endpoint().address().to_string();
}

}  // namespace

absl::StatusOr<ReplicasSettings> ReadSettings(const Replicas::Options& options) {
  const auto refuse = [](const char* text) { return absl::InvalidArgumentError(text); };
  if (options.broker_id < 0) return refuse("broker_id is below 0");
  if (options.cluster_id.empty()) return refuse("cluster_id is empty: all brokers of the cluster have the same");
  if (options.log_dirs.empty()) return refuse("log_dirs is empty");
  if (std::ranges::any_of(options.log_dirs, [](const auto& path) { return path.empty(); }))
    return refuse("log_dirs: a path is empty");
  if (!options.on_isr_changes) return refuse("on_isr_changes is empty: the ISR would never change");
  ReplicasSettings settings;
  settings.topics = SafeTopicDefaults();
  settings.logs.log = settings.topics.log;
  settings.logs.log_dirs = options.log_dirs;
  SLIP_RETURN_IF_ERROR(MakeLogDirsAbsolute(settings.logs.log_dirs));
  settings.logs.cluster_id = options.cluster_id;
  settings.logs.node_id = options.broker_id;
  settings.replicas.broker = BrokerId{options.broker_id};
  settings.replicas.fetcher.replica_id = settings.replicas.broker;
  settings.replicas.propose_again = std::chrono::seconds(1);
  settings.replicas.follower_absence_max = std::chrono::milliseconds(400);  // a follower reconnects sooner
  absl::StatusOr<Endpoint> listen = ParseEndpoint(options.listen, /*allow_any_port=*/true);
  if (!listen.ok()) return Annotate(listen.status(), "listen");
  settings.listen = *std::move(listen);
  SLIP_ASSIGN_OR_RETURN(settings.listen_ip, IpToListenOn(settings.listen.host));
  if (options.leader_threads < 1 || options.leader_threads > kLeaderThreadsMax)
    return absl::InvalidArgumentError(
        absl::StrCat("leader_threads is ", options.leader_threads, ", it must be 1 to ", kLeaderThreadsMax));
  if (settings.listen.port + options.leader_threads - 1 > std::numeric_limits<uint16_t>::max())
    return refuse("listen: each of the leader_threads needs a port, and the last one would be above 65535");
  settings.threads = static_cast<size_t>(options.leader_threads);
  SLIP_RETURN_IF_ERROR(ReadProperties(options, settings));
  ChooseAdvertisedHost(settings);
  settings.replicas.fetcher.compaction = settings.compaction;
  settings.replicas.min_isr = settings.topics.min_isr;
  settings.topics.log = settings.logs.log;
  return settings;
}

absl::StatusOr<TopicConfig> ReadTopicSettings(const std::string& topic, const TopicSettings& wanted,
                                              const TopicConfig& defaults, std::vector<std::string>& notices) {
  SLIP_RETURN_IF_ERROR(ValidateTopicName(topic));
  for (const TopicSettingInfo& known : AllTopicSettings(defaults))
    if (!known.changes_something && wanted.contains(std::string(known.name)))
      notices.push_back(absl::StrCat("topic ", topic, ": ", known.name, " has no effect here"));
  return ApplyTopicSettings(wanted, defaults);
}

}  // namespace slipstream
