// The settings of `slipstream backup`, from its flags, a properties file and the defaults. The commands that read a
// backup take the same file.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "settings/client_settings.h"
#include "settings/follow_options.h"
#include "settings/properties.h"
#include "tools/backup/backup_config.h"
#include "tools/backup/store/open_store.h"

namespace slipstream {

enum class BackupUse : uint8_t { kRead, kWrite, kPrune };

struct BackupFlags {
  BackupUse use = BackupUse::kRead;
  std::string config;
  std::vector<std::string> properties;
  GivenFlags given;
  bool takes_location_variable = true;  // SLIPSTREAM_TO
  std::optional<ClientOptions> login;   // of a command that reads a cluster with the login in the backup's file
  std::string format = "human";         // or "json"; of a command that reads a backup
};

struct BackupSettings {
  BackupConfig backup;
  std::string location;   // "s3://BUCKET/PREFIX" or a directory
  bool has_keep = false;  // it is written, if only as -1
  std::string key_file;   // "": the backup is not encrypted
  S3Settings s3;
  std::string for_bucket;  // the first setting that only a bucket has: "--endpoint", "s3.region (FILE line 3)"; or ""
  bool endpoint_is_for_location = false;  // false if --to overrides the file that set the endpoint
  RunOptions run;
  std::string notice;  // a remark about the settings, to print once; "": none
};

void AddBackupFlags(CLI::App& command, BackupFlags& flags);
// Adds the flags that say how to reach a bucket, and --key-file.
void AddStoreFlags(CLI::App& command, BackupFlags& flags);
// Adds the backup's location as an argument, and --format.
void AddLocationAndFormat(CLI::App& command, BackupFlags& flags);
bool NamesLocation(const BackupFlags& flags);
// Adds all these and --config, for a command that reads a backup.
void AddBackupReaderFlags(CLI::App& command, BackupFlags& flags);

// Flags win over properties, those over the config file, and that over variables. kInvalidArgument names what is wrong,
// and where. Brokers and location may be missing.
absl::Status ReadSettings(const BackupFlags& flags, BackupSettings& settings);

std::vector<SettingDescription> DescribeBackupSettings();                          // for `slipstream settings`
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const BackupFlags& flags);  // for `slipstream config`

}  // namespace slipstream
