#include "tool/mirror/mirror_flags.h"

#include <absl/strings/str_cat.h>

#include "log/machine_limits.h"
#include "log/status.h"
#include "session/endpoint.h"
#include "settings/mirror/flow_properties.h"
#include "tool/common_flags.h"
#include "tool/flag_checks.h"
#include "tool/output/print.h"
#include "tool/setting_flags.h"

namespace slipstream {

void FitBuffersToMemory(MirrorConfig& config, size_t flows) {
  config.limits.buffer_bytes = FitToMemory(config.limits.buffer_bytes, flows);
  config.limits.fetch_bytes = static_cast<int32_t>(FitToMemory(config.limits.fetch_bytes, flows));
}

absl::Status ReadCluster(const std::string& brokers, const ClientOptions& options, MirroredCluster& cluster,
                         int32_t* request_bytes) {
  const char* const flag = options.role == ClusterRole::kSource ? "--source" : "--target";
  const auto parse = [&cluster](const std::string& servers) {
    SLIP_ASSIGN_OR_RETURN(cluster.bootstrap, ParseEndpoints(servers));
    return absl::OkStatus();
  };
  if (!brokers.empty()) SLIP_RETURN_IF_ERROR(Annotate(parse(brokers), flag));
  SLIP_ASSIGN_OR_RETURN(const ClientSettings read, ReadClientSettings(options, request_bytes));
  if (!read.notice.empty()) PrintTrouble(read.notice);
  cluster.client = read.client;
  cluster.client.client_rack.clear();  // leaders would name a replica to read from, and send nothing
  if (!brokers.empty()) return absl::OkStatus();
  if (read.bootstrap_servers.empty())
    return absl::InvalidArgumentError(absl::StrCat(flag, " is missing (see slipstream mirror --help)"));
  return Annotate(parse(read.bootstrap_servers), read.bootstrap_place);
}

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags) {
  AddPathFlag(command, "--target-config", flags.target_config, "the file that the link was started with")->required();
  CLI::Option* const without_source =
      command.add_flag("--without-source", flags.without_source,
                       "the source is lost: hand over what was copied, without waiting for more");
  AddListFlag(command, "--topic", flags.topics,
              "hand over only these topics, written as for mirror --topic, while the link goes on for the others; "
              "may be repeated")
      ->excludes(without_source)
      ->check(NotEmpty());
  AddListFlag(command, "--excuse", flags.excused,
              "hand over although the audit does not prove this item: topic:NAME, settings:TOPIC, "
              "partition:TOPIC-NUMBER or group:NAME; may be repeated");
  command.add_flag("--dry-run", flags.dry_run, "check the link and say what would be done, but change nothing");
}

void AddMirrorFlags(CLI::App& command, MirrorFlags& flags) {
  command
      .add_option("--mode", flags.mode,
                  "produce: write to the target as a producer; link: join the target as a broker, and copy with the "
                  "source's offsets and transactions")
      ->transform(OneOf({"produce", "link"}))
      ->capture_default_str();
  CLI::Option* config = AddPathFlag(
      command, "--config", flags.config,
      "file with the settings of MirrorMaker 2 (clusters, A->B.enabled, A->B.topics, ...); several flows run "
      "at once; read again at SIGHUP");
  command.add_flag(
      "--failback", flags.failback,
      "with --mode link: copy in the other direction after `promote`; the link continues topics that the target still "
      "has");
  AddTextFlag(command, "--source", flags.source, "HOST:PORT of one or more brokers to copy from, separated by commas")
      ->excludes(config);
  AddTextFlag(command, "--target", flags.target, "HOST:PORT of one or more brokers to copy to, separated by commas")
      ->excludes(config);
  AddPathFlag(command, "--source-config", flags.source_config,
              "file that says how to connect to the source: security.protocol, ssl.*, sasl.*")
      ->excludes(config);
  AddPathFlag(command, "--target-config", flags.target_config,
              "file that says how to connect to the target; with --mode link the server.properties of the broker "
              "that this process becomes there")
      ->excludes(config);
  AddListFlag(command, "--property", flags.properties, kPropertyOfTwoClusters)->excludes(config);
  flags.reader = VariableReader::kRun;
  WrittenFlow flow;
  MirrorConfig defaults;
  RunOptions run;
  AddSettingFlags(command, MirrorOptions(flow, defaults, run), flags.given);
}

}  // namespace slipstream
