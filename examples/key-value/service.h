// What all parts of the service share.
#pragma once

#include <slipstream/replicas.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace key_value {

using namespace std::chrono_literals;
using slipstream::Replicas;
using Clock = std::chrono::steady_clock;

inline const std::string kClusterId = "key-value";
inline const Replicas::Partition kPartition{"values", 0};

using RequestId = int64_t;  // 63 random bits, which the client repeats in each retry

// A request is its id, a command and its arguments. A response is one of the words below and a text.
using Message = std::vector<std::string>;
inline const std::string kDone = "done", kFailed = "failed";
inline const std::string kRetry = "retry";           // it may work later
inline const std::string kOtherNode = "other node";  // this node is not the leader, or not the controller
// Between a member and the controller, each followed by the library's bytes.
inline const std::string kReport = "report", kReply = "reply";

using Respond = std::function<void(Message response)>;  // called once, on any thread

inline Message ToResponse(const Replicas::Status& status, const std::string& result = "") {
  switch (status.code) {
    case Replicas::Code::kOk: return {kDone, result};
    case Replicas::Code::kNotLeader:
    case Replicas::Code::kClosed: return {kOtherNode, status.message};
    case Replicas::Code::kUnavailable:
    case Replicas::Code::kNotEnoughReplicas:
    case Replicas::Code::kStale:
    case Replicas::Code::kTimeout: return {kRetry, status.message};
    default: return {kFailed, status.message};
  }
}

inline std::string AsString(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

inline void Log(const std::string& line) { std::fprintf(stderr, "key_value: %s\n", line.c_str()); }

// Ends the process without destructors, since other threads still run.
[[noreturn]] inline void Exit(int code, const std::string& why) {
  Log(why);
  std::_Exit(code);
}

}  // namespace key_value
