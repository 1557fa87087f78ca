// The flags of `slipstream follow`, as they were written.
#pragma once

#include <string>
#include <vector>

namespace slipstream {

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
};

}  // namespace slipstream
