#include "tool/mirror/mirror_flags.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/strip.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "log/machine_limits.h"
#include "log/status.h"
#include "session/endpoint.h"
#include "settings/mirror/start_at_text.h"
#include "settings/mirror/topic_configs.h"
#include "settings/units.h"
#include "tool/common_flags.h"
#include "tool/flag_checks.h"
#include "tool/http/status_server.h"
#include "tool/output/print.h"
#include "tool/rename_flag.h"
#include "tool/time_limit.h"

namespace slipstream {
namespace {

constexpr char kContinueTopics[] = "=continue";

CLI::Validator GapChoice() {
  const CLI::Validator for_all = OneOf({"stop", "continue"});
  const auto check = [for_all](std::string& text) {
    return text != kContinueTopics && text.ends_with(kContinueTopics) ? std::string() : for_all(text);
  };
  return {check, for_all.get_description()};
}

// Puts what was parsed into its field. An error names the flag.
template <typename T>
absl::Status Take(absl::string_view flag, absl::StatusOr<T> parsed, T& field) {
  if (!parsed.ok()) return Annotate(parsed.status(), flag);
  field = *std::move(parsed);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<StartAt>> ReadStartFlags(const MirrorFlags& flags) {
  std::vector<StartAt> all;
  for (const std::string& text : flags.start_at)
    SLIP_RETURN_IF_ERROR(Take("--start-at", ParseStartAt(text), all.emplace_back()));
  return all;
}

std::string UncopiedDir(const MirrorFlags& flags) {
  if (!flags.uncopied_dir.empty()) return flags.uncopied_dir;
  // systemd names the directories, separated by colons.
  const char* const state = std::getenv("STATE_DIRECTORY");  // NOLINT(concurrency-mt-unsafe): nothing changes it
  const std::string first = state == nullptr ? "" : std::string(state).substr(0, std::string(state).find(':'));
  std::error_code unknown;  // the working directory was removed: the relative path then fails when it is used
  const std::filesystem::path path = std::filesystem::path(first) / "uncopied";
  const std::filesystem::path absolute = std::filesystem::absolute(path, unknown);
  return (unknown ? path : absolute).string();
}

absl::Status ReadThrottle(const MirrorFlags& flags, MirrorConfig& config) {
  if (flags.throttle.empty()) return absl::OkStatus();
  return Take(absl::StrCat("--throttle '", flags.throttle, "'"), ParseByteRate(flags.throttle),
              config.bytes_per_second);
}

void FitBuffersToMemory(MirrorConfig& config, size_t flows) {
  config.buffer_bytes = FitToMemory(config.buffer_bytes, flows);
  config.fetch_bytes = static_cast<int32_t>(FitToMemory(config.fetch_bytes, flows));
}

absl::Status ReadCluster(const std::string& brokers, const ClientOptions& options, MirroredCluster& cluster,
                         int32_t* request_bytes) {
  const char* const flag = options.role == ClusterRole::kSource ? "--source" : "--target";
  if (!brokers.empty()) SLIP_RETURN_IF_ERROR(Take(flag, ParseEndpoints(brokers), cluster.bootstrap));
  SLIP_ASSIGN_OR_RETURN(const ClientSettings read, ReadClientSettings(options, request_bytes));
  if (!read.notice.empty()) PrintTrouble(read.notice);
  cluster.client = read.client;
  cluster.client.client_rack.clear();  // leaders would name a replica to read from, and send nothing
  if (!brokers.empty()) return absl::OkStatus();
  if (read.bootstrap_servers.empty())
    return absl::InvalidArgumentError(absl::StrCat(flag, " is missing (see slipstream mirror --help)"));
  return Take(read.bootstrap_place, ParseEndpoints(read.bootstrap_servers), cluster.bootstrap);
}

absl::Status ReadSourceFlags(const MirrorFlags& flags, MirrorConfig& config) {
  const ClientOptions source{ClusterRole::kSource, flags.source_config, flags.properties};
  SLIP_RETURN_IF_ERROR(ReadCluster(flags.source, source, config.source));
  SLIP_RETURN_IF_ERROR(Take("--topic", TopicPatterns::Parse(flags.topics), config.topics));
  if (!flags.exclude.empty())
    SLIP_RETURN_IF_ERROR(Take("--exclude", TopicPatterns::Parse(flags.exclude), config.exclude));
  config.selection = absl::StrCat(absl::StrJoin(flags.topics, ","), "\n", absl::StrJoin(flags.exclude, ","));
  if (!flags.groups.empty()) SLIP_RETURN_IF_ERROR(Take("--group", TopicPatterns::Parse(flags.groups), config.groups));
  SLIP_RETURN_IF_ERROR(ReadThrottle(flags, config));
  SLIP_ASSIGN_OR_RETURN(config.names, ReadRenameFlags(flags.renames, flags.topic_prefix));
  config.copy_acls = flags.acls;
  config.replication_factor = static_cast<int16_t>(flags.replication_factor);
  return absl::OkStatus();
}

absl::Status ReadMirrorFlags(const MirrorFlags& flags, MirrorConfig& config) {
  SLIP_RETURN_IF_ERROR(ReadSourceFlags(flags, config));
  const ClientOptions target{ClusterRole::kTarget, flags.target_config, flags.properties};
  SLIP_RETURN_IF_ERROR(ReadCluster(flags.target, target, config.target, &config.produce_bytes));
  if (flags.topics.empty()) return absl::InvalidArgumentError("--topic is missing (see slipstream mirror --help)");
  return Take("--topic-config", ParseTopicConfigs(absl::StrJoin(flags.topic_configs, ",")),
              config.setting_rules.of_target);
}

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags) {
  command.add_option("--target-config", flags.target_config, "the file that the link was started with")
      ->required()
      ->transform(Path());
  CLI::Option* const without_source =
      command.add_flag("--without-source", flags.without_source,
                       "the source is lost: hand over what was copied, without waiting for more");
  command
      .add_option("--topic", flags.topics,
                  "hand over only these topics, written as for mirror --topic, while the link goes on for the others; "
                  "may be repeated")
      ->excludes(without_source)
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_flag("--dry-run", flags.dry_run, "check the link and say what would be done, but change nothing");
}

void AddMirrorFlags(CLI::App& command, MirrorFlags& flags) {
  command
      .add_option("--mode", flags.mode,
                  "produce: write to the target as a producer; link: join the target as a broker, and copy with the "
                  "source's offsets and transactions")
      ->transform(OneOf({"produce", "link"}))
      ->capture_default_str();
  CLI::Option* config =
      command
          .add_option(
              "--config", flags.config,
              "file with the settings of MirrorMaker 2 (clusters, A->B.enabled, A->B.topics, ...); several flows run "
              "at once; read again at SIGHUP")
          ->transform(Path());
  command.add_flag(
      "--failback", flags.failback,
      "with --mode link: copy in the other direction after `promote`; the link continues topics that the target still "
      "has");
  command.add_option("--source", flags.source, "HOST:PORT of one or more brokers to copy from, separated by commas")
      ->excludes(config)
      ->check(NotEmpty());
  command.add_option("--target", flags.target, "HOST:PORT of one or more brokers to copy to, separated by commas")
      ->excludes(config)
      ->check(NotEmpty());
  command
      .add_option("--source-config", flags.source_config,
                  "file that says how to connect to the source: security.protocol, ssl.*, sasl.*")
      ->excludes(config)
      ->transform(Path());
  command
      .add_option("--target-config", flags.target_config,
                  "file that says how to connect to the target; with --mode link the server.properties of the broker "
                  "that this process becomes there")
      ->excludes(config)
      ->transform(Path());
  AddClientPropertyFlag(command, flags.properties, kPropertyOfTwoClusters)->excludes(config);
  // allow_extra_args(false): a further word after one of these flags is a mistake, not another value.
  command
      .add_option("--topic", flags.topics,
                  "regular expression for whole topic names, or several separated by commas; may be repeated")
      ->excludes(config)
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddExcludeFlag(command, flags.exclude)->excludes(config);
  command
      .add_option(
          "--group", flags.groups,
          "copy the committed offsets of these consumer groups, except while a group has members at the target; "
          "written as for --topic")
      ->excludes(config)
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_option("--topic-prefix", flags.topic_prefix, "prefix for topic names at the target, such as east.")
      ->excludes(config)
      ->check(NotEmpty());
  AddRenameFlag(command, flags.renames)->excludes(config);
  command.add_flag("--acls", flags.acls, "copy the rules about who may use a topic, but no permission to write to it")
      ->excludes(config);
  command
      .add_option("--group-id", flags.group_id,
                  "mirrors with the same id share the partitions; if one dies, the others take over its partitions")
      ->check(NotEmpty());
  CLI::Option* const until =
      command
          .add_option("--until", flags.until,
                      "caught-up: stop when the target has everything that the source had at the start")
          ->transform(OneOf({"caught-up"}));
  AddTimeoutFlag(command, until, flags.timeout);
  command
      .add_option("--on-gap", flags.on_gap,
                  "what to do if the source deleted records before they were copied; stop: stop copying that "
                  "partition (default); continue: copy the records after them; TOPIC=continue: only in these topics, "
                  "written as for --topic")
      ->allow_extra_args(false)
      ->transform(GapChoice());
  AddAcceptGapsFlag(command, [&flags] { flags.on_gap = {"continue"}; });
  command
      .add_option(
          "--follow-deletes", flags.follow_deletes,
          "topics whose copies lose the records that the source deletes, such as '.*-repartition'; they pass gaps too")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddAcceptKeysFlag(command, flags.accept_keys);
  command
      .add_option("--repair-keys", flags.repair_keys,
                  "compacted topics whose copies lose the keys that the source has deleted, after missed tombstones; "
                  "--dry-run lists these keys; may be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command
      .add_option("--start-at", flags.start_at,
                  "where new copies begin: beginning, end or a time such as 2026-12-22T14:29Z; TOPIC=... or "
                  "TOPIC-PARTITION=... for one of them, which may also be an offset. common-end resumes a stopped "
                  "partition after the last record that both clusters have. May be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command
      .add_option("--uncopied-dir", flags.uncopied_dir,
                  "where the way back after a failover keeps the records that only the old source has; default: "
                  "uncopied, in the state directory of the service or else in the working directory")
      ->transform(Path());
  command
      .add_option("--replication-factor", flags.replication_factor,
                  "replication factor of new topics at the target; default: as the target's brokers are configured; "
                  "with --mode link: 3, or fewer if the target has fewer brokers")
      ->excludes(config)
      ->check(CLI::Range(1, 32767));
  command
      .add_option("--throttle", flags.throttle,
                  "average rate limit, such as 50MB/s; with --config that of each flow, and it wins over the file's")
      ->check(NotEmpty());
  command
      .add_option(
          "--topic-config", flags.topic_configs,
          "settings of the target's topics that win over the source's, such as min.insync.replicas=2; written as "
          "for kafka-configs.sh --add-config; may be repeated")
      ->excludes(config)
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_flag("--dry-run", flags.dry_run,
                   "list the topics that would be copied, fail if records would be lost, and change nothing");
  AddHttpFlag(command, flags.http);
  command.add_option("--format", flags.format, "human or json")->transform(OneOf({"human", "json"}));
}

absl::Status ReadLossFlags(const MirrorFlags& flags, MirrorConfig& config) {
  std::vector<std::string> with_gaps;
  for (absl::string_view choice : flags.on_gap) {
    if (absl::ConsumeSuffix(&choice, kContinueTopics))
      with_gaps.emplace_back(choice);
    else
      config.gap_policy = choice == "continue" ? MirrorGapPolicy::kContinue : MirrorGapPolicy::kStop;
  }
  SLIP_RETURN_IF_ERROR(Take("--on-gap", TopicPatterns::Parse(with_gaps), config.with_gaps));
  SLIP_RETURN_IF_ERROR(Take("--follow-deletes", TopicPatterns::Parse(flags.follow_deletes), config.purged));
  SLIP_RETURN_IF_ERROR(Take("--repair-keys", TopicPatterns::Parse(flags.repair_keys), config.repaired_keys));
  absl::StatusOr<TopicPatterns> accepted = TopicPatterns::Parse(flags.accept_keys);
  if (!accepted.ok()) return Annotate(accepted.status(), "--accept-keys");
  config.accepted_keys = *std::move(accepted);
  return absl::OkStatus();
}

}  // namespace slipstream
