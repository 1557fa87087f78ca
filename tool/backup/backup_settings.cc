#include "tool/backup/backup_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <utility>

#include "log/machine_limits.h"
#include "log/status.h"
#include "settings/follow_settings.h"
#include "settings/paths.h"
#include "settings/security_properties.h"
#include "settings/units.h"
#include "tool/common_flags.h"
#include "tool/console/line_flags.h"
#include "tool/flag_checks.h"
#include "tool/time_limit.h"

namespace slipstream {
namespace {

constexpr char kLocationArgument[] = "BACKUP";

// The texts of settings that are parsed once all are known.
struct WrittenBackup {
  std::string bootstrap_servers, topics = ".*", exclude, groups = ".*";
  WrittenSecurity security;
};

// Refuses "--keep 30", which would mean milliseconds and delete nearly everything.
void AddKeepProperty(PropertyTable& table, std::chrono::milliseconds& keep) {
  const auto set = [&keep](absl::string_view text) -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(const std::chrono::milliseconds parsed, ParseDuration(text));
    if (parsed.count() != -1 && !HasUnit(text)) return absl::InvalidArgumentError("needs a unit, as in 30d");
    if (parsed.count() != -1 && parsed < std::chrono::seconds(1))
      return absl::InvalidArgumentError("must be at least 1s, such as 30d");
    keep = parsed;
    return absl::OkStatus();
  };
  table
      .Add({"keep.ms", {1000, int64_t{1} << 50, -1}},
           "how long a moment can be restored, with a unit, as in 30d; -1: for ever", set,
           [&keep] { return FormatRetention(keep); })
      .Number([&keep] { return keep.count(); }, FormatMilliseconds)
      .Flag("--keep");
  table.AddAlias("keep", "keep.ms");
}

PropertyTable BackupProperties(BackupSettings& settings, WrittenBackup& written) {
  PropertyTable table;
  BackupConfig& backup = settings.backup;
  table.AddText("bootstrap.servers", "same as --bootstrap-server, which wins", written.bootstrap_servers)
      .Flag("--bootstrap-server");
  table.AddText("to", "same as --to, which wins", settings.location).Flag("--to").Flag(kLocationArgument);
  table.AddText("topics", "same as --topic, which wins", written.topics).Holds(ValueKind::kTopics).Flag("--topic");
  table.AddText("topics.exclude", "same as --exclude, which wins", written.exclude)
      .Holds(ValueKind::kExcludedTopics)
      .Flag("--exclude");
  table.AddAlias("topics.blacklist", "topics.exclude");
  table.AddText("groups", "same as --group, which wins", written.groups).Holds(ValueKind::kPatterns).Flag("--group");
  table.AddText("http", "same as --http, which wins", settings.http).Flag("--http");
  table
      .AddDuration({"interval.ms", {100, SettingBounds::kDay}}, "time between two moments that can be restored",
                   backup.interval)
      .Flag("--interval");
  AddKeepProperty(table, backup.keep);
  table
      .AddBytes({"spool.bytes", {8 << 20, int64_t{16} << 30}},
                "memory for records that the store does not have yet; a sixth of it is one object", backup.spool_bytes)
      .Flag("--spool");
  table.AddByteRate("throttle", "same as --throttle, which wins", backup.bytes_per_second).Flag("--throttle");
  table.AddBool("only.writer", "same as --only-writer", backup.is_only_writer).Flag("--only-writer");
  table.AddBool("recheck", "same as --recheck", backup.rechecks).Flag("--recheck");
  table.AddText("s3.endpoint", "URL of a store other than Amazon's; by default AWS_ENDPOINT_URL", settings.s3.endpoint)
      .Flag("--endpoint");
  table.AddText("s3.region", "the bucket's region; by default AWS_REGION, or the profile's", settings.s3.region)
      .Flag("--region");
  table.AddText("s3.profile", "profile in ~/.aws with the keys; by default as for AWS's tools", settings.s3.profile)
      .Flag("--profile");
  table
      .AddChoice<std::optional<bool>>(
          "s3.path.style", "name the bucket in the path, not in the host; auto: with an endpoint, or dots in the name",
          {{"auto", std::nullopt}, {"true", true}, {"false", false}}, settings.s3.path_style)
      .Flag("--path-style");
  table.AddText("s3.ca.location", "PEM file of the CAs that sign the store's certificate", settings.s3.ca_file);
  table.AddText("s3.storage.class", "of the objects with records, such as STANDARD_IA", settings.s3.storage_class)
      .Flag("--storage-class");
  table.AddText("s3.encryption", "server-side encryption: AES256, aws:kms or aws:kms:dsse", settings.s3.encryption)
      .Flag("--sse");
  table.AddText("s3.kms.key.id", "the key for aws:kms", settings.s3.kms_key_id);
  AddConnectionProperties(table, backup.client);
  AddBootstrapTimeoutProperty(table, backup.client.bootstrap_timeout);
  AddSecurityProperties(table, written.security);
  return table;
}

absl::Status ApplyBackupFlags(const BackupFlags& flags, PropertyTable& table) {
  if (flags.use == BackupUse::kRead) table.AcceptDoubtfulLimits();
  if (!flags.config.empty()) SLIP_RETURN_IF_ERROR(table.ApplyFile(ExpandHome(flags.config)));
  SLIP_RETURN_IF_ERROR(ApplyClientFlags(flags.properties, table, "--property"));
  for (const Setting& setting : table.settings())
    for (const std::string& flag : setting.flags)
      if (const auto given = flags.shortcuts.find(flag); given != flags.shortcuts.end() && !given->second.empty())
        SLIP_RETURN_IF_ERROR(table.Apply({{setting.name, absl::StrJoin(given->second, ","), flag}}));
  if (flags.login) SLIP_RETURN_IF_ERROR(ApplyClientOptions(*flags.login, table));
  return table.ApplyVariables({"", "source."}, [&flags](const std::string& name) {
    // A prune deletes, so its command line or its file must say where.
    if (name == "to") return flags.takes_location_variable && flags.use != BackupUse::kPrune;
    if (name == "keep.ms") return flags.use != BackupUse::kRead;  // for the warning
    return flags.use == BackupUse::kWrite || absl::StartsWith(name, "s3.");
  });
}

absl::Status ParseWritten(const PropertyTable& table, WrittenBackup& written, BackupConfig& backup) {
  absl::StatusOr<SecurityConfig> security = ReadClientSecurity(table, written.security);
  WipeSecurity(written.security);
  if (!security.ok()) return security.status();
  backup.client.security = *std::move(security);
  if (!written.bootstrap_servers.empty()) {
    SLIP_ASSIGN_OR_RETURN(backup.bootstrap,
                          ReadBootstrapServers("", written.bootstrap_servers, table, backup.client.security));
  }
  const auto parse = [&](const char* key, const std::string& text, TopicPatterns& patterns) {
    absl::StatusOr<TopicPatterns> parsed = TopicPatterns::Parse({text});
    if (parsed.ok()) patterns = *parsed;
    return table.Blame(key, parsed.status());
  };
  TopicPatterns groups;
  SLIP_RETURN_IF_ERROR(parse("topics", written.topics, backup.topics));
  SLIP_RETURN_IF_ERROR(parse("groups", written.groups, groups));
  if (!written.exclude.empty()) SLIP_RETURN_IF_ERROR(parse("topics.exclude", written.exclude, backup.exclude));
  backup.groups = {written.groups};
  SLIP_RETURN_IF_ERROR(table.CheckBounds());
  return table.Locate(backup.client.Validate());
}

void NoteBucketSettings(const PropertyTable& table, BackupSettings& settings) {
  const auto is_flag = [](const std::string& place) {
    return absl::StartsWith(place, "--") || place == kLocationArgument;
  };
  for (const SettingInUse& setting : table.SettingsInUse()) {
    const std::string place = table.PlaceOf(setting.name);
    if (!absl::StartsWith(setting.name, "s3.") || place.empty() || setting.value.empty()) continue;
    settings.for_bucket =
        is_flag(place) && place != "--property" ? place : absl::StrCat(setting.name, " (", place, ")");
    break;
  }
  settings.endpoint_is_for_location =
      !settings.s3.endpoint.empty() && (is_flag(table.PlaceOf("s3.endpoint")) || !is_flag(table.PlaceOf("to")));
}

// Adds a flag that stands for a property. `names` begins with the Flag of its declaration.
CLI::Option* AddShortcut(CLI::App& command, BackupFlags& flags, const std::string& names, const std::string& help) {
  std::vector<std::string>& values = flags.shortcuts[names.substr(0, names.find(','))];
  return command
      .add_option_function<std::string>(
          names, [&values](const std::string& value) { values = {value}; }, help)
      ->check(NotEmpty());
}

void AddPatternFlag(CLI::App& command, BackupFlags& flags, const std::string& name, const std::string& help) {
  command.add_option(name, flags.shortcuts[name], help)->allow_extra_args(false)->check(NotEmpty());
}

void AddSwitch(CLI::App& command, BackupFlags& flags, const std::string& name, const std::string& help) {
  std::vector<std::string>& values = flags.shortcuts[name];
  command.add_flag_callback(
      name, [&values] { values = {"true"}; }, help);
}

void AddBackupFormatFlag(CLI::App& command, BackupFlags& flags) {
  command.add_option("--format", flags.format, "human or json")->transform(OneOf({"human", "json"}));
}

}  // namespace

