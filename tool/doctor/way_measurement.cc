#include "tool/doctor/way_measurement.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "session/link_width.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {
namespace {

// Takes the fastest of five small requests, since a busy broker or machine delays single ones.
asio::awaitable<std::optional<std::chrono::nanoseconds>> MeasureRoundTrip(Connection& connection) {
  constexpr int kSamples = 5;
  MetadataRequest request;
  request.topics.emplace();  // none
  auto fastest = std::chrono::nanoseconds::max();
  for (int i = 0; i < kSamples; ++i) {
    MetadataResponse response;
    const auto began = std::chrono::steady_clock::now();
    const absl::Status called = co_await connection.Call(request, response);
    if (!called.ok()) co_return std::nullopt;
    fastest = std::min<std::chrono::nanoseconds>(fastest, std::chrono::steady_clock::now() - began);
  }
  co_return fastest;
}

asio::awaitable<std::optional<BrokerBuffers>> ReadBuffers(Admin& cluster, BrokerId broker) {
  BrokerBuffers buffers;
  std::map<std::string, int64_t*> wanted;
  wanted["socket.send.buffer.bytes"] = &buffers.send_bytes;
  wanted["socket.receive.buffer.bytes"] = &buffers.receive_bytes;
  wanted["replica.socket.receive.buffer.bytes"] = &buffers.replica_receive_bytes;
  wanted["num.replica.fetchers"] = &buffers.replica_fetchers;
  std::vector<std::string> keys;
  for (const auto& [key, value] : wanted) keys.push_back(key);
  absl::StatusOr<std::map<std::string, std::string>> values = co_await cluster.DescribeBroker(broker, std::move(keys));
  if (!values.ok()) co_return std::nullopt;
  for (const auto& [key, value] : wanted)
    if (!absl::SimpleAtoi((*values)[key], value)) co_return std::nullopt;
  co_return buffers;
}

void ReadLastNumber(const char* path, int64_t& last) {
  std::ifstream file(path);
  for (int64_t number = 0; file >> number;) last = number;
}

}  // namespace

asio::awaitable<WayToBroker> MeasureWay(Connection& connection, Admin& cluster, BrokerId broker) {
  WayToBroker way;
  way.round_trip = co_await MeasureRoundTrip(connection);
  if (way.round_trip && LinkWidth::IsLong(*way.round_trip)) way.buffers = co_await ReadBuffers(cluster, broker);
  co_return way;
}

SystemBuffers ReadSystemBuffers() {
  SystemBuffers buffers;
  ReadLastNumber("/proc/sys/net/ipv4/tcp_rmem", buffers.tcp_rmem_max);
  ReadLastNumber("/proc/sys/net/ipv4/tcp_wmem", buffers.tcp_wmem_max);
  ReadLastNumber("/proc/sys/net/core/rmem_max", buffers.rmem_max);
  return buffers;
}

}  // namespace slipstream
