#include "tools/cli/status/status_command.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/strip.h>
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <tuple>

#include "log/base/status.h"
#include "session/endpoint.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/flag_checks.h"
#include "tools/cli/http/http_client.h"
#include "tools/cli/output/amounts.h"
#include "tools/cli/output/copy_figures.h"
#include "tools/cli/output/eta.h"
#include "tools/cli/output/print.h"
#include "tools/cli/service_file.h"
#include "tools/cli/status/run_status.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kCallMax{30};
constexpr size_t kRowsMax = 40;

absl::StatusOr<HttpResponse> Call(const ControlFlags& flags, const std::string& path, const std::string& json) {
  absl::string_view address = flags.http;  // as `--http` prints it, or without the scheme
  absl::ConsumePrefix(&address, "http://");
  absl::ConsumeSuffix(&address, "/");
  SLIP_ASSIGN_OR_RETURN(const Endpoint server, BlameFlag("--http", ParseEndpoint(address)));
  absl::StatusOr<HttpResponse> response = CallHttp(server, path, json, kCallMax);
  if (!response.ok())
    return WithExitCode(absl::UnavailableError(
                            absl::StrCat(response.status().message(), "; is a slipstream running there with --http?")),
                        ExitCode::kCannotStart);
  if (response->status == 200) return response;
  const nlohmann::json body = nlohmann::json::parse(response->body, nullptr, false);
  const std::string why = body.is_object() && body.contains("error") && body["error"].is_string()
                              ? body["error"].get<std::string>()
                              : absl::StrCat("HTTP status ", response->status, ": this is no slipstream");
  const ExitCode code = response->status == 400 ? ExitCode::kUsage : ExitCode::kRuntime;
  return WithExitCode(absl::FailedPreconditionError(absl::StrCat(flags.http, ": ", why)), code);
}

absl::StatusOr<ControlFlags> WithAddressOfFile(ControlFlags flags) {
  if (!flags.http.empty()) return flags;
  if (flags.config.empty()) return UsageError("--http is required, or --config with the file of the running program");
  SLIP_ASSIGN_OR_RETURN(flags.http, ReadHttpAddress(flags.config));
  return flags;
}

absl::Status RunStatusCommand(const ControlFlags& given) {
  SLIP_ASSIGN_OR_RETURN(const ControlFlags flags, WithAddressOfFile(given));
  SLIP_ASSIGN_OR_RETURN(const HttpResponse response, Call(flags, "/status", ""));
  const nlohmann::json status = nlohmann::json::parse(response.body, nullptr, false);
  if (!status.is_object() || !status.contains("partition_states"))
    return absl::FailedPreconditionError(absl::StrCat(flags.http, ": the response is not that of a slipstream"));
  if (flags.format == "json")
    PrintTo(stdout, "{}", response.body);
  else
    PrintTo(stdout, "{}", StatusTable(status, flags.all ? std::numeric_limits<size_t>::max() : kRowsMax));
  if (!ShowsFailure(status)) return absl::OkStatus();
  return MarkReported(absl::FailedPreconditionError("partitions have failed, or the copy is incomplete"));
}

absl::Status RunPauseCommand(const ControlFlags& given, const std::string& action) {
  SLIP_ASSIGN_OR_RETURN(const ControlFlags flags, WithAddressOfFile(given));
  const nlohmann::json topics = {{"topics", flags.topics}};
  const std::string body = topics.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  SLIP_ASSIGN_OR_RETURN(const HttpResponse response, Call(flags, "/" + action, body));
  const nlohmann::json changed = nlohmann::json::parse(response.body, nullptr, false);
  PrintTo(stdout, "{}d {}\n", action, PartitionsAtTerminal(changed.is_object() ? changed.value("partitions", 0) : 0));
  return absl::OkStatus();
}

using Row = std::vector<std::string>;

std::string Cell(const nlohmann::json& partition, const char* field) {
  if (!partition.contains(field)) return "";
  const nlohmann::json& value = partition[field];
  return value.is_string() ? Printable(value.get<std::string>()) : value.dump();
}

