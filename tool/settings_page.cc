#include "tool/settings_page.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <vector>

#include "settings/follow_settings.h"
#include "tool/backup/backup_settings.h"
#include "tool/consume_settings.h"
#include "tool/join.h"
#include "tool/lead_command.h"
#include "tool/mirror_properties.h"
#include "tool/produce_settings.h"

namespace slipstream {
namespace {

std::string Code(const std::string& text) { return text.empty() ? "" : absl::StrCat("`", text, "`"); }

std::string Table(const std::vector<SettingDescription>& settings) {
  std::string text = "| setting | default | accepted | meaning |\n|---|---|---|---|\n";
  for (const SettingDescription& setting : settings) {
    std::string help = setting.help;
    if (!setting.aliases.empty())
      absl::StrAppend(&help, "; also called `", absl::StrJoin(setting.aliases, "`, `"), "`");
    absl::StrAppend(&text, "| ", Code(setting.name), " | ", Code(setting.by_default), " | ", setting.accepted, " | ",
                    absl::StrReplaceAll(help, {{"|", "\\|"}, {"*", "\\*"}, {"__", "\\_\\_"}}), " |\n");
  }
  return text;
}

// The settings of a subcommand, without a second description of those that `follow` has too.
std::string BesideFollow(const char* subcommand, const std::vector<SettingDescription>& follow,
                         const std::vector<SettingDescription>& settings) {
  std::vector<SettingDescription> different;
  std::vector<std::string> same;
  for (const SettingDescription& setting : settings) {
    const auto twin = std::ranges::find(follow, setting.name, &SettingDescription::name);
    if (twin != follow.end() && twin->by_default == setting.by_default && twin->help == setting.help)
      same.push_back(Code(setting.name));
    else
      different.push_back(setting);
  }
  return absl::StrCat("\n## Settings of `", subcommand,
                      "`\n\nThese are the same as for `follow`: ", absl::StrJoin(same, ", "), ".\n",
                      different.empty() ? "" : "\n" + Table(different));
}

}  // namespace

std::string SettingsPage() {
  const std::vector<SettingDescription> follow = DescribeFollowSettings();
  return absl::StrCat(
      "<!-- Printed by `slipstream settings`. -->\n## Settings of `follow`\n\n", Table(follow),
      BesideFollow("lead", follow, DescribeLeadSettings()), BesideFollow("join", follow, DescribeJoinSettings()),
      BesideFollow("backup", follow, DescribeBackupSettings()),
      "\n## Settings of `mirror --config`\n\nThe file is one of MirrorMaker 2. `clusters` names the clusters, "
      "`NAME.bootstrap.servers` their brokers, and `http` the address of the live page. TLS and SASL settings are the "
      "same as for `follow`; `NAME.` in front of one sets it for a single cluster. The settings in this table apply to "
      "all flows; `FROM->TO.` in front of one sets it for a single flow:\n\n",
      Table(DescribeMirrorMakerSettings()),
      "\n## Settings of `produce`\n\nFor `--producer-property` and `--config`:\n\n", Table(DescribeProducerSettings()),
      "\nFor `--property`, which says how lines are read:\n\n", Table(DescribeLineSettings()),
      "\n## Settings of `consume`\n\nFor `--consumer-property` and `--config`:\n\n", Table(DescribeConsumerSettings()),
      "\nFor `--property`, which says how records are printed:\n\n", Table(DescribeRecordSettings()));
}

}  // namespace slipstream
