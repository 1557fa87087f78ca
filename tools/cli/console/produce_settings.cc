#include "tools/cli/console/produce.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "log/base/status.h"
#include "log/base/topic_partition.h"
#include "session/client/client_bounds.h"
#include "session/producer/producer_bounds.h"
#include "settings/follow_settings.h"
#include "settings/kafka_settings.h"
#include "settings/paths.h"
#include "settings/security_properties.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/console/line_flags.h"

namespace slipstream {
namespace {

constexpr char kProducerFlag[] = "--producer-property";
constexpr std::chrono::hours kDeliveryTimeoutOfLogDir{24};
constexpr int32_t kGrownBatchBytes = 1'000'000;  // below the default of max.message.bytes
constexpr char kCompressionFlag[] = "--compression-codec", kCompressionWithoutValue[] = "gzip";

void AddDeliveryProperties(PropertyTable& table, ProducerConfig& config) {
  table
      .AddChoice("acks",
                 "all: wait until every in-sync replica has the record; 1: until the leader has it; 0: do not wait",
                 {{"all", int16_t{-1}}, {"-1", int16_t{-1}}, {"1", int16_t{1}}, {"0", int16_t{0}}}, config.acks)
      .Flag("--request-required-acks");
  table
      .Add(
          "enable.idempotence",
          "write each record once, even if a batch is sent again; default: true if the other settings allow it",
          [&config](absl::string_view value) {
            const bool yes = absl::EqualsIgnoreCase(value, "true");
            if (!yes && !absl::EqualsIgnoreCase(value, "false"))
              return absl::InvalidArgumentError("is neither true nor false");
            config.enable_idempotence = yes;
            return absl::OkStatus();
          },
          [&config] {
            return !config.enable_idempotence ? std::string() : *config.enable_idempotence ? "true" : "false";
          })
      .Accepts("true, false");
  table.AddInt32(bounded::kMaxInFlightRequestsPerConnection, "maximum number of unacknowledged requests per broker",
                 config.max_in_flight_requests);
  table.AddInt32(bounded::kRetries, "maximum number of retries for a batch", config.retries)
      .Flag("--message-send-max-retries");
  table
      .AddDuration(bounded::kRetryBackoffMs, "backoff before a batch is retried; doubles with each failure",
                   config.retry_backoff)
      .Flag("--retry-backoff-ms");
  table.AddDuration(bounded::kRetryBackoffMaxMs, "maximum backoff before a batch is retried", config.retry_backoff_max);
  table.AddDuration(bounded::kDeliveryTimeoutMs, "a record fails if it is not written within this time",
                    config.delivery_timeout);
  table.Add(
      "transactional.id",
      "write all lines in one transaction with this id, so that read_committed consumers see all lines or none",
      [&config](absl::string_view value) {
        config.transactional_id.reset();
        if (!value.empty()) config.transactional_id = std::string(value);
        return absl::OkStatus();
      },
      [&config] { return config.transactional_id.value_or(""); });
  table.AddDuration(bounded::kTransactionTimeoutMs, "the brokers abort a transaction that takes longer than this",
                    config.transaction_timeout);
  table
      .AddDuration(bounded::kMaxBlockMs, "how long to wait for the topic's metadata, and for free memory",
                   config.max_block)
      .Flag("--max-block-ms");
}

void AddBatchProperties(PropertyTable& table, ProducerConfig& config) {
  table
      .AddBytes(bounded::kBatchSize,
                "maximum size of a batch before compression; unless it is set, full batches grow to 1 MB",
                config.batch_size)
      .Flag("--batch-size")
      .Flag("--max-partition-memory-bytes");
  table.AddDuration(bounded::kLingerMs, "how long a batch waits for more records", config.linger).Flag("--timeout");
  table.AddBytes(bounded::kBufferMemory, "memory limit for unacknowledged records", config.buffer_memory)
      .Flag("--max-memory-bytes");
  table.AddBytes(bounded::kMaxRequestSize, "maximum size of a request, which also limits the size of a record",
                 config.max_request_size);
  table
      .AddChoice("compression.type", "compression of batches",
                 {{"none", Compression::kNone},
                  {"gzip", Compression::kGzip},
                  {"snappy", Compression::kSnappy},
                  {"lz4", Compression::kLz4},
                  {"zstd", Compression::kZstd}},
                 config.compression)
      .Flag(kCompressionFlag);
  table.AddBool("partitioner.ignore.keys", "ignore record keys when choosing partitions",
                config.partitioner_ignore_keys);
}

void AddClientProperties(PropertyTable& table, ClientConfig& client) {
  AddConnectionProperties(table, client);
  table.Declared(bounded::kRequestTimeoutMs.name).Flag("--request-timeout-ms");
  table.AddDuration(bounded::kMetadataMaxAgeMs, "maximum time between metadata refreshes", client.metadata_max_age)
      .Flag("--metadata-expiry-ms");
}

PropertyTable ProducerProperties(ProducerConfig& config, std::string& bootstrap_servers) {
  PropertyTable table;
  table.AddText("bootstrap.servers", "HOST:PORT of one or more brokers; --bootstrap-server overrides this setting",
                bootstrap_servers);
  table.AddAlias("metadata.broker.list", "bootstrap.servers");
  AddDeliveryProperties(table, config);
  AddBatchProperties(table, config);
  AddClientProperties(table, config.client);
  return table;
}

// Returns the flags of kafka-console-producer, each with the property that it stands for.
std::map<std::string, std::string> ProducerShortcuts() {
  ProducerConfig config;
  std::string servers;
  const PropertyTable table = ProducerProperties(config, servers);
  std::map<std::string, std::string> shortcuts;
  for (const Setting& setting : table.settings())
    for (const std::string& flag : setting.flags) shortcuts[flag] = setting.name;
  return shortcuts;
}

PropertyTable ReaderProperties(LineFormat& lines, std::string& null_marker) {
  PropertyTable table;
  table.AddBool("parse.key", "each input line begins with the record's key", lines.parse_key);
  AddSeparator(table, "key.separator", "text between key and value; by default a tab", lines.key_separator);
  table.AddBool("parse.headers", "each input line begins with headers, such as a:1,b:2", lines.parse_headers);
  AddSeparator(table, "headers.delimiter", "text after the headers; by default a tab", lines.headers_delimiter);
  table.AddText("headers.separator", "text between two headers", lines.headers_separator).Holds(ValueKind::kVerbatim);
  table.AddText("headers.key.separator", "text between a header's key and value", lines.headers_key_separator)
      .Holds(ValueKind::kVerbatim);
  table.AddText("null.marker", "text that stands for a null key or value", null_marker).Holds(ValueKind::kVerbatim);
  table.AddBool("ignore.error", "accept a line without a separator, and use the whole line as the value",
                lines.ignore_error);
  return table;
}

// Returns true for settings of a producer, and for others of Kafka: people write both where they do not belong.
bool SaysHowRecordsAreSent(absl::string_view name) {
  ProducerConfig config;
  std::string servers;
  WrittenSecurity secured;
  PropertyTable producer = ProducerProperties(config, servers);
  AddSecurityProperties(producer, secured);
  return producer.Has(name) || IsKafkaSetting(name);
}

absl::Status ApplyProducerFlags(const ProduceFlags& flags, PropertyTable& table) {
  if (!flags.config.empty()) SLIP_RETURN_IF_ERROR(table.ApplyFile(ExpandHome(flags.config)));
  SLIP_RETURN_IF_ERROR(ApplyClientFlags(flags.producer_properties, table, kProducerFlag));
  for (const auto& [flag, property] : ProducerShortcuts()) {
    const auto written = flags.shortcuts.find(flag);
    if (written == flags.shortcuts.end() || written->second.empty()) continue;
    SLIP_RETURN_IF_ERROR(table.Apply({{property, written->second, flag}}));
  }
  // A variable may name the cluster that the log dir is a copy of, so as for `restore` none names the target.
  const auto is_not_brokers = [](const std::string& name) { return name != "bootstrap.servers"; };
  SLIP_RETURN_IF_ERROR(flags.from_log_dir.empty() ? table.ApplyVariables({""})
                                                  : table.ApplyVariables({"", "target."}, is_not_brokers));
  return table.CheckBounds();
}

absl::Status ReadProducer(const ProduceFlags& flags, ProduceSettings& settings) {
  std::string servers;
  WrittenSecurity secured;
  PropertyTable table = ProducerProperties(settings.producer, servers);
  AddSecurityProperties(table, secured);
  SLIP_RETURN_IF_ERROR(ApplyProducerFlags(flags, table));
  absl::StatusOr<SecurityConfig> security = ReadClientSecurity(table, secured);
  WipeSecurity(secured);
  if (!security.ok()) return security.status();
  settings.producer.client.security = *std::move(security);
  SLIP_ASSIGN_OR_RETURN(settings.producer.bootstrap, ReadBootstrapServers(flags.bootstrap_server, servers, table,
                                                                          settings.producer.client.security));
  settings.notice = table.Warnings();
  if (table.PlaceOf(bounded::kBatchSize.name).empty()) settings.producer.grown_batch_size = kGrownBatchBytes;
  if (table.PlaceOf(bounded::kDeliveryTimeoutMs.name).empty()) {
    // A log dir is read faster than a distant cluster takes it, so its records wait long in buffer.memory.
    if (!flags.from_log_dir.empty()) settings.producer.delivery_timeout = kDeliveryTimeoutOfLogDir;
    // As with Kafka's producer, a longer request.timeout.ms alone is enough.
    settings.producer.delivery_timeout = std::max(settings.producer.delivery_timeout,
                                                  settings.producer.linger + settings.producer.client.request_timeout);
  }
  return table.Locate(settings.producer.Validate());
}

}  // namespace

void AddProduceFlags(CLI::App& command, ProduceFlags& flags) {
  AddTextFlag(command, "--bootstrap-server", flags.bootstrap_server,
              "HOST:PORT of one or more brokers, separated by commas");
  AddTextFlag(command, "--topic", flags.topic, "topic to write to; required unless --from-log-dir is given");
  AddPathFlag(command, "--from-log-dir", flags.from_log_dir,
              "write the records of this log dir to topics of the same names, instead of reading stdin; --topic "
              "selects one topic; a rerun writes only new records");
  AddExcludeFlag(command, flags.exclude)
      ->description("regular expression for topics of the log dir to leave out; may be repeated")
      ->needs(command.get_option("--from-log-dir"));
  command.add_flag("--skip-open-transactions", flags.skips_open_transactions,
                   "skip transactions that are still open in the log dir, and write the records after them; use this "
                   "flag only if nothing writes to the log dir anymore");
  command
      .add_flag("--replace-newer-values", flags.replaces_newer_values,
                "also write to compacted partitions that have records of other producers; the log dir's values then "
                "replace newer values of the same keys")
      ->needs(command.get_option("--from-log-dir"));
  AddListFlag(command, "--property,--reader-property", flags.reader_properties,
              "input format setting as KEY=VALUE; --help-all lists the settings");
  AddListFlag(command, "--producer-property,--command-property", flags.producer_properties,
              "producer setting as KEY=VALUE; --help-all lists the settings");
  command.add_option("--config,--producer.config,--command-config", flags.config,
                     "client properties file, including TLS and SASL; --producer-property overrides the file");
  command.add_flag("--dry-run", flags.dry_run, "parse stdin, or list the partitions of --from-log-dir; send nothing");
  AddFormatFlag(command, flags.format);
  command.add_flag("--sync", flags.sync, "wait for each record's acknowledgement before sending the next record");
  for (const auto& [flag, property] : ProducerShortcuts()) {
    std::string& value = flags.shortcuts[flag];
    CLI::Option* const option = command.add_option(flag, value, absl::StrCat("same as ", property));
    if (flag != kCompressionFlag) continue;
    option->expected(0, 1)->default_str(kCompressionWithoutValue)->option_text("TEXT");
    option->description("same as compression.type; the flag without a value means gzip");
  }
}

std::vector<SettingDescription> DescribeProducerSettings() {
  ProducerConfig config;
  std::string servers;
  return ProducerProperties(config, servers).Describe();
}

std::vector<SettingDescription> DescribeLineSettings() {
  LineFormat lines;
  std::string null_marker;
  return ReaderProperties(lines, null_marker).Describe();
}

absl::StatusOr<std::vector<SettingInUse>> ListSettings(const ProduceFlags& flags) {
  ProduceSettings settings;
  settings.producer.bootstrap = {{"broker", 9092}};  // so that the others can be checked without one
  std::string servers, null_marker;
  WrittenSecurity secured;
  PropertyTable reader = ReaderProperties(settings.lines, null_marker);
  SLIP_RETURN_IF_ERROR(ApplyLineFlags(flags.reader_properties, reader, kProducerFlag, SaysHowRecordsAreSent));
  SLIP_RETURN_IF_ERROR(reader.Locate(settings.lines.Validate()));
  PropertyTable producer = ProducerProperties(settings.producer, servers);
  AddSecurityProperties(producer, secured);
  SLIP_RETURN_IF_ERROR(ApplyProducerFlags(flags, producer));
  if (!flags.bootstrap_server.empty())
    SLIP_RETURN_IF_ERROR(producer.Apply({{"bootstrap.servers", flags.bootstrap_server, "--bootstrap-server"}}));
  SLIP_RETURN_IF_ERROR(producer.Locate(settings.producer.Validate()));
  std::vector<SettingInUse> list = reader.SettingsInUse();
  const std::vector<SettingInUse> more = producer.SettingsInUse();
  list.insert(list.end(), more.begin(), more.end());
  WipeSecurity(secured);
  return list;
}

absl::Status ReadSettings(const ProduceFlags& flags, ProduceSettings& settings) {
  if (flags.topic.empty() && flags.from_log_dir.empty())
    return absl::InvalidArgumentError("--topic is missing (see slipstream produce --help)");
  if (!flags.topic.empty()) SLIP_RETURN_IF_ERROR(Annotate(ValidateTopicName(flags.topic), "--topic"));
  std::string null_marker;
  PropertyTable reader = ReaderProperties(settings.lines, null_marker);
  SLIP_RETURN_IF_ERROR(ApplyLineFlags(flags.reader_properties, reader, kProducerFlag, SaysHowRecordsAreSent));
  if (!reader.PlaceOf("null.marker").empty()) settings.lines.null_marker = null_marker;
  SLIP_RETURN_IF_ERROR(reader.Locate(settings.lines.Validate()));
  return ReadProducer(flags, settings);
}

}  // namespace slipstream
