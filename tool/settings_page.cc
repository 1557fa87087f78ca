#include "tool/settings_page.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <vector>

#include "settings/follow_settings.h"
#include "settings/mirror/mirror_properties.h"
#include "tool/backup/backup_settings.h"
#include "tool/broker/join.h"
#include "tool/broker/lead_command.h"
#include "tool/console/consume.h"
#include "tool/console/produce.h"

namespace slipstream {
namespace {

constexpr size_t kLineWidthMax = 120;
constexpr size_t kRowWidthMax = 300;

std::string Code(const std::string& text) { return text.empty() ? "" : absl::StrCat("`", text, "`"); }

// Breaks a paragraph into lines at blanks, and ends it with a new line.
std::string Paragraph(absl::string_view text) {
  std::string lines;
  size_t width = 0;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (width > 0) {
      const bool fits = width + 1 + word.size() <= kLineWidthMax;
      lines += fits ? ' ' : '\n';
      width = fits ? width + 1 : 0;
    }
    absl::StrAppend(&lines, word);
    width += word.size();
  }
  return lines + '\n';
}

// If a row is too wide, its default or its meaning, whichever is longer, moves to a paragraph below the table.
std::string Table(const std::vector<SettingDescription>& settings) {
  std::string text = "| setting | default | accepted | meaning |\n|---|---|---|---|\n";
  std::string below;
  for (const SettingDescription& setting : settings) {
    std::string by_default = Code(setting.by_default);
    std::string help = setting.help;
    if (!setting.aliases.empty())
      absl::StrAppend(&help, "; also called `", absl::StrJoin(setting.aliases, "`, `"), "`");
    help = absl::StrReplaceAll(help, {{"|", "\\|"}, {"*", "\\*"}, {"__", "\\_\\_"}});
    const auto row = [&] {
      return absl::StrCat("| ", Code(setting.name), " | ", by_default, " | ", setting.accepted, " | ", help, " |\n");
    };
    if (row().size() > kRowWidthMax) {
      const bool moves_default = by_default.size() > help.size();
      std::string& cell = moves_default ? by_default : help;
      absl::StrAppend(
          &below, "\n",
          Paragraph(absl::StrCat(moves_default ? "The default of " : "", Code(setting.name), ": ", cell, ".")));
      cell = "see below the table";
    }
    text += row();
  }
  return text + below;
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
  return absl::StrCat("\n## Settings of `", subcommand, "`\n\n",
                      Paragraph(absl::StrCat("These are the same as for `follow`: ", absl::StrJoin(same, ", "), ".")),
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
      "`NAME.bootstrap.servers` their brokers.\n`until`, `timeout`, `dry.run`, `http`, `format`, `log.format` and "
      "`quiet` are as for `follow`.\nTLS and SASL settings are the "
      "same as for `follow`; `NAME.` in front of one sets it for a single cluster.\nThe settings in this table apply "
      "to all flows; `FROM->TO.` in front of one sets it for a single flow:\n\n",
      Table(DescribeMirrorMakerSettings()),
      "\n## Settings of `produce`\n\nFor `--producer-property` and `--config`:\n\n", Table(DescribeProducerSettings()),
      "\nFor `--property`, which says how lines are read:\n\n", Table(DescribeLineSettings()),
      "\n## Settings of `consume`\n\nFor `--consumer-property` and `--config`:\n\n", Table(DescribeConsumerSettings()),
      "\nFor `--property`, which says how records are printed:\n\n", Table(DescribeRecordSettings()));
}

}  // namespace slipstream