Row RowOf(const nlohmann::json& partition) {
  const std::string size = partition.contains("lag_bytes") ? HumanBytes(partition["lag_bytes"].get<double>()) : "";
  const std::string time =
      partition.contains("lag_seconds") ? fmt::format("{:.1f} s", partition["lag_seconds"].get<double>()) : "";
  const std::string isr =
      partition.contains("replicas") ? Cell(partition, "in_sync_replicas") + "/" + Cell(partition, "replicas") : "";
  return {Cell(partition, "flow"),
          Cell(partition, "partition"),
          Cell(partition, "state"),
          Cell(partition, "since"),
          Cell(partition, "lag"),
          size,
          time,
          Cell(partition, "log_end_offset"),
          isr,
          partition.value("keys_in_doubt", false) ? "in doubt" : "",
          Cell(partition, "trouble"),
          Cell(partition, "reason")};
}

std::string DescribeNewestRestorePoint(const nlohmann::json& status) {
  if (!status.contains("newest_moment")) return "no restore point yet\n";
  const int lacking = status.value("partitions_lacking", 0);
  return fmt::format("newest restore point: {}, {:.0f} s old{}\n", Cell(status, "newest_moment"),
                     status.value("newest_moment_age_seconds", 0.0),
                     lacking > 0 ? ", lacks records of " + PartitionsAtTerminal(lacking) : "");
}

std::string DescribeReplicas(const nlohmann::json& replicas) {
  const auto count = [&replicas](const char* field) { return replicas.value(field, int64_t{0}); };
  return fmt::format(
      "leads {}: {} under-replicated, {} below the minimum ISR; {} ISR shrinks and {} expansions since the start\n"
      "own replicas: {} outside the ISR, {} offline, largest lag {}\n",
      count("leading"), count("under_replicated"), count("under_min_isr"), count("isr_shrinks"), count("isr_expands"),
      count("out_of_sync"), count("offline"), count("max_lag"));
}

std::string DescribeTargetBrokers(const nlohmann::json& brokers) {
  std::vector<std::string> lags;
  std::string advice;
  for (const nlohmann::json& broker : brokers) {
    lags.push_back(fmt::format("{} at broker {}{}", Cell(broker, "lag"), Cell(broker, "broker"),
                               broker.value("alive", true) ? "" : " (down)"));
    if (broker.contains("advice")) absl::StrAppend(&advice, "  ", Cell(broker, "advice"), "\n");
  }
  return absl::StrCat("lag behind the link: ", absl::StrJoin(lags, ", "), "\n", advice);
}

std::string DescribeRun(const nlohmann::json& status) {
  const std::string command = status.value("command", "");
  const bool is_link = command == "lead" && status.contains("caught_up");  // the only leader with a source
  std::string text =
      fmt::format("{}: {}", is_link ? "link" : command, PartitionsAtTerminal(status["partition_states"].size()));
  if (status.contains("caught_up"))
    text += fmt::format(", {} caught up, lag {}", status.value("caught_up", 0),
                        HumanLag(status.value("lag", int64_t{0}), status.value("lag_unknown", size_t{0})));
  text += fmt::format(", {} failed", status.value("failed", 0));
  if (status.contains("eta_seconds")) text += EtaSuffix(status.value("eta_seconds", 0.0));
  return text + "\n";
}

std::string ExplainLimit(const nlohmann::json& status) {
  const nlohmann::json& limit = status["limit"];
  const std::string rate =
      status.contains("bytes_per_second") ? HumanBytes(status.value("bytes_per_second", 0.0)) + "/s, " : "";
  return fmt::format("{}limited by {}{}, {:.0f} % of the time\n  {}\n", rate, Cell(limit, "text"),
                     limit.contains("address") ? " at " + Cell(limit, "address") : "", 100 * limit.value("share", 0.0),
                     Cell(limit, "remedy"));
}

std::string DescribeShare(const nlohmann::json& status) {
  const size_t own = status["partition_states"].size(), elsewhere = status.value("partitions_elsewhere", size_t{0});
  if (elsewhere == 0) return "";
  return fmt::format(
      "a share: this mirror has {} of {} partitions; ask the other mirrors for the rest, or run verify --complete\n",
      own, own + elsewhere);
}

