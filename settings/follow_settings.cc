#include "settings/follow_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "fetcher/fetcher_bounds.h"
#include "fetcher/topic_patterns.h"
#include "log/status.h"
#include "session/client_bounds.h"
#include "settings/log_properties.h"
#include "settings/paths.h"
#include "settings/properties.h"
#include "settings/throttled_topics.h"
#include "settings/units.h"
#include "throttle/quota_bounds.h"

namespace slipstream {
namespace {

// A response may be longer than the records that were asked for: its first batch comes whole, and each partition adds
// its own fields.
constexpr int64_t kResponseBytesBeyond = 128 << 20;

void AddSourceAndTarget(PropertyTable& table, FollowSettings& settings) {
  table.AddText("bootstrap.servers", "same as --bootstrap-server, which wins", settings.bootstrap_servers)
      .Flag("--bootstrap-server");
  table.AddAlias("metadata.broker.list", "bootstrap.servers");
  table.AddText("topics", "same as --topic, which wins", settings.topics).Flag("--topic").Holds(ValueKind::kTopics);
  table.AddText("topics.exclude", "same as --exclude, which wins", settings.exclude)
      .Flag("--exclude")
      .Holds(ValueKind::kExcludedTopics);
  table.AddAlias("topics.blacklist", "topics.exclude");
  table.AddText("log.dirs", "same as --log-dir, which wins", settings.log_dirs).Flag("--log-dir");
  table.AddAlias("log.dir", "log.dirs");
  table.AddText("http", "same as --http, which wins", settings.http).Flag("--http");
  table.AddBool("exclude.internal.topics", "leave out topics such as __consumer_offsets",
                settings.follow.exclude_internal_topics);
  table.AddChoice(
      "gap.policy",
      "what to do with the copy of a partition if the source deleted records before they were copied, or deleted the "
      "topic and created it again; stop: keep the copy and stop copying (exit code 5); set-aside: keep the copy as "
      "TOPIC-NUMBER.ID-stray in the log dir and begin a new one; restart: delete the copy and begin a new one",
      {{"stop", GapPolicy::kStop}, {"restart", GapPolicy::kRestart}, {"set-aside", GapPolicy::kSetAside}},
      settings.follow.fetcher.gap_policy);
  table.AddInt32(bounded::kReplicaId,
                 "fetch as this broker, which must be down and hold replicas of these partitions; -1: as a consumer",
                 settings.follow.fetcher.replica_id.value);
  table.AddText("remote.log.storage.dir",
                "directory of Kafka's LocalTieredStorage, to which the leader moves old segments; needs replica.id",
                settings.remote_log_storage_dir);
}

void AddFetching(PropertyTable& table, FollowSettings& settings) {
  FetcherConfig& fetcher = settings.follow.fetcher;
  AddFetchProperties(table, fetcher);
  table.AddInt32(bounded::kFetchVersionMax, "highest version of Fetch requests, for leaders that fail with later ones",
                 settings.follow.fetch_version_max);
  table.AddDuration(bounded::kFailedPartitionBackoffMaxMs,
                    "longest pause before a partition that keeps failing is tried again",
                    fetcher.failed_partition_backoff_max);
  table.AddAlias("fetch.min.bytes", "replica.fetch.min.bytes");
  table.AddAlias("fetch.max.wait.ms", "replica.fetch.wait.max.ms");
  table.AddAlias("max.partition.fetch.bytes", "replica.fetch.max.bytes");
  table.AddAlias("fetch.max.bytes", "replica.fetch.response.max.bytes");
  // librdkafka's names
  table.AddAlias("fetch.wait.max.ms", "replica.fetch.wait.max.ms");
  table.AddAlias("fetch.message.max.bytes", "replica.fetch.max.bytes");
}

void AddClient(PropertyTable& table, FollowSettings& settings) {
  ClientConfig& client = settings.follow.client;
  AddConnectionProperties(table, client);
  AddBootstrapTimeoutProperty(table, client.bootstrap_timeout);
  table.AddDuration(bounded::kMetadataRecoveryRebootstrapTriggerMs,
                    "if no broker sends metadata for this long, ask the bootstrap servers again",
                    client.metadata_recovery_rebootstrap_trigger);
  table.AddText("client.rack", "fetch from replicas in this rack, if the brokers have a replica.selector.class",
                client.client_rack);
  table.AddDuration(bounded::kMetadataMaxAgeMs,
                    "longest time between two requests for metadata, which show new topics and leaders",
                    client.metadata_max_age);
  table.AddBytes(bounded::kReplicaSocketReceiveBufferBytes, "receive buffer of a connection; -1: the kernel tunes it",
                 client.socket_receive_buffer_bytes);
  table.AddAlias("replica.socket.timeout.ms", "request.timeout.ms");
  table.AddAlias("socket.timeout.ms", "request.timeout.ms");
  table.AddAlias("receive.buffer.bytes", "replica.socket.receive.buffer.bytes");
}

void AddRates(PropertyTable& table, FollowSettings& settings) {
  table.AddByteRate("throttle", "same as --throttle, which wins", settings.bytes_per_second).Flag("--throttle").Live();
  table
      .AddByteRate("follower.replication.throttled.rate",
                   "rate limit, such as 50MB/s, for the replicas in follower.replication.throttled.replicas; those in "
                   "sync are never held back",
                   settings.quota_bytes_per_second)
      .Live();
  table
      .AddText("follower.replication.throttled.replicas",
               "replicas to which follower.replication.throttled.rate applies: TOPIC=LIST;..., where LIST is * or "
               "PARTITION:BROKER,...; entries for brokers other than replica.id are ignored",
               settings.throttled_topics)
      .Live();
  table.AddInt32({"replication.quota.window.num", bounded::kQuotaWindowNum},
                 "number of samples for the average of follower.replication.throttled.rate",
                 settings.quota_windows.num);
  table
      .Add(
          {"replication.quota.window.size.seconds", bounded::kQuotaWindowSizeSeconds},
          "length of one of these samples, in seconds",
          [&settings](absl::string_view value) {
            SLIP_ASSIGN_OR_RETURN(const std::chrono::milliseconds size, ParseDuration(value, std::chrono::seconds(1)));
            if (size.count() % 1000 != 0) return absl::InvalidArgumentError("is not a whole number of seconds");
            settings.quota_windows.size = std::chrono::duration_cast<std::chrono::seconds>(size);
            return absl::OkStatus();
          },
          [&settings] { return absl::StrCat(settings.quota_windows.size.count()); })
      .Number([&settings] { return settings.quota_windows.size.count(); });
}

void AddDisks(PropertyTable& table, FollowSettings& settings) {
  FetcherConfig& fetcher = settings.follow.fetcher;
  table.AddChoice("log.flush.mode",
                  "cached: a power cut may lose the newest records, as with Kafka; durable: records count as copied "
                  "only when they are on the disk",
                  {{"cached", FlushMode::kCached}, {"durable", FlushMode::kDurable}}, fetcher.flush_mode);
  AddRetentionCheckProperty(table, fetcher.retention_check_interval);
  table.AddDuration(bounded::kReplicaHighWatermarkCheckpointIntervalMs, "how often the checkpoint files are written",
                    settings.follow.checkpoint_interval);
  table.AddInt32({"num.recovery.threads.per.data.dir", {1, 64}},
                 "threads per log dir that load partitions at the start", settings.logs.num_recovery_threads);
  table
      .Add(
          "replica.log.dirs",
          "PATTERN:DIR,...: keep a partition in log dir DIR if its name (TOPIC-NUMBER) matches the regular expression "
          "PATTERN; partitions in other log dirs are moved there while they are followed",
          [&settings](absl::string_view value) {
            absl::StatusOr<LogDirWishes> wishes =
                LogDirWishes::Parse(absl::StrReplaceAll(value, {{":~/", ExpandHome("~/").insert(0, ":")}}));
            if (!wishes.ok()) return wishes.status();
            settings.follow.log_dir_wishes = *std::move(wishes);
            return absl::OkStatus();
          },
          [&settings] { return settings.follow.log_dir_wishes.text(); })
      .Live();
  table
      .AddInt32(bounded::kNumReplicaAlterLogDirsThreads,
                "how many partitions are moved between log dirs at a time; 0: as many as there are log dirs",
                settings.follow.num_replica_alter_log_dirs_threads)
      .OrSpecial(0);
  table
      .AddByteRate("replica.alter.log.dirs.io.max.bytes.per.second",
                   "rate limit for all moves between log dirs together, such as 50MB/s", settings.move_bytes_per_second)
      .Live();
}

// A setting that every run needs.
struct Required {
  bool missing;
  const char* flag;
  const char* setting;
};

absl::Status CheckNoneIsMissing(const std::vector<Required>& all) {
  std::vector<std::string> flags, settings;
  for (const Required& one : all) {
    if (!one.missing) continue;
    flags.emplace_back(one.flag);
    settings.emplace_back(one.setting);
  }
  if (flags.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(absl::StrJoin(flags, ", "),
                                                 flags.size() == 1 ? " is required, or " : " are required, or ",
                                                 absl::StrJoin(settings, ", "), " in a --config file"));
}

absl::Status ReadBrokers(const std::string& servers, FollowSettings& settings) {
  SLIP_ASSIGN_OR_RETURN(settings.follow.bootstrap, ParseEndpoints(servers));
  return CheckListenerProtocols(servers, settings.follow.client.security);
}

// Reads the brokers, topics and log dirs: from the flags, or else from the properties.
absl::Status ReadSourceAndTarget(const FollowOptions& options, const PropertyTable& table, bool all_are_needed,
                                 FollowSettings& settings) {
  const bool server_flag = !options.bootstrap_server.empty();
  const std::string& servers = server_flag ? options.bootstrap_server : settings.bootstrap_servers;
  settings.follow.topics = options.topics;
  settings.follow.accept_keys = options.accept_keys;
  if (options.topics.empty() && !settings.topics.empty()) {
    settings.follow.topics = {settings.topics};
    SLIP_RETURN_IF_ERROR(table.Blame("topics", TopicPatterns::Parse(settings.follow.topics).status()));
  }
  std::vector<std::string> log_dirs = options.log_dirs;
  if (log_dirs.empty() && !settings.log_dirs.empty()) log_dirs = {settings.log_dirs};
  if (all_are_needed)
    SLIP_RETURN_IF_ERROR(CheckNoneIsMissing({{servers.empty(), options.names.bootstrap_server, "bootstrap.servers"},
                                             {settings.follow.topics.empty(), options.names.topics, "topics"},
                                             {log_dirs.empty(), options.names.log_dirs, "log.dirs"}}));
  if (settings.follow.topics.empty()) settings.follow.topics = {".*"};
  if (!servers.empty()) {
    const absl::Status read = ReadBrokers(servers, settings);
    SLIP_RETURN_IF_ERROR(server_flag ? Annotate(read, options.names.bootstrap_server)
                                     : table.Blame("bootstrap.servers", read));
  }
  if (log_dirs.empty()) return absl::OkStatus();
  // The log.dirs in a broker's own file hold that broker's data.
  for (const char* key : {"process.roles", "node.id", "broker.id"})
    if (options.log_dirs.empty() && !table.PlaceOf(key).empty())
      return absl::InvalidArgumentError(absl::StrCat(table.PlaceOf("log.dirs"), ": log.dirs are those of a broker (",
                                                     key, " is set too): ", options.names.log_dirs,
                                                     " must name the copy's directory"));
  for (const std::string& text : log_dirs)
    for (std::string& path : SplitPaths(SystemFileIo(), text)) settings.logs.log_dirs.emplace_back(std::move(path));
  if (settings.logs.log_dirs.empty())
    return absl::InvalidArgumentError(absl::StrCat(options.names.log_dirs, " names no directory"));
  const absl::Status checked =
      CheckLogDirs(SystemFileIo(), {settings.logs.log_dirs.begin(), settings.logs.log_dirs.end()});
  return options.log_dirs.empty() ? table.Blame("log.dirs", checked) : Annotate(checked, options.names.log_dirs);
}

absl::Status ParseSecurity(const PropertyTable& table, FollowSettings& settings) {
  SLIP_ASSIGN_OR_RETURN(settings.follow.client.security, ReadClientSecurity(table, settings.written_security));
  return absl::OkStatus();
}

absl::Status ReadExclusions(const PropertyTable& table, FollowSettings& settings) {
  if (!settings.exclude.empty()) settings.follow.exclude = {settings.exclude};
  return table.Blame("topics.exclude", TopicPatterns::Parse(settings.follow.exclude).status());
}

void AddNotices(const PropertyTable& table, FollowSettings& settings) {
  if (std::string warnings = table.Warnings(); !warnings.empty()) settings.notices.push_back(std::move(warnings));
  const std::string rate = table.PlaceOf("follower.replication.throttled.rate");
  if (!rate.empty() && settings.throttled_topics.empty())
    settings.notices.push_back(absl::StrCat(
        rate,
        ": follower.replication.throttled.rate limits nothing, as follower.replication.throttled.replicas lists no "
        "replica; throttle limits all"));
  if (const std::string& dir = settings.remote_log_storage_dir; !dir.empty() && !SystemFileIo().Exists(dir))
    settings.notices.push_back(
        absl::StrCat(table.PlaceOf("remote.log.storage.dir"), ": remote.log.storage.dir '", dir, "' does not exist"));
  // On a broker a topic's own setting wins over these. The copy does not know the topics' settings.
  for (const std::string& warning : WarnOfRetention(table, "the copies of all topics lose records"))
    settings.notices.push_back(warning + ", whatever the topic's own setting");
}

// Checks settings that depend on each other.
absl::Status CheckSettings(const FollowSettings& settings) {
  if (settings.logs.log.remote_storage && settings.follow.fetcher.replica_id < BrokerId{0})
    return absl::InvalidArgumentError(
        "remote.log.storage.dir needs a replica.id: without one the leader itself sends the records in remote storage");
  if (settings.logs.log.remote_storage && !settings.follow.log_dir_wishes.empty())
    return absl::InvalidArgumentError(
        "replica.log.dirs and remote.log.storage.dir exclude each other: a log that begins behind remote storage is "
        "not moved");
  SLIP_RETURN_IF_ERROR(settings.follow.Validate());
  return settings.logs.log.Validate();
}

}  // namespace

PropertyTable FollowProperties(FollowSettings& settings) {
  settings.follow.num_replica_alter_log_dirs_threads = 0;  // replaced once the log dirs are known
  PropertyTable table;
  AddSourceAndTarget(table, settings);
  AddFetching(table, settings);
  AddRates(table, settings);
  AddFollowClientProperties(table, settings);
  AddLogProperties(table, settings.logs.log);
  AddCleanerProperties(table, settings.follow.fetcher.compaction);
  AddDisks(table, settings);
  table.AddDuration({"progress.interval.ms", {10, SettingBounds::kDay}}, "time between two lines of progress",
                    settings.progress_interval);
  table.AddInt32(
      {"progress.partitions.max", {0, 10'000'000}},
      "maximum partitions in a JSON line of progress; those with errors and those furthest behind are chosen first",
      settings.progress_partitions_max);
  return table;
}

void AddFollowClientProperties(PropertyTable& table, FollowSettings& settings) {
  AddClient(table, settings);
  AddSecurityProperties(table, settings.written_security);
}

void AddConnectionProperties(PropertyTable& table, ClientConfig& client) {
  table.AddText("client.id", "name of this client in the logs and quotas of brokers", client.client_id);
  table.AddDuration(bounded::kRequestTimeoutMs, "how long to wait for a response", client.request_timeout);
  table.AddDuration(bounded::kSocketConnectionSetupTimeoutMs, "how long to wait for a connection",
                    client.socket_connection_setup_timeout);
  table.AddDuration(bounded::kReconnectBackoffMs,
                    "pause before the next attempt to connect to a broker; doubles with each failure",
                    client.reconnect_backoff);
  table.AddDuration(bounded::kReconnectBackoffMaxMs,
                    "longest pause between two attempts to connect to a broker; at least reconnect.backoff.ms",
                    client.reconnect_backoff_max);
}

void AddBootstrapTimeoutProperty(PropertyTable& table, std::chrono::milliseconds& timeout) {
  table.AddDuration(bounded::kBootstrapTimeoutMs, "how long to look for a cluster at the start; none: without end",
                    timeout);
}

void AddFetchProperties(PropertyTable& table, FetcherConfig& fetcher) {
  table
      .AddInt32(bounded::kNumReplicaFetchers,
                "fetcher threads per leader; follow adds more during a catch-up unless it is set, and join over a long "
                "link if it is 1",
                fetcher.num_replica_fetchers)
      .Live();
  table.AddBytes(bounded::kReplicaFetchMinBytes, "minimum bytes in a fetch response", fetcher.replica_fetch_min_bytes);
  table.AddDuration(bounded::kReplicaFetchWaitMaxMs, "how long the leader waits for replica.fetch.min.bytes",
                    fetcher.replica_fetch_wait_max);
  table.AddBytes(bounded::kReplicaFetchMaxBytes, "maximum bytes of one partition in a fetch response",
                 fetcher.replica_fetch_max_bytes);
  table.AddBytes(bounded::kReplicaFetchResponseMaxBytes, "maximum bytes of a fetch response",
                 fetcher.replica_fetch_response_max_bytes);
  table.AddDuration(bounded::kReplicaFetchBackoffMs, "pause before a partition is fetched again after an error",
                    fetcher.replica_fetch_backoff);
}

// By default the copy keeps what the source keeps.
FollowSettings::FollowSettings() { logs.log.retention_ms = std::chrono::milliseconds(-1); }

namespace {

std::optional<int64_t> ParseRequestSize(absl::string_view text) {
  const absl::StatusOr<int64_t> bytes = ParseBytes(text);
  return bytes.ok() && *bytes > 0 ? std::optional(*bytes) : std::nullopt;
}

std::optional<Doubt> DoubtAboutRequestSize(absl::string_view text) {
  if (ParseRequestSize(text)) return DoubtAboutBytes(text);
  return Doubt{.read = "the default", .other = "a size", .remedy = "write a number of bytes above 0"};
}

}  // namespace

// A value that is no size only gets a warning: files with one were accepted while the setting had no effect.
void AddRequestSizeProperty(PropertyTable& table, const char* name, int32_t& bytes) {
  const auto set = [&bytes, largest = bytes](absl::string_view text) {
    bytes = static_cast<int32_t>(std::min<int64_t>(ParseRequestSize(text).value_or(largest), largest));
    return absl::OkStatus();
  };
  table
      .Add(name, "maximum size of a request to the target; larger batches are split", set,
           [&bytes] { return FormatBytes(bytes); })
      .Accepts("1 to 8MiB; more counts as 8MiB")
      .find_doubt = DoubtAboutRequestSize;
}

namespace {

absl::Status ApplyProperties(const FollowOptions& options, PropertyTable& table) {
  if (!options.config.empty()) SLIP_RETURN_IF_ERROR(table.ApplyFile(ExpandHome(options.config)));
  table.SetHelpCommand(options.names.help);
  SLIP_RETURN_IF_ERROR(table.ApplyFlags(options.properties, options.names.properties));
  // As for a mirror, `continue` deletes nothing.
  const std::string gap_policy = options.on_gap == "continue" ? "set-aside" : options.on_gap;
  for (const WrittenSetting& flag : {WrittenSetting{"topics.exclude", absl::StrJoin(options.exclude, ","), "--exclude"},
                                     WrittenSetting{"gap.policy", gap_policy, "--on-gap"}})
    if (!flag.value.empty()) SLIP_RETURN_IF_ERROR(table.Apply({flag}));
  return options.reads_variables ? table.ApplyVariables() : absl::OkStatus();
}

absl::Status ReadAll(const FollowOptions& options, bool all_are_needed, FollowSettings& settings) {
  PropertyTable table = FollowProperties(settings);
  SLIP_RETURN_IF_ERROR(ApplyProperties(options, table));
  SLIP_RETURN_IF_ERROR(ParseSecurity(table, settings));
  SLIP_RETURN_IF_ERROR(ReadSourceAndTarget(options, table, all_are_needed, settings));
  SLIP_RETURN_IF_ERROR(ReadExclusions(table, settings));
  if (settings.follow.num_replica_alter_log_dirs_threads == 0)
    settings.follow.num_replica_alter_log_dirs_threads =
        static_cast<int32_t>(std::clamp<size_t>(settings.logs.log_dirs.size(), 1, 64));
  if (!options.throttle.empty()) {
    const absl::StatusOr<int64_t> rate = ParseByteRate(options.throttle);
    if (!rate.ok()) return Annotate(rate.status(), absl::StrCat("--throttle '", options.throttle, "'"));
    settings.bytes_per_second = *rate;
    if (const std::optional<Doubt> doubt = DoubtAboutByteRate(options.throttle))
      settings.notices.push_back(absl::StrCat("--throttle: '", options.throttle, "' ", doubt->AsWarning()));
  }
  auto throttled = ParseThrottledTopics(settings.throttled_topics, settings.follow.fetcher.replica_id);
  if (!throttled.ok()) return Annotate(throttled.status(), "follower.replication.throttled.replicas");
  settings.throttled_replicas = *std::move(throttled);
  ClientConfig& client = settings.follow.client;
  client.response_bytes_max = static_cast<int32_t>(
      std::clamp<int64_t>(settings.follow.fetcher.replica_fetch_response_max_bytes + kResponseBytesBeyond,
                          client.response_bytes_max, std::numeric_limits<int32_t>::max()));
  const absl::Status among = settings.follow.log_dir_wishes.ResolveAmong(settings.logs.log_dirs);
  if (!among.ok()) return Annotate(among, "replica.log.dirs");
  if (!options.http.empty()) settings.http = options.http;
  settings.remote_log_storage_dir = ExpandHome(settings.remote_log_storage_dir);
  settings.logs.log.remote_storage = !settings.remote_log_storage_dir.empty();
  settings.follow.scales_fetchers = table.PlaceOf("num.replica.fetchers").empty();
  settings.values = table.Values();
  WipeSecurity(settings.written_security);
  AddNotices(table, settings);
  SLIP_RETURN_IF_ERROR(table.CheckBounds());
  return table.Locate(CheckSettings(settings));
}

}  // namespace

absl::Status ReadSettings(const FollowOptions& options, FollowSettings& settings) {
  return ReadAll(options, true, settings);
}

absl::Status ReadSomeSettings(const FollowOptions& options, FollowSettings& settings) {
  return ReadAll(options, false, settings);
}

absl::StatusOr<std::vector<SettingInUse>> ListSettings(const FollowOptions& options) {
  SLIP_RETURN_IF_ERROR(RefuseSecretFlags(options.properties));
  FollowSettings valid;
  SLIP_RETURN_IF_ERROR(ReadSomeSettings(options, valid));
  FollowSettings settings;
  PropertyTable table = FollowProperties(settings);
  SLIP_RETURN_IF_ERROR(ApplyProperties(options, table));
  for (const WrittenSetting& flag :
       {WrittenSetting{"bootstrap.servers", options.bootstrap_server, "--bootstrap-server"},
        WrittenSetting{"topics", absl::StrJoin(options.topics, ","), "--topic"},
        WrittenSetting{"log.dirs", absl::StrJoin(options.log_dirs, ","), "--log-dir"},
        WrittenSetting{"throttle", options.throttle, "--throttle"}, WrittenSetting{"http", options.http, "--http"}})
    if (!flag.value.empty()) SLIP_RETURN_IF_ERROR(table.Apply({flag}));
  std::vector<SettingInUse> list = table.SettingsInUse();
  WipeSecurity(settings.written_security);
  return list;
}

std::vector<std::string> HeldUntilRestart(const FollowSettings& running, const FollowSettings& read) {
  FollowSettings defaults;
  const PropertyTable table = FollowProperties(defaults);
  std::vector<std::string> names;
  for (const auto& [name, value] : read.values)
    if (running.values.at(name) != value && !table.Find(name)->is_live) names.push_back(name);
  return names;
}

std::vector<SettingDescription> DescribeFollowSettings() {
  FollowSettings settings;
  return FollowProperties(settings).Describe();
}

std::string FollowPropertiesHelp() {
  FollowSettings settings;
  return absl::StrCat(FollowProperties(settings).Help(), "\n", kUnitsHelp);
}

}  // namespace slipstream
