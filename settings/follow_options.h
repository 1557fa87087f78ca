// The flags of `slipstream follow`, as they were written.
#pragma once

#include <string>
#include <vector>

namespace slipstream {

// What messages call the options. The library has other names for them than the program.
struct FollowOptionNames {
  const char* bootstrap_server = "--bootstrap-server";
  const char* topics = "--topic";
  const char* log_dirs = "--log-dir";
  const char* properties = "--property";
  const char* help = "--help-all";
};

struct FollowOptions {
  std::string bootstrap_server;
  std::vector<std::string> topics;
  std::vector<std::string> log_dirs;
  std::string until;             // "" or "caught-up"
  std::string timeout;           // of that; "": none
  std::string format = "human";  // or "json"
  std::string throttle;          // "" or bytes per second
  std::string config;            // a properties file
  std::vector<std::string> properties;
  std::string http;  // "" or HOST:PORT of the status page
  std::vector<std::string> accept_keys;
  std::vector<std::string> exclude;
  std::string on_gap;  // "", "continue" or a value of gap.policy
  bool dry_run = false;
  bool reads_variables = false;  // SLIPSTREAM_*, which only the program does
  FollowOptionNames names = {};
};

}  // namespace slipstream
