#include "tools/cli/broker/generate_flags.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <string>
#include <vector>

#include "log/base/status.h"
#include "log/base/topic_partition.h"
#include "settings/units.h"

namespace slipstream {
namespace {

constexpr int32_t kPartitionsMax = 100'000;

absl::Status Wrong(absl::string_view text, absl::string_view form, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("'", text, "': ", what, "; expected ", form));
}

absl::Status ReadTopic(absl::string_view text, absl::string_view form, const std::string& part, std::string& topic) {
  if (const absl::Status name = ValidateTopicName(part); !name.ok()) return Wrong(text, form, name.message());
  topic = part;
  return absl::OkStatus();
}

absl::Status ReadBytes(absl::string_view text, absl::string_view form, absl::string_view part, uint64_t& bytes) {
  const absl::StatusOr<int64_t> number = ParseBytes(part);
  if (!number.ok() || *number <= 0) return Wrong(text, form, "bytes must be a size above 0, such as 64MB or 10G");
  bytes = static_cast<uint64_t>(*number);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<GenerateSpec> ParseGenerateSpec(absl::string_view text) {
  constexpr absl::string_view kForm = "TOPIC:PARTITIONS:BYTES, such as demo:4:10G";
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  if (parts.size() != 3) return Wrong(text, kForm, "not three parts");
  GenerateSpec spec;
  SLIP_RETURN_IF_ERROR(ReadTopic(text, kForm, parts[0], spec.topic));
  if (!absl::SimpleAtoi(parts[1], &spec.partitions) || spec.partitions < 1 || spec.partitions > kPartitionsMax)
    return Wrong(text, kForm, absl::StrCat("partitions must be 1 to ", kPartitionsMax));
  SLIP_RETURN_IF_ERROR(ReadBytes(text, kForm, parts[2], spec.bytes));
  return spec;
}

absl::StatusOr<CutSpec> ParseCutSpec(absl::string_view text) {
  constexpr absl::string_view kForm = "TOPIC:BYTES, such as demo:64M";
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  if (parts.size() != 2) return Wrong(text, kForm, "not two parts");
  CutSpec spec;
  SLIP_RETURN_IF_ERROR(ReadTopic(text, kForm, parts[0], spec.topic));
  SLIP_RETURN_IF_ERROR(ReadBytes(text, kForm, parts[1], spec.bytes));
  if (const std::optional<Doubt> doubt = DoubtAboutBytes(parts[1]))
    return absl::InvalidArgumentError(absl::StrCat("'", parts[1], "' ", doubt->AsError()));
  return spec;
}

}  // namespace slipstream
