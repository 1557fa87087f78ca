#include "log/dir/meta_properties.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr char kFileName[] = "meta.properties";
constexpr char kCleanShutdownName[] = ".kafka_cleanshutdown";
constexpr char kBrokerEpochKey[] = R"("brokerEpoch":)";  // Kafka writes no blanks

using Properties = absl::flat_hash_map<std::string, std::string>;

// Reads the parts of Java's properties format that tools and people use in this file: comments, all separators, escaped
// characters. Refuses Unicode escapes and continued lines, which no valid id needs.
absl::StatusOr<Properties> ParseProperties(absl::string_view content) {
  Properties properties;
  for (absl::string_view line : absl::StrSplit(content, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#' || line[0] == '!') continue;
    const auto refuse = [&line] {
      return absl::DataLossError(absl::StrCat("line '", line, "' is not '<key>=<value>'"));
    };
    const size_t key_end = line.find_first_of("=: \t");
    if (key_end == 0 || key_end == absl::string_view::npos) return refuse();
    absl::string_view rest = absl::StripLeadingAsciiWhitespace(line.substr(key_end));
    if (!rest.empty() && (rest[0] == '=' || rest[0] == ':')) rest = absl::StripLeadingAsciiWhitespace(rest.substr(1));
    std::string& value = properties[line.substr(0, key_end)];
    value.clear();
    for (size_t i = 0; i < rest.size(); ++i) {
      if (rest[i] == '\\' && (++i == rest.size() || absl::ascii_isalnum(rest[i]))) return refuse();
      value.push_back(rest[i]);
    }
  }
  return properties;
}

absl::StatusOr<std::string> RequiredValue(const Properties& properties, absl::string_view key) {
  const auto found = properties.find(key);
  if (found == properties.end() || found->second.empty())
    return absl::DataLossError(absl::StrCat("no value for ", key));
  return found->second;
}

absl::StatusOr<int32_t> RequiredNumber(const Properties& properties, absl::string_view key) {
  SLIP_ASSIGN_OR_RETURN(const std::string text, RequiredValue(properties, key));
  int32_t value = -1;
  if (!absl::SimpleAtoi(text, &value) || value < 0)
    return absl::DataLossError(absl::StrCat(key, " '", text, "' is not a non-negative number"));
  return value;
}

absl::StatusOr<MetaProperties> Interpret(const Properties& properties) {
  int32_t version = 0;
  if (properties.contains("version")) {
    SLIP_ASSIGN_OR_RETURN(version, RequiredNumber(properties, "version"));
  }
  if (version > 1) return absl::DataLossError(absl::StrCat("version ", version, ", only 0 and 1 are known"));
  MetaProperties meta;
  meta.node_id = -1;
  if (version > 0 || properties.contains("cluster.id")) {
    SLIP_ASSIGN_OR_RETURN(meta.cluster_id, RequiredValue(properties, "cluster.id"));
  }
  const absl::string_view node = version == 0 ? "broker.id" : "node.id";
  if (version > 0 || properties.contains(node)) {
    SLIP_ASSIGN_OR_RETURN(meta.node_id, RequiredNumber(properties, node));
  }
  const auto directory_id = properties.find("directory.id");
  if (directory_id == properties.end()) return meta;
  const absl::StatusOr<Uuid> id = Uuid::Parse(directory_id->second);
  if (!id.ok()) return absl::DataLossError(absl::StrCat("directory.id: ", id.status().message()));
  meta.directory_id = *id;
  return meta;
}

std::string Escape(absl::string_view value) {
  std::string escaped;
  for (const char c : value) {
    if (absl::StrContains(R"(\:=#!)", c) || absl::ascii_isspace(c)) escaped.push_back('\\');
    escaped.push_back(c);
  }
  return escaped;
}

int64_t BrokerEpochIn(absl::string_view mark) {
  const size_t key = mark.find(kBrokerEpochKey);
  if (key == absl::string_view::npos) return -1;
  const absl::string_view value = mark.substr(key + std::size(kBrokerEpochKey) - 1);
  int64_t epoch = -1;
  return absl::SimpleAtoi(value.substr(0, value.find_first_of(",}")), &epoch) && epoch >= 0 ? epoch : -1;
}

}  // namespace

absl::StatusOr<std::optional<MetaProperties>> ReadMetaProperties(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path path = log_dir / kFileName;
  const absl::StatusOr<std::string> content = ReadWholeFile(io, path);
  if (absl::IsNotFound(content.status())) return std::nullopt;
  SLIP_RETURN_IF_ERROR(content.status());
  const absl::StatusOr<Properties> properties = ParseProperties(*content);
  if (!properties.ok()) return Annotate(properties.status(), path.native());
  const absl::StatusOr<MetaProperties> meta = Interpret(*properties);
  if (!meta.ok()) return Annotate(meta.status(), path.native());
  return *meta;
}

absl::Status WriteMetaProperties(FileIo& io, const std::filesystem::path& log_dir, const MetaProperties& properties) {
  std::string content;
  if (!properties.cluster_id.empty()) absl::StrAppend(&content, "cluster.id=", Escape(properties.cluster_id), "\n");
  if (!properties.directory_id.IsZero())
    absl::StrAppend(&content, "directory.id=", properties.directory_id.ToString(), "\n");
  const int version = properties.cluster_id.empty() || properties.node_id < 0 ? 0 : 1;
  if (properties.node_id >= 0)
    absl::StrAppend(&content, version == 0 ? "broker.id=" : "node.id=", properties.node_id, "\n");
  absl::StrAppend(&content, "version=", version, "\n");
  return ReplaceFile(io, log_dir / kFileName, content);
}

bool HasCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir) {
  return io.Exists(log_dir / kCleanShutdownName);
}

absl::StatusOr<std::optional<int64_t>> TakeCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path path = log_dir / kCleanShutdownName;
  if (!io.Exists(path)) return std::nullopt;
  // Only the existence vouches for the logs (LOG-56). Kafka before 3.7 wrote an empty file.
  SLIP_ASSIGN_OR_RETURN(const std::string content, ReadWholeFile(io, path));
  // Opened first: if the marker were removed but that could not be synced, a retry would not find it.
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io.Open(log_dir, OpenMode::kDirectory));
  SLIP_RETURN_IF_ERROR(io.Remove(path));
  SLIP_RETURN_IF_ERROR(directory->Sync());
  return BrokerEpochIn(content);
}

absl::Status WriteCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir, int64_t broker_epoch) {
  return ReplaceFile(io, log_dir / kCleanShutdownName,
                     absl::StrCat(R"({"version":0,)", kBrokerEpochKey, broker_epoch, "}"));
}

}  // namespace slipstream
