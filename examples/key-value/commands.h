// The commands that clients and operators send to a node.
#pragma once

#include <optional>

#include "service.h"

namespace key_value {

struct Call {
  std::string id;
  Message arguments;  // after the command's name
};

struct Command {
  std::string name;
  std::string arguments;  // for the help
  size_t arguments_min = 0, arguments_max = 0;
  std::string help;
  Message (*run)(Node& node, const Call& call) = nullptr;
};

const std::vector<Command>& AllCommands();
// Returns nullptr if the request names no command, or has the wrong number of arguments.
const Command* FindCommand(const Message& request);

// Splits "a,b,c".
std::vector<std::string> SplitAtCommas(const std::string& list);
// Returns nullopt unless the whole text is a number from 1 to `max`.
std::optional<int32_t> ParseNumber(const std::string& text, int32_t max);

}  // namespace key_value
