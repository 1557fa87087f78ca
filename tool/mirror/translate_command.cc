#include "tool/mirror/translate_command.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "log/status.h"
#include "mirror/offset_translator.h"
#include "settings/printable.h"
#include "tool/common_flags.h"
#include "tool/exit_code.h"
#include "tool/mirror/mirror_settings.h"
#include "tool/output/amounts.h"
#include "tool/output/print.h"
#include "tool/rename_flag.h"
#include "tool/run_events.h"
#include "tool/run_main.h"
#include "tool/status/progress_printer.h"
#include "tool/wipe_freed_memory.h"

namespace slipstream {
namespace {

using SparkOffsets = OffsetTranslator::Offsets;  // -1 is the latest offset, and -2 the earliest

absl::StatusOr<SparkOffsets> ReadSparkOffsets() {
  const auto refuse = [](const auto&... what) {
    return absl::InvalidArgumentError(
        absl::StrCat("stdin ", what..., R"(; offsets are written as {"orders":{"0":1200}})"));
  };
  if (::isatty(STDIN_FILENO) != 0) return refuse("is a terminal, not a file");
  const nlohmann::json topics = nlohmann::json::parse(std::cin, nullptr, /*allow_exceptions=*/false);
  if (!topics.is_object()) return refuse("is not one JSON object");
  SparkOffsets offsets;
  for (const auto& [topic, partitions] : topics.get_ref<const nlohmann::json::object_t&>()) {
    if (!ValidateTopicName(topic).ok() || !partitions.is_object())
      return refuse("has no topic with partitions at '", Printable(topic), "'");
    for (const auto& [key, offset] : partitions.get_ref<const nlohmann::json::object_t&>()) {
      int32_t number = -1;
      if (!absl::SimpleAtoi(key, &number) || number < 0)
        return refuse("has partition '", Printable(key), "' in topic ", topic);
      if (!offset.is_number_integer() || offset.get<int64_t>() < (offset.is_number_unsigned() ? 0 : -2))
        return refuse("has offset ", Printable(offset.dump()), " for ", topic, "-", number);
      offsets[{topic, number}] = {offset.get<int64_t>()};
    }
  }
  return offsets;
}

absl::StatusOr<MirrorConfig> ReadTranslatedClusters(const TranslateFlags& flags) {
  const WipeFreedMemory wipe;
  MirrorConfig config;
  const ClientOptions source{ClusterRole::kSource, flags.source_config, flags.properties};
  const ClientOptions target{ClusterRole::kTarget, flags.target_config, flags.properties};
  SLIP_RETURN_IF_ERROR(flags.source.empty() ? RefuseOtherProperties(flags.properties, {target.role})
                                            : ReadCluster(flags.source, source, config.source));
  SLIP_RETURN_IF_ERROR(ReadCluster(flags.target, target, config.target));
  SLIP_ASSIGN_OR_RETURN(config.names, ReadRenameFlags(flags.renames, flags.topic_prefix));
  return config;
}

absl::Status PrintTranslated(const SparkOffsets& offsets, const OffsetTranslator::Places& places,
                             const TopicRenaming& names, const TranslateFlags& flags) {
  nlohmann::json translated = nlohmann::json::object();
  size_t failed = 0;
  for (const auto& [name, offset] : offsets) {
    const absl::StatusOr<TargetPlace> place = offset < Offset{0} ? TargetPlace{offset, true} : places.at(name);
    const std::string what = absl::StrCat(name.ToString(), ", offset ", offset.value, ": ");
    if (!place.ok())
      PrintTrouble(absl::StrCat(what, place.status().message()));
    else if (!place->is_exact)
      PrintTrouble(what + (flags.allows_repeats
                               ? "a consumer may read some records again"
                               : "its exact place is not known; --allow-repeats gives one that skips no record"));
    if (place.ok() && (place->is_exact || flags.allows_repeats))
      translated[names.Of(name.topic)][absl::StrCat(name.partition)] = place->offset.value;
    else
      ++failed;
  }
  if (failed > 0)
    return absl::FailedPreconditionError(Counted(failed, "offset is", "offsets are") +
                                         " not translated, so none is printed");
  PrintTo(stdout, "{}\n", translated.dump());
  return absl::OkStatus();
}

asio::awaitable<absl::Status> OpenAndTranslate(OffsetTranslator& translator, const SparkOffsets& offsets,
                                               const TopicRenaming& names, const TranslateFlags& flags) {
  absl::Status result = CannotStart(co_await translator.Open());
  if (result.ok()) {
    SparkOffsets real = offsets;
    std::erase_if(real, [](const auto& each) { return each.second < Offset{0}; });
    const OffsetTranslator::Places places = co_await translator.Translate(std::move(real), TimeLimit(flags.timeout));
    result = PrintTranslated(offsets, places, names, flags);
  }
  translator.Close();
  co_return result;
}

}  // namespace

void AddTranslateFlags(CLI::App& command, TranslateFlags& flags) {
  CLI::Option* const source =
      AddTextFlag(command, "--source", flags.source, "HOST:PORT of the mirror's source; leave it out if that is lost");
  AddTextFlag(command, "--target", flags.target, "HOST:PORT of the mirror's target")->required();
  AddPathFlag(command, "--source-config", flags.source_config, "file that says how to connect to the source")
      ->needs(source);
  AddPathFlag(command, "--target-config", flags.target_config, "file that says how to connect to the target");
  AddListFlag(command, "--property", flags.properties, kPropertyOfTwoClusters);
  AddTextFlag(command, "--topic-prefix", flags.topic_prefix, "the mirror's prefix; the output has the target's names");
  AddRenameFlag(command, flags.renames);
  command.add_flag("--allow-repeats", flags.allows_repeats,
                   "where the exact offset is not known, print an earlier one instead of failing");
  command.add_option("--timeout", flags.timeout, "how long to wait for a mirror that has not copied an offset yet")
      ->check(TimeLimitCheck())
      ->capture_default_str();
}

absl::Status RunTranslate(const TranslateFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const MirrorConfig config, WithExitCode(ReadTranslatedClusters(flags), ExitCode::kUsage));
  SLIP_ASSIGN_OR_RETURN(const SparkOffsets offsets, WithExitCode(ReadSparkOffsets(), ExitCode::kUsage));
  std::vector<std::string> topics;
  for (const auto& [name, offset] : offsets)
    if (topics.empty() || topics.back() != name.topic) topics.push_back(name.topic);
  if (config.names.has_rules()) SLIP_RETURN_IF_ERROR(RenameAll(config.names, topics).status());
  asio::io_context io(1);
  const MirrorNotices notice = PrintNoticeLine;
  OffsetTranslator translator(io, config, notice);
  return RunMain(io, OpenAndTranslate(translator, offsets, config.names, flags));
}

}  // namespace slipstream