void AddStoreFlags(CLI::App& command, BackupFlags& flags) {
  AddShortcut(command, flags, "--endpoint,--endpoint-url",
              "URL of a store other than Amazon's; default: AWS_ENDPOINT_URL");
  AddShortcut(command, flags, "--region", "the bucket's region; default: AWS_REGION, or the profile's");
  AddShortcut(command, flags, "--profile", "profile in ~/.aws with the keys; default: as for AWS's tools");
  AddSwitch(command, flags, "--path-style", "name the bucket in the path, not in the host; default with an endpoint");
}

void AddLocationAndFormat(CLI::App& command, BackupFlags& flags) {
  AddShortcut(command, flags, kLocationArgument, "s3://BUCKET/PREFIX or a directory, as for `backup --to`");
  AddBackupFormatFlag(command, flags);
}

bool NamesLocation(const BackupFlags& flags) {
  return flags.shortcuts.contains(kLocationArgument) && !flags.shortcuts.at(kLocationArgument).empty();
}

void AddBackupReaderFlags(CLI::App& command, BackupFlags& flags) {
  AddLocationAndFormat(command, flags);
  command.add_option("--config", flags.config, "the file of `backup`, for its `to` and s3.* settings")
      ->check(NotEmpty());
  AddStoreFlags(command, flags);
}

