#include "tools/cli/mirror/mirror_flags.h"

#include "settings/client_settings.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/flag_checks.h"
#include "tools/cli/setting_flags.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/settings/flow_properties.h"

namespace slipstream {

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags) {
  AddPathFlag(command, "--target-config", flags.target_config,
              "the server.properties that `mirror --mode link` was started with")
      ->required();
  CLI::Option* const without_source =
      command.add_flag("--without-source", flags.without_source,
                       "make the topics writable on the target although the source cluster is lost; the target will "
                       "lack records that were not copied yet");
  AddListFlag(command, "--topic", flags.topics,
              "regular expression for the topics to make writable on the target; `mirror --mode link` keeps copying "
              "the other topics; may be repeated")
      ->excludes(without_source)
      ->check(NotEmpty());
  AddListFlag(command, "--excuse", flags.excused,
              "promote even if source and target differ in this item: topic:NAME, settings:TOPIC, "
              "partition:TOPIC-NUMBER, group:NAME or schemas:SUBJECT; may be repeated");
  command.add_flag("--dry-run", flags.dry_run,
                   "check whether the topics can be promoted and print what would be done, but change nothing");
}

void AddMirrorFlags(CLI::App& command, MirrorFlags& flags) {
  command
      .add_option("--mode", flags.mode,
                  "produce: write to the target as a producer; link: join the target as a broker, and copy with the "
                  "source's offsets and transactions")
      ->transform(OneOf({"produce", "link"}))
      ->capture_default_str();
  CLI::Option* config = AddPathFlag(command, "--config", flags.config,
                                    "MirrorMaker 2 properties file (clusters, A->B.enabled, A->B.topics, ...); all "
                                    "enabled flows run; SIGHUP reloads the file");
  command.add_flag("--failback", flags.failback,
                   "with --mode link, after a failover with `promote`: copy new records back to the original cluster, "
                   "into the topics that still exist there");
  AddTextFlag(command, "--source", flags.source, "HOST:PORT of one or more brokers to copy from, separated by commas")
      ->excludes(config);
  AddTextFlag(command, "--target", flags.target, "HOST:PORT of one or more brokers to copy to, separated by commas")
      ->excludes(config);
  AddPathFlag(command, "--source-config", flags.source_config, "client properties file for the source (TLS, SASL)")
      ->excludes(config);
  AddPathFlag(command, "--target-config", flags.target_config,
              "client properties file for the target; with --mode link, the server.properties for joining the target "
              "as a broker")
      ->excludes(config);
  AddListFlag(command, "--property", flags.properties, kPropertyOfTwoClusters)->excludes(config);
  flags.reader = VariableReader::kRun;
  WrittenFlow flow;
  MirrorConfig defaults;
  RunOptions run;
  AddSettingFlags(command, MirrorOptions(flow, defaults, run), flags.given);
}

}  // namespace slipstream
