// `slipstream mirror translate`: reads offsets of the source from stdin, and prints those of the target.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>

#include <string>
#include <vector>

namespace slipstream {

struct TranslateFlags {
  std::string config;          // the file of the mirror
  std::string source, target;  // HOST:PORT lists; with `config` they choose a flow
  std::string source_config, target_config;
  std::string topic;  // of Flink's text
  std::string topic_prefix;
  std::vector<std::string> renames, properties;
  std::string timeout = "30s";
  bool allows_repeats = false, without_source = false;
};

void AddTranslateFlags(CLI::App& command, TranslateFlags& flags);
// Prints all offsets, or none.
absl::Status RunTranslate(const TranslateFlags& flags);

}  // namespace slipstream