void AddKeepFlag(CLI::App& command, BackupFlags& flags, const std::string& help) {
  AddShortcut(command, flags, "--keep", help);
}

void AddBackupFlags(CLI::App& command, BackupFlags& flags) {
  flags.use = BackupUse::kWrite;
  AddShortcut(command, flags, "--bootstrap-server", "HOST:PORT of one or more brokers, separated by commas");
  AddShortcut(command, flags, "--to", "s3://BUCKET/PREFIX, or a directory; one for each cluster");
  AddPatternFlag(
      command, flags, "--topic",
      "regular expression for whole topic names, or several separated by commas; may be repeated (default: all)");
  AddPatternFlag(command, flags, "--exclude", "leave out the topics that match, as for --topic");
  AddPatternFlag(command, flags, "--group", "the consumer groups to restore, as for --topic (default: all)");
  CLI::Option* const until =
      command.add_option("--until", flags.until, "caught-up: stop once the present moment can be restored")
          ->transform(OneOf({"caught-up"}));
  AddTimeoutFlag(command, until, flags.timeout);
  AddGapFlags(command, flags.on_gap, {"continue"},
              "continue: with --until, exit with code 0 instead of 5 if the source deleted records before they were "
              "copied. A backup never stops at a gap");
  command.get_option("--on-gap")->transform([](std::string choice) {
    if (IsWord(choice, "stop"))
      throw CLI::ValidationError(
          "a backup never stops at a gap; without this flag, --until exits with code 5 after one");
    return choice;
  });
  AddShortcut(command, flags, "--interval", "time between two moments that can be restored (default: 1m)");
  AddKeepFlag(command, flags, "delete what no moment of this time needs, such as 30d (default: keep everything)");
  AddShortcut(command, flags, "--spool", "memory for records that the store does not have yet (default: 96MiB)");
  AddShortcut(command, flags, "--throttle", "average rate limit, such as 50MB/s");
  AddStoreFlags(command, flags);
  AddShortcut(command, flags, "--storage-class", "of the objects with records, such as STANDARD_IA");
  AddShortcut(command, flags, "--sse", "server-side encryption: AES256, aws:kms or aws:kms:dsse");
  AddSwitch(command, flags, "--only-writer",
            "promise that no other backup writes there; needed for stores that ignore If-None-Match");
  AddSwitch(command, flags, "--recheck",
            "at the start, read all records that the newest moment needs, and copy the damaged ones again");
  command.add_option("--property", flags.properties, "KEY=VALUE; --help-all lists the keys")->allow_extra_args(false);
  command
      .add_option("--config", flags.config, "file of KEY=VALUE lines; flags win; TLS and SASL settings as for follow")
      ->check(NotEmpty());
  command.add_flag("--dry-run", flags.dry_run, "list the topics that would be copied, and change nothing");
  AddShortcut(command, flags, "--http", "HOST:PORT at which to serve /status, /metrics and a live page");
  AddBackupFormatFlag(command, flags);
}

