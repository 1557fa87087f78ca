#include "settings/file_kinds.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <optional>

#include "fetcher/follow/name_pattern.h"

namespace slipstream {
namespace {

struct FileKind {
  const char* form;  // matches the lines without comments and indentation, each with a \n before it
  const char* name;
  const char* remedy = nullptr;                       // nullptr: write the wanted file
  std::optional<WantedFile> only_for = std::nullopt;  // it is the right kind for the other one
};

constexpr char kNameTheStore[] = "name it in a properties file, as ssl.truststore.location or ssl.keystore.location";

// The first match counts.
constexpr FileKind kFileKinds[] = {
    {R"(\n(\xFE\xED\xFE\xED|0\x82).*)", "a keystore", kNameTheStore},
    {R"(\n-----BEGIN .*)", "a PEM file", kNameTheStore},
    {R"(.*\n"?apiVersion"?: *"?kafka\.strimzi\.io.*)", "a Kubernetes resource of Strimzi"},
    {R"(.*\napiVersion:.*)", "a Kubernetes resource"},
    {R"(\n[\[{].*"connector\.class".*)", "the JSON of a Kafka Connect connector"},
    {R"(\n[\[{].*" *:.*)", "JSON"},
    {R"(\n<[?!\w].*>)", "XML"},
    {R"(\n\w+\s*\{.*LoginModule.*)", "a JAAS file", "write its entry into a properties file, as sasl.jaas.config"},
    {R"(\n\[.*\naws_access_key_id.*)", "a file of AWS keys", "name it in AWS_SHARED_CREDENTIALS_FILE"},
    {R"(\n(---|[\w-]+:)\n.*:.*|.*\nservices:\n.*)", "YAML"},
    {R"(\n(export )?[A-Z]+_[A-Z_]+=.*)", "a file of environment variables"},
    {R"(.*\nconnector\.class\b.*)", "the file of a Kafka Connect connector"},
    {R"(.*\n[\w-]+->[\w-]+\.enabled\b.*)", "a file of MirrorMaker 2",
     "pass it as --config to mirror, doctor, verify or status", WantedFile::kSettings},
    {R"(.*\n(process\.roles|node\.id|broker\.id)\b.*)", "the file of a Kafka broker",
     "a link takes it as --target-config, with --mode link", WantedFile::kMirrorMaker},
    {R"((?!.*(\nclusters\b|\.bootstrap\.servers)).*\n(bootstrap\.servers|security\.protocol)\b.*)",
     "the file of a client of one cluster",
     "pass it as --source-config or --target-config, with --source, --target and --topic", WantedFile::kMirrorMaker},
};

}  // namespace

absl::Status RefuseOtherKindOfFile(absl::string_view path, absl::string_view content, WantedFile wanted) {
  std::string lines;
  for (absl::string_view line : absl::StrSplit(absl::StripPrefix(content, "\xEF\xBB\xBF"), absl::ByAnyChar("\r\n")))
    if (line = absl::StripAsciiWhitespace(line); !line.empty() && line.front() != '#')
      absl::StrAppend(&lines, "\n", line);
  const char* const rewrite =
      wanted == WantedFile::kSettings
          ? "write its settings as lines such as bootstrap.servers=HOST:PORT"
          : "write its settings as a file of MirrorMaker 2, with clusters, NAME.bootstrap.servers and FROM->TO.enabled";
  for (const FileKind& kind : kFileKinds) {
    if (kind.only_for.value_or(wanted) != wanted) continue;
    const absl::StatusOr<NamePattern> form = NamePattern::Parse(kind.form);
    if (form.ok() && form->Matches(lines).value_or(false))
      return absl::InvalidArgumentError(
          absl::StrCat(path, " looks like ", kind.name, "; ", kind.remedy != nullptr ? kind.remedy : rewrite));
  }
  return absl::OkStatus();
}

}  // namespace slipstream
