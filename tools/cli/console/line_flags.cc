#include "tools/cli/console/line_flags.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"
#include "settings/security_properties.h"

namespace slipstream {

void AddSeparator(PropertyTable& table, std::string name, std::string help, std::string& field) {
  table
      .Add(
          std::move(name), std::move(help),
          [&field](absl::string_view value) {
            field = std::string(value);
            return absl::OkStatus();
          },
          [&field, by_default = field] { return field == by_default ? "" : field; })
      .Holds(ValueKind::kVerbatim);
}

absl::Status ApplyLineFlags(const std::vector<std::string>& texts, PropertyTable& table, absl::string_view client_flag,
                            absl::FunctionRef<bool(absl::string_view name)> is_of_client) {
  SLIP_RETURN_IF_ERROR(RefuseSecretFlags(texts));
  std::vector<WrittenSetting> settings;
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos)
      return absl::InvalidArgumentError(absl::StrCat("--property '", text, "' is not KEY=VALUE"));
    settings.push_back({text.substr(0, equals), text.substr(equals + 1), "--property"});
    if (const std::string& key = settings.back().key; !table.Has(key) && is_of_client(key))
      return absl::InvalidArgumentError(absl::StrCat("--property ", key, ": this flag only sets the line format; use ",
                                                     client_flag, " for the client"));
  }
  return table.Apply(settings);
}

absl::Status ApplyClientFlags(const std::vector<std::string>& texts, PropertyTable& table,
                              absl::string_view client_flag) {
  SLIP_RETURN_IF_ERROR(RefuseSecretFlags(texts, client_flag));
  return table.ApplyFlags(texts, client_flag);
}

absl::StatusOr<std::vector<Endpoint>> ReadBootstrapServers(const std::string& flag, const std::string& written,
                                                           const PropertyTable& table, const SecurityConfig& security) {
  const std::string& servers = flag.empty() ? written : flag;
  if (servers.empty()) {
    const std::string warnings = table.Warnings();  // they may name a misspelt variable
    return absl::InvalidArgumentError(
        absl::StrCat("--bootstrap-server is required, or bootstrap.servers in a --config file",
                     warnings.empty() ? "" : ". ", warnings));
  }
  absl::StatusOr<std::vector<Endpoint>> bootstrap = ParseEndpoints(servers);
  const absl::Status read = bootstrap.ok() ? CheckListenerProtocols(servers, security) : bootstrap.status();
  SLIP_RETURN_IF_ERROR(flag.empty() ? table.Blame("bootstrap.servers", read) : Annotate(read, "--bootstrap-server"));
  return bootstrap;
}

}  // namespace slipstream