absl::Status ReadSettings(const BackupFlags& flags, BackupSettings& settings) {
  WrittenBackup written;
  PropertyTable table = BackupProperties(settings, written);
  SLIP_RETURN_IF_ERROR(ApplyBackupFlags(flags, table));
  settings.location = ExpandHome(settings.location);
  settings.s3.ca_file = ExpandHome(settings.s3.ca_file);
  if (table.PlaceOf("spool.bytes").empty()) settings.backup.spool_bytes = FitToMemory(settings.backup.spool_bytes);
  settings.has_keep = !table.PlaceOf("keep.ms").empty();
  settings.backup.accepts_gaps = !flags.on_gap.empty();
  NoteBucketSettings(table, settings);
  settings.notice = table.Warnings();
  return ParseWritten(table, written, settings.backup);
}

std::string BackupPropertiesHelp() {
  BackupSettings settings;
  WrittenBackup written;
  return absl::StrCat(BackupProperties(settings, written).Help(), "\n", kUnitsHelp);
}

std::vector<SettingDescription> DescribeBackupSettings() {
  BackupSettings settings;
  WrittenBackup written;
  return BackupProperties(settings, written).Describe();
}

absl::StatusOr<std::vector<SettingInUse>> ListSettings(const BackupFlags& flags) {
  BackupSettings settings;
  WrittenBackup written;
  PropertyTable table = BackupProperties(settings, written);
  SLIP_RETURN_IF_ERROR(ApplyBackupFlags(flags, table));
  std::vector<SettingInUse> list = table.SettingsInUse();
  SLIP_RETURN_IF_ERROR(ParseWritten(table, written, settings.backup));
  return list;
}

}  // namespace slipstream
