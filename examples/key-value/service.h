// What all parts of the service share.
#pragma once

#include <slipstream/node.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

namespace key_value {

using namespace std::chrono_literals;
using slipstream::Node, slipstream::Replicas;
using Clock = std::chrono::steady_clock;

inline const Node::Partition kValues{"values", 0};
inline constexpr auto kCallTimeout = 3s;  // then the client asks another node

// A request is its id, a command and its arguments. A response is one of the words below and a text.
using Message = std::vector<std::string>;
inline const std::string kDone = "done", kFailed = "failed";
inline const std::string kRetry = "retry";  // it may work later, or on another node

inline Message ToResponse(const Node::Status& status, const std::string& result = "") {
  switch (status.code) {
    case Replicas::Code::kOk: return {kDone, result};
    case Replicas::Code::kUnavailable:
    case Replicas::Code::kTimeout:
    case Replicas::Code::kClosed: return {kRetry, status.message};
    default: return {kFailed, status.message};
  }
}

inline void Log(const std::string& line) { std::fprintf(stderr, "key_value: %s\n", line.c_str()); }

// Ends the process without destructors, since other threads still run.
[[noreturn]] inline void Exit(int code, const std::string& why) {
  Log(why);
  std::_Exit(code);
}

}  // namespace key_value
