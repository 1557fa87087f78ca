#include "tools/cli/backup/backup_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/machine_limits.h"
#include "log/base/status.h"
#include "settings/copy_threads.h"
#include "settings/follow_settings.h"
#include "settings/paths.h"
#include "settings/printable.h"
#include "settings/security_properties.h"
#include "settings/units.h"
#include "tools/cli/backup/key_file.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/console/line_flags.h"
#include "tools/cli/setting_flags.h"

namespace slipstream {
namespace {

constexpr char kLocationArgument[] = "BACKUP";

// The texts of settings that are parsed once all are known.
struct WrittenBackup {
  std::string bootstrap_servers, topics = ".*", exclude, groups = ".*";
  WrittenSecurity security;
};

void AddKeepProperty(PropertyTable& table, std::chrono::milliseconds& keep) {
  table.AddPeriod("keep.ms", "how long to keep restore points, such as 30d; by default (-1) forever", keep)
      .Flag("--keep")
      .Variable(VariableUse::kCostsData);
  table.AddAlias("keep", "keep.ms");
}

void AddBackupGapProperty(PropertyTable& table, bool& accepts_gaps) {
  const auto set = [&accepts_gaps](absl::string_view choice) {
    if (!IsWord(choice, "continue"))
      return absl::InvalidArgumentError(
          "must be 'continue', because a backup never stops at a gap. Without this option, --until exits with code 5 "
          "after a gap");
    accepts_gaps = true;
    return absl::OkStatus();
  };
  table
      .Add("gap.policy",
           "if the source deleted records before they were backed up, the status shows a gap, and a run with --until "
           "exits with code 5; set this to continue to accept such gaps. The backup skips the lost records in either "
           "case",
           set, [&accepts_gaps] { return accepts_gaps ? "continue" : ""; })
      .Accepts("continue")
      .Flag("--on-gap");
}

PropertyTable BackupProperties(BackupSettings& settings, WrittenBackup& written) {
  PropertyTable table;
  BackupConfig& backup = settings.backup;
  AddBrokersProperty(table, written.bootstrap_servers);
  table
      .AddText("to", "where to store the backup: s3://BUCKET/PREFIX or a directory; use one location per cluster",
               settings.location)
      .Flag("--to")
      .Flag(kLocationArgument);
  AddTopicsProperty(table, written.topics).help += " (default: all)";
  AddExcludeProperty(table, written.exclude);
  table
      .AddText("groups", "regular expression for consumer groups whose offsets can be restored (default: all)",
               written.groups)
      .Holds(ValueKind::kPatterns)
      .RepeatedFlag("--group");
  AddRunProperties(table, settings.run);
  table.Declared("until").help = "caught-up: exit once a new restore point is stored";
  AddBackupGapProperty(table, backup.accepts_gaps);
  table
      .AddDuration({"interval.ms", {100, SettingBounds::kDay}},
                   "how often to save a restore point (a point in time to restore to)", backup.interval)
      .Flag("--interval");
  AddKeepProperty(table, backup.keep);
  table
      .AddBool("recopy.compacted",
               "with --keep, back up each compacted partition in full once in that period, so that values which "
               "compaction has erased leave the backup too",
               backup.recopies_compacted)
      .Flag("--recopy-compacted");
  table
      .AddPeriod("scrub.ms",
                 "check the backup's stored files for corruption, reading each file once in this period; -1: never",
                 backup.scrub)
      .Flag("--scrub");
  table.AddAlias("scrub", "scrub.ms");
  table
      .AddBytes(
          {"spool.bytes", {8 << 20, int64_t{16} << 30}},
          "memory limit for records that are not uploaded yet; each uploaded file is at most a sixth of this size",
          backup.spool_bytes)
      .Flag("--memory")
      .Flag("--spool");
  AddThreadsProperty(table, backup.threads);
  AddThrottleProperty(table, backup.bytes_per_second);
  table
      .AddBool("only.writer",
               "confirm that no other backup process writes to this location; needed for object stores without "
               "conditional writes (If-None-Match)",
               backup.is_only_writer)
      .Flag("--only-writer")
      .Variable(VariableUse::kCostsData);
  table
      .AddBool("recheck",
               "verify all stored files of the backup at startup, and copy damaged records from the cluster again",
               backup.rechecks)
      .Flag("--recheck");
  table
      .AddText("key.file", "file with the backup's encryption key; an existing unencrypted backup cannot be encrypted",
               settings.key_file)
      .Flag("--key-file");
  table.AddText("s3.endpoint", "URL of an S3-compatible object store (default: AWS_ENDPOINT_URL)", settings.s3.endpoint)
      .Flag("--endpoint")
      .Flag("--endpoint-url");
  table
      .AddText("s3.region", "region of the bucket (default: AWS_REGION, or the region of the AWS profile)",
               settings.s3.region)
      .Flag("--region");
  table
      .AddText("s3.profile", "AWS profile in ~/.aws that has the credentials (default: as in the AWS CLI)",
               settings.s3.profile)
      .Flag("--profile");
  table
      .AddChoice<std::optional<bool>>(
          "s3.path.style",
          "use path-style S3 URLs; by default they are used with a custom endpoint, or if the bucket's name has dots",
          {{"auto", std::nullopt}, {"true", true}, {"false", false}}, settings.s3.path_style)
      .Flag("--path-style")
      .flag_is_switch = true;
  table.AddText("s3.ca.location", "PEM file with the CA certificates of the object store", settings.s3.ca_file);
  table
      .AddText("s3.storage.class", "S3 storage class of the objects that hold records, such as STANDARD_IA",
               settings.s3.storage_class)
      .Flag("--storage-class");
  table.AddText("s3.encryption", "server-side encryption: AES256, aws:kms or aws:kms:dsse", settings.s3.encryption)
      .Flag("--sse");
  table.AddText("s3.kms.key.id", "id of the KMS key for s3.encryption=aws:kms", settings.s3.kms_key_id);
  AddConnectionProperties(table, backup.client);
  AddBootstrapTimeoutProperty(table, backup.client.bootstrap_timeout);
  AddSecurityProperties(table, written.security);
  return table;
}

absl::Status ApplyBackupFlags(const BackupFlags& flags, PropertyTable& table) {
  if (flags.use == BackupUse::kRead) table.AcceptDoubtfulLimits();
  if (!flags.config.empty()) SLIP_RETURN_IF_ERROR(table.ApplyFile(ExpandHome(flags.config)));
  SLIP_RETURN_IF_ERROR(ApplyClientFlags(flags.properties, table, "--property"));
  SLIP_RETURN_IF_ERROR(table.ApplyGivenFlags(flags.given));
  if (flags.login) SLIP_RETURN_IF_ERROR(ApplyClientOptions(*flags.login, table));
  return table.ApplyVariables({"", "source."}, [&flags](const std::string& name) {
    // A prune deletes, so its command line or its file must say where.
    if (name == "to") return flags.takes_location_variable && flags.use != BackupUse::kPrune;
    if (name == "keep.ms") return flags.use != BackupUse::kRead;  // for the warning
    return flags.use == BackupUse::kWrite || name == "key.file" || absl::StartsWith(name, "s3.");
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

// A backup that has begun in clear text can never be encrypted.
absl::Status RefuseInertProtection(const PropertyTable& table, const BackupSettings& settings) {
  SLIP_RETURN_IF_ERROR(table.RefuseIgnored({KeyPurpose::kTopics, KeyPurpose::kGroups}));
  if (!settings.key_file.empty()) return absl::OkStatus();

  const bool is_directory = !settings.location.empty() && !absl::StrContains(settings.location, "://");
  if (is_directory && !settings.s3.encryption.empty())
    return absl::InvalidArgumentError(absl::StrCat(table.PlaceOf("s3.encryption"),
                                                   ": s3.encryption has no effect on a directory, ",
                                                   ExplainRefusal(KeyPurpose::kStoredData)));
  return table.RefuseIgnored({KeyPurpose::kStoredData});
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

void AddBackupSettingFlags(CLI::App& command, BackupFlags& flags, const std::vector<std::string>& only) {
  BackupSettings settings;
  WrittenBackup written;
  AddSettingFlags(command, BackupProperties(settings, written), flags.given, only);
}

}  // namespace

void AddStoreFlags(CLI::App& command, BackupFlags& flags) {
  AddBackupSettingFlags(command, flags, {"--endpoint", "--region", "--profile", "--path-style", "--key-file"});
}

void AddLocationAndFormat(CLI::App& command, BackupFlags& flags) {
  AddGivenFlag(command, kLocationArgument, "location of the backup: s3://BUCKET/PREFIX or a directory", flags.given);
  AddFormatFlag(command, flags.format);
}

bool NamesLocation(const BackupFlags& flags) { return flags.given.contains(kLocationArgument); }

void AddBackupReaderFlags(CLI::App& command, BackupFlags& flags) {
  AddLocationAndFormat(command, flags);
  AddTextFlag(command, "--config", flags.config,
              "the backup's properties file, for its location, key file and S3 settings");
  AddStoreFlags(command, flags);
}

void AddBackupFlags(CLI::App& command, BackupFlags& flags) {
  flags.use = BackupUse::kWrite;
  AddBackupSettingFlags(command, flags, {});
  AddPropertyAndConfigFlags(command, flags.properties, flags.config,
                            "properties file with settings, including TLS and SASL; flags override the file");
}

absl::Status ReadSettings(const BackupFlags& flags, BackupSettings& settings) {
  WrittenBackup written;
  PropertyTable table = BackupProperties(settings, written);
  SLIP_RETURN_IF_ERROR(ApplyBackupFlags(flags, table));
  settings.location = ExpandHome(settings.location);
  settings.s3.ca_file = ExpandHome(settings.s3.ca_file);
  settings.key_file = ExpandHome(settings.key_file);
  if (MayBeKeyItself(settings.key_file)) HideInMessages(settings.key_file, "(hidden)");
  // As in --key-file "$UNSET", which must not begin a backup in clear text.
  if (settings.key_file.empty() && !table.PlaceOf("key.file").empty())
    return table.Blame("key.file", absl::InvalidArgumentError("the name of the key file is empty"));
  if (table.PlaceOf("spool.bytes").empty()) settings.backup.spool_bytes = FitToMemory(settings.backup.spool_bytes);
  settings.has_keep = !table.PlaceOf("keep.ms").empty();
  SLIP_RETURN_IF_ERROR(CheckRunOptions(flags.given, settings.run));
  const bool asks_for_recopies = settings.backup.recopies_compacted && !table.PlaceOf("recopy.compacted").empty();
  if (flags.use == BackupUse::kWrite && asks_for_recopies && settings.backup.keep.count() < 0)
    return table.Blame(
        "recopy.compacted",
        absl::InvalidArgumentError(
            "needs --keep; otherwise the backup never deletes the older copies of compacted partitions"));
  if (flags.use == BackupUse::kWrite) SLIP_RETURN_IF_ERROR(RefuseInertProtection(table, settings));
  NoteBucketSettings(table, settings);
  settings.notice = table.Warnings();
  return ParseWritten(table, written, settings.backup);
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
  if (MayBeKeyItself(ExpandHome(settings.key_file))) {
    HideInMessages(settings.key_file, "(hidden)");
    for (SettingInUse& setting : list)
      if (setting.value == settings.key_file) setting.value = "(hidden)";
  }
  SLIP_RETURN_IF_ERROR(CheckRunOptions(flags.given, settings.run));
  SLIP_RETURN_IF_ERROR(RefuseInertProtection(table, settings));
  SLIP_RETURN_IF_ERROR(ParseWritten(table, written, settings.backup));
  return list;
}

}  // namespace slipstream