// Returns the live page's word for a verdict of the JSON.
std::string PlainVerdict(const std::string& verdict) {
  if (verdict == "proven") return "correct";
  if (verdict == "excused") return "accepted";
  if (verdict == "short") return "wrong";
  return verdict == "unknown" ? "not checked" : verdict;
}

// A note about a wrong item stops no copy, but matters before applications move.
std::string DescribeAuditNote(const nlohmann::json& note) {
  const std::string verdict = Cell(note, "verdict"), text = Cell(note, "text");
  if (verdict != "short") return fmt::format("  {}: {}\n", PlainVerdict(verdict), text);
  return fmt::format("  warning: {}{}\n", text, note.contains("remedy") ? "; " + Cell(note, "remedy") : "");
}

std::string DescribeAudit(const nlohmann::json& audit) {
  const std::string name = audit.contains("flow") ? "audit of " + Cell(audit, "flow") : "audit";
  if (!audit.contains("time")) return name + ": none has ended yet\n";
  std::vector<std::string> counts;
  for (const Verdict verdict : kAllVerdicts)
    if (const size_t count = audit.value(std::string(NameOf(verdict)), size_t{0}); count > 0)
      counts.push_back(absl::StrCat(count, " ", PlainVerdict(std::string(NameOf(verdict)))));
  std::string text = fmt::format("{}, {:.0f} s ago: {}\n", name, audit.value("age_seconds", 0.0),
                                 counts.empty() ? "no items" : absl::StrJoin(counts, ", "));
  for (const nlohmann::json& line : audit.value("troubles", nlohmann::json::array()))
    text += fmt::format("  {}: {}; {}\n", Cell(line, "trouble"), Cell(line, "text"), Cell(line, "remedy"));
  for (const nlohmann::json& line : audit.value("notes", nlohmann::json::array())) text += DescribeAuditNote(line);
  return text;
}

// Returns " (2 partitions, 1 group)", or "" for a trouble of the whole run.
std::string DescribeAffected(const nlohmann::json& trouble) {
  std::vector<std::string> parts;
  if (const int partitions = trouble.value("partitions", 0); partitions > 0)
    parts.push_back(Counted(partitions, "partition", "partitions"));
  if (const int groups = trouble.value("groups", 0); groups > 0) parts.push_back(Counted(groups, "group", "groups"));
  return parts.empty() ? "" : absl::StrCat(" (", absl::StrJoin(parts, ", "), ")");
}

std::string ExplainTroubles(const nlohmann::json& status) {
  std::string text;
  for (const nlohmann::json& trouble : status.value("troubles", nlohmann::json::array()))
    text += fmt::format("\n{}{}: {}\n  {}\n", Cell(trouble, "name"), DescribeAffected(trouble), Cell(trouble, "cause"),
                        Cell(trouble, "remedy"));
  return text;
}

