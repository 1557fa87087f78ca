#include "tools/cli/console/consume.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/base/topic_partition.h"
#include "session/client/client_bounds.h"
#include "settings/follow_settings.h"
#include "settings/kafka_settings.h"
#include "settings/paths.h"
#include "settings/security_properties.h"
#include "settings/time/point_in_time.h"
#include "tools/cli/backup/opened_backup.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/console/line_flags.h"
#include "tools/cli/flag_checks.h"

namespace slipstream {
namespace {

constexpr char kConsumerFlag[] = "--consumer-property";
constexpr char kEarliest[] = "earliest", kLatest[] = "latest";

PropertyTable ConsumerProperties(ConsumeReaderConfig& config, std::string& bootstrap_servers) {
  PropertyTable table;
  table.AddText("bootstrap.servers", "HOST:PORT of one or more brokers; --bootstrap-server overrides this setting",
                bootstrap_servers);
  table.AddAlias("metadata.broker.list", "bootstrap.servers");
  table.AddChoice("auto.offset.reset", "where to start reading; --from-beginning means earliest",
                  {{kLatest, kLatestTimestamp}, {kEarliest, kEarliestTimestamp}}, config.start);
  table.AddChoice("isolation.level", "read_committed: skip the records of open and aborted transactions",
                  {{"read_uncommitted", false}, {"read_committed", true}}, config.read_committed);
  table.AddBytes({"fetch.min.bytes", {0, INT32_MAX}}, "bytes that a broker waits for before it responds",
                 config.fetch_bytes_min);
  table.AddDuration({"fetch.max.wait.ms", {0, SettingBounds::kHour}},
                    "how long a broker waits for fetch.min.bytes; at most request.timeout.ms", config.fetch_wait_max);
  table.AddBytes({"fetch.max.bytes", {1, config.client.response_bytes_max / 2}}, "maximum size of a fetch response",
                 config.fetch_bytes_max);
  table.AddBytes({"max.partition.fetch.bytes", {1, config.client.response_bytes_max / 2}},
                 "maximum bytes of one partition in a fetch response", config.partition_bytes_max);
  table.AddText("client.rack", "fetch from replicas in this rack, if the brokers have a replica.selector.class",
                config.client.client_rack);
  AddConnectionProperties(table, config.client);
  table.AddDuration(bounded::kMetadataMaxAgeMs, "maximum time between metadata refreshes",
                    config.client.metadata_max_age);
  table.AddAlias("fetch.wait.max.ms", "fetch.max.wait.ms");  // librdkafka's name
  return table;
}

PropertyTable FormatterProperties(RecordFormat& lines) {
  PropertyTable table;
  table.AddBool("print.timestamp", "print the record's timestamp", lines.print_timestamp);
  table.AddBool("print.partition", "print the record's partition", lines.print_partition);
  table.AddBool("print.offset", "print the record's offset", lines.print_offset);
  table.AddBool("print.headers", "print the record's headers, such as a:1,b:2", lines.print_headers);
  table.AddBool("print.key", "print the record's key", lines.print_key);
  table.AddBool("print.value", "print the record's value", lines.print_value);
  AddSeparator(table, "key.separator", "text between the printed fields; by default a tab", lines.key_separator);
  AddSeparator(table, "line.separator", "text after a record; by default a newline", lines.line_separator);
  table.AddText("headers.separator", "text between two headers", lines.headers_separator).Holds(ValueKind::kVerbatim);
  table.AddText("null.literal", "text for a null key or value", lines.null_literal).Holds(ValueKind::kVerbatim);
  return table;
}

bool SaysHowRecordsAreRead(absl::string_view name) {
  ConsumeReaderConfig config;
  std::string servers;
  WrittenSecurity secured;
  PropertyTable consumer = ConsumerProperties(config, servers);
  AddSecurityProperties(consumer, secured);
  // Kafka's formatter has these too; all text is printed as it is.
  const bool is_deserializer = name == "key.deserializer" || name == "value.deserializer";
  return consumer.Has(name) || (IsKafkaSetting(name) && !is_deserializer);
}

absl::Status ApplyConsumerFlags(const ConsumeFlags& flags, PropertyTable& table) {
  if (!flags.config.empty()) SLIP_RETURN_IF_ERROR(table.ApplyFile(ExpandHome(flags.config)));
  SLIP_RETURN_IF_ERROR(ApplyClientFlags(flags.consumer_properties, table, kConsumerFlag));
  if (!flags.isolation_level.empty())
    SLIP_RETURN_IF_ERROR(table.Apply({{"isolation.level", flags.isolation_level, "--isolation-level"}}));
  if (flags.from_beginning) SLIP_RETURN_IF_ERROR(table.Apply({{"auto.offset.reset", kEarliest, "--from-beginning"}}));
  return table.ApplyVariables();
}

absl::Status CheckConsumer(const PropertyTable& table, const ConsumeReaderConfig& config) {
  SLIP_RETURN_IF_ERROR(table.Locate(config.client.Validate()));
  SLIP_RETURN_IF_ERROR(table.Locate(
      CheckInRange("fetch.max.wait.ms", config.fetch_wait_max.count(), 0, config.client.request_timeout.count())));
  return table.CheckBounds();
}

absl::Status ReadOffset(const ConsumeFlags& flags, ConsumeReaderConfig& config) {
  if (flags.offset.empty()) return absl::OkStatus();
  if (flags.from_beginning)
    return absl::InvalidArgumentError("--from-beginning and --offset exclude each other: leave out one of them");
  // Digits alone are an offset, even if they could be seconds since 1970.
  const bool may_be_time = !std::ranges::all_of(flags.offset, absl::ascii_isdigit);
  if (flags.offset.find(':') == 1)
    return absl::InvalidArgumentError(
        "--offset: write the hour with two digits, as in 09:30; to choose a partition, use --partition");
  if (const auto time = ParsePointInTime(flags.offset); may_be_time && time.ok() && *time) {
    config.start = std::max(**time, Timestamp{0});
    return absl::OkStatus();
  }
  if (may_be_time && absl::StrContains(flags.offset, ':'))
    return Annotate(ParsePointInTime(flags.offset).status(), "--offset");
  if (!flags.partition)
    return absl::InvalidArgumentError("--offset applies to one partition: name the partition with --partition");
  int64_t offset = 0;
  if (flags.offset == kEarliest) {
    config.start = kEarliestTimestamp;
  } else if (flags.offset == kLatest) {
    config.start = kLatestTimestamp;
  } else if (absl::SimpleAtoi(flags.offset, &offset) && offset >= 0) {
    config.offset = Offset{offset};
  } else {
    return absl::InvalidArgumentError(absl::StrCat(
        "--offset '", flags.offset, "' is invalid: expected an offset (0 or more), earliest, latest or a time"));
  }
  return absl::OkStatus();
}

// The --config file is then that of `backup`.
absl::Status ReadBackupConsumer(ConsumeFlags flags, ConsumeSettings& settings) {
  if (!flags.bootstrap_server.empty())
    return absl::InvalidArgumentError("a backup and --bootstrap-server exclude each other: leave out one of them");
  flags.config.clear();
  settings.reader.start = kEarliestTimestamp;
  std::string servers;
  PropertyTable table = ConsumerProperties(settings.reader, servers);
  return ApplyConsumerFlags(flags, table);
}

absl::Status ReadConsumer(const ConsumeFlags& flags, ConsumeSettings& settings) {
  if (!flags.at.empty())
    return absl::InvalidArgumentError(
        "--at chooses the restore point of a backup; to read a cluster from a time, pass the time to --offset");
  std::string servers;
  WrittenSecurity secured;
  ConsumeReaderConfig& config = settings.reader;
  PropertyTable table = ConsumerProperties(config, servers);
  AddSecurityProperties(table, secured);
  SLIP_RETURN_IF_ERROR(ApplyConsumerFlags(flags, table));
  absl::StatusOr<SecurityConfig> security = ReadClientSecurity(table, secured);
  WipeSecurity(secured);
  if (!security.ok()) return security.status();
  config.client.security = *std::move(security);
  SLIP_ASSIGN_OR_RETURN(config.bootstrap,
                        ReadBootstrapServers(flags.bootstrap_server, servers, table, config.client.security));
  settings.notice = table.Warnings();
  return CheckConsumer(table, config);
}

}  // namespace

void AddConsumeFlags(CLI::App& command, ConsumeFlags& flags) {
  AddTextFlag(command, "--bootstrap-server", flags.bootstrap_server,
              "HOST:PORT of one or more brokers, separated by commas");
  AddTextFlag(command, "--topic", flags.topic, "topic to read")->required();
  command.add_flag("--from-beginning", flags.from_beginning,
                   "start at the oldest record; by default only new records are printed");
  command.add_option("--partition", flags.partition, "read only this partition")->check(NotNegative());
  AddTextFlag(command, "--offset", flags.offset,
              "where to start: an offset, earliest or latest (with --partition), or a time such as 'yesterday 14:00'");
  command.add_option("--until", flags.until, "caught-up: exit after the last record that the topic had at startup")
      ->transform(OneOf({"caught-up"}));
  command.add_option("--max-messages", flags.max_messages, "exit after this number of records; -1: no limit")
      ->default_str("-1");
  command
      .add_option("--timeout-ms", flags.timeout_ms,
                  "exit if no record arrives for this many milliseconds; -1: no limit")
      ->default_str("-1");
  command
      .add_option(
          "--on-gap", flags.on_gap,
          "what to do if records were deleted before they were read; stop: exit with code 5; continue: skip "
          "the lost records (default). Damaged parts of a backup are skipped only if you pass continue explicitly")
      ->transform(OneOf({"stop", "continue"}));
  AddAcceptGapsFlag(command, [&flags] { flags.on_gap = "continue"; });
  AddTextFlag(command, "--isolation-level", flags.isolation_level,
              "read_committed or read_uncommitted, as in the consumer setting isolation.level");
  AddListFlag(command, "--property,--formatter-property", flags.formatter_properties,
              "output format setting as KEY=VALUE; --help-all lists the settings");
  AddListFlag(command, "--consumer-property,--command-property", flags.consumer_properties,
              "consumer setting as KEY=VALUE; --help-all lists the settings");
  command.add_option("--config,--consumer.config,--command-config", flags.config,
                     "client properties file, including TLS and SASL; --consumer-property overrides the file");
  AddLocationAndFormat(command, flags.backup);
  AddAtFlag(command, flags.at);
  AddStoreFlags(command, flags.backup);
}

std::vector<SettingDescription> DescribeConsumerSettings() {
  ConsumeReaderConfig config;
  std::string servers;
  return ConsumerProperties(config, servers).Describe();
}

std::vector<SettingDescription> DescribeRecordSettings() {
  RecordFormat lines;
  return FormatterProperties(lines).Describe();
}

absl::StatusOr<std::vector<SettingInUse>> ListSettings(const ConsumeFlags& flags) {
  ConsumeSettings settings;
  std::string servers;
  WrittenSecurity secured;
  PropertyTable formatter = FormatterProperties(settings.lines);
  SLIP_RETURN_IF_ERROR(ApplyLineFlags(flags.formatter_properties, formatter, kConsumerFlag, SaysHowRecordsAreRead));
  PropertyTable consumer = ConsumerProperties(settings.reader, servers);
  AddSecurityProperties(consumer, secured);
  SLIP_RETURN_IF_ERROR(ApplyConsumerFlags(flags, consumer));
  if (!flags.bootstrap_server.empty())
    SLIP_RETURN_IF_ERROR(consumer.Apply({{"bootstrap.servers", flags.bootstrap_server, "--bootstrap-server"}}));
  SLIP_RETURN_IF_ERROR(CheckConsumer(consumer, settings.reader));
  std::vector<SettingInUse> list = formatter.SettingsInUse();
  const std::vector<SettingInUse> more = consumer.SettingsInUse();
  list.insert(list.end(), more.begin(), more.end());
  WipeSecurity(secured);
  return list;
}

absl::Status ReadSettings(const ConsumeFlags& flags, ConsumeSettings& settings) {
  SLIP_RETURN_IF_ERROR(Annotate(ValidateTopicName(flags.topic), "--topic"));
  settings.reader.topic = flags.topic;
  settings.reader.partition = flags.partition;
  settings.reader.stops_at_gap = flags.on_gap == "stop";
  settings.reader.passes_damage = flags.on_gap == "continue";
  settings.reader.until_caught_up = !flags.until.empty();
  PropertyTable formatter = FormatterProperties(settings.lines);
  SLIP_RETURN_IF_ERROR(ApplyLineFlags(flags.formatter_properties, formatter, kConsumerFlag, SaysHowRecordsAreRead));
  settings.lines.json_topic = flags.backup.format == "json" ? flags.topic : "";
  SLIP_RETURN_IF_ERROR(flags.reads_backup() ? ReadBackupConsumer(flags, settings) : ReadConsumer(flags, settings));
  return ReadOffset(flags, settings.reader);
}

}  // namespace slipstream