// Aligns the columns; leaves out those without a value.
std::string Align(const std::vector<Row>& rows) {
  std::vector<size_t> widths(rows.front().size());
  for (size_t column = 0; column < widths.size(); ++column) {
    const bool used = std::any_of(rows.begin() + 1, rows.end(), [&](const Row& row) { return !row[column].empty(); });
    for (const Row& row : rows) widths[column] = used ? std::max(widths[column], row[column].size()) : 0;
  }
  std::string text;
  for (const Row& row : rows) {
    std::string line;
    for (size_t column = 0; column < widths.size(); ++column)
      if (widths[column] > 0) line += fmt::format("{:<{}}  ", row[column], widths[column]);
    text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

}  // namespace

std::string StatusTable(const nlohmann::json& status, size_t rows_max) {
  std::vector<const nlohmann::json*> partitions;
  for (const nlohmann::json& partition : status["partition_states"]) partitions.push_back(&partition);
  std::ranges::stable_sort(partitions, {}, [](const nlohmann::json* partition) {
    const std::string severity = partition->value("severity", "info");
    return std::tuple(severity != "error", severity != "warning", !partition->contains("trouble"),
                      -partition->value("lag", int64_t{0}));
  });
  std::string text = DescribeRun(status) + DescribeShare(status);
  for (const nlohmann::json& clusters : status.value("clusters", nlohmann::json::array()))
    text += fmt::format("{}{} -> {}\n", clusters.contains("flow") ? clusters.value("flow", "") + ": " : "",
                        clusters.value("source", ""), clusters.value("target", "files"));
  if (partitions.empty() && status.value("starting", false))
    text += "still starting: it has found no partition to copy yet; its log has the reason\n";
  if (status.contains("limit")) text += ExplainLimit(status);
  if (status.contains("newest_moment_age_seconds")) text += DescribeNewestRestorePoint(status);
  if (status.contains("replicas")) text += DescribeReplicas(status["replicas"]);
  if (status.contains("target_brokers")) text += DescribeTargetBrokers(status["target_brokers"]);
  for (const nlohmann::json& rule : status.value("not_enforced", nlohmann::json::array()))
    text += fmt::format("not enforced: {}\n", Printable(rule.get<std::string>()));
  for (const nlohmann::json& audit : status.value("audits", nlohmann::json::array())) text += DescribeAudit(audit);
  std::vector<Row> rows = {{"FLOW", "PARTITION", "STATE", "SINCE", "LAG", "LAG-SIZE", "LAG-TIME", "LOG END", "ISR",
                            "KEYS", "TROUBLE", "REASON"}};
  for (size_t i = 0; i < std::min(rows_max, partitions.size()); ++i) rows.push_back(RowOf(*partitions[i]));
  if (!partitions.empty()) text += Align(rows);
  if (partitions.size() > rows_max)
    text += fmt::format("and {} more; --all lists them\n", partitions.size() - rows_max);
  text += ExplainTroubles(status);
  const nlohmann::json groups = status.value("groups", nlohmann::json::array());
  if (groups.empty()) return text;
  rows = {{"FLOW", "GROUP", "STATE", "SINCE", "TROUBLE", "REASON"}};
  for (const nlohmann::json& group : groups)
    rows.push_back({Cell(group, "flow"), Cell(group, "group"), Cell(group, "state"), Cell(group, "since"),
                    Cell(group, "trouble"), Cell(group, "reason")});
  return text + "\n" + Align(rows);
}

bool ShowsFailure(const nlohmann::json& status) {
  for (const nlohmann::json& audit : status.value("audits", nlohmann::json::array()))
    for (const nlohmann::json& line : audit.value("troubles", nlohmann::json::array()))
      if (line.value("severity", "") == "error") return true;
  return status.value("failed", 0) > 0;
}

void AddControlCommands(CLI::App& app, ControlFlags& flags,
                        const std::function<void(std::function<absl::Status()>)>& choose) {
  const auto add_http = [&flags](CLI::App& command) {
    AddTextFlag(command, "--http", flags.http, "the --http address of the running program");
    AddPathFlag(command, "--config", flags.config, "the file of a mirror, follow or backup, for its `http` setting");
  };
  CLI::App* const status =
      app.add_subcommand("status", "show the state of a running mirror, follow, backup, lead or join");
  add_http(*status);
  status->add_flag("--all", flags.all, "list every partition");
  AddFormatFlag(*status, flags.format);
  status->footer(
      "Example:\n  slipstream status --http 127.0.0.1:8080\n\nThe exit code is 1 if a partition has failed, "
      "or the audit has found the copy incomplete.");
  status->callback([&flags, choose] { choose([&flags] { return RunStatusCommand(flags); }); });
  for (const std::string action : {"pause", "resume"}) {
    CLI::App* const command = app.add_subcommand(
        action, action == "pause" ? "pause topics of a running mirror"
                                  : "resume paused topics of a running mirror, and retry failed ones");
    add_http(*command);
    command->footer(absl::StrCat("Example:\n  slipstream ", action, " --http 127.0.0.1:8080 --topic 'orders.*'\n"));
    AddListFlag(*command, "--topic", flags.topics,
                "regular expression for whole topic names at the source, or several separated by commas; may be "
                "repeated")
        ->required()
        ->check(NotEmpty());
    command->callback(
        [&flags, choose, action] { choose([&flags, action] { return RunPauseCommand(flags, action); }); });
  }
}

}  // namespace slipstream
