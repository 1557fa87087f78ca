// The port that a broker on the C interface would offer to clients. It responds to what is the embedder's job, and
// passes other requests to the broker's replication port. The broker leads orders-0, and coordinates one group.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

namespace slipstream::c_test {

class ClientPort {
 public:
  explicit ClientPort(const std::string& broker)
      : broker_port_(static_cast<uint16_t>(std::stoi(broker.substr(broker.rfind(':') + 1)))) {
    sockaddr_in own = Loopback(0);
    socklen_t length = sizeof own;
    if (::bind(listener_, AsAddress(own), length) != 0 || ::listen(listener_, SOMAXCONN) != 0 ||
        ::getsockname(listener_, AsAddress(own), &length) != 0)
      throw std::runtime_error("cannot listen");
    port_ = ntohs(own.sin_port);
    address_ = "127.0.0.1:" + std::to_string(port_);
    acceptor_ = std::thread([this] { Accept(); });
  }
  ~ClientPort() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
    for (std::thread& connection : connections_) connection.join();
    for (const int socket : sockets_) ::close(socket);
    ::close(listener_);
  }

  const char* address() const { return address_.c_str(); }

  std::atomic<size_t> committed_offset = 0, settings_error = 0, settings_requests = 0;
  std::atomic<bool> holds_settings_back = false;

 private:
  enum Api {
    kFetch = 1,
    kListOffsets = 2,
    kMetadata = 3,
    kOffsetFetch = 9,
    kListGroups = 16,
    kApiVersions = 18,
    kOffsetForLeaderEpoch = 23,
    kDescribeConfigs = 32
  };

  static sockaddr_in Loopback(uint16_t port) {
    return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  }
  static sockaddr* AsAddress(sockaddr_in& address) { return reinterpret_cast<sockaddr*>(&address); }
  static std::string Int16(size_t value) { return {static_cast<char>(value >> 8), static_cast<char>(value)}; }
  static std::string Int32(size_t value) { return Int16(value >> 16) + Int16(value); }
  static std::string Text(const std::string& text) { return Int16(text.size()) + text; }

  static std::optional<std::string> Receive(int socket) {
    uint32_t size = 0;
    if (::recv(socket, &size, sizeof size, MSG_WAITALL) != sizeof size) return std::nullopt;
    std::string frame(ntohl(size), '\0');
    if (::recv(socket, frame.data(), frame.size(), MSG_WAITALL) != std::ssize(frame)) return std::nullopt;
    return frame;
  }
  static bool Send(int socket, const std::string& frame) {
    const std::string bytes = Int32(frame.size()) + frame;
    return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
  }

  // In version 0. A newer request gets UNSUPPORTED_VERSION with it.
  static std::string ApiVersions(int version) {
    constexpr std::array<std::array<size_t, 3>, 8> kOffered = {{{kFetch, 4, 12},
                                                                {kListOffsets, 2, 5},
                                                                {kMetadata, 7, 7},
                                                                {kOffsetFetch, 2, 2},
                                                                {kListGroups, 0, 0},
                                                                {kApiVersions, 0, 0},
                                                                {kOffsetForLeaderEpoch, 2, 3},
                                                                {kDescribeConfigs, 1, 1}}};
    std::string response = Int16(version == 0 ? 0 : 35) + Int32(kOffered.size());
    for (const auto& [api, oldest, newest] : kOffered) response += Int16(api) + Int16(oldest) + Int16(newest);
    return response;
  }
  // In version 7.
  std::string Metadata() const {
    const std::string no_error = Int16(0), one_entry = Int32(1), broker = Int32(1), zero = Int32(0);
    const std::string brokers = one_entry + broker + Text("127.0.0.1") + Int32(port_) + Text("");
    const std::string replicas = one_entry + broker;
    const std::string partitions = one_entry + no_error + zero + broker + zero + replicas + replicas + zero;
    return zero + brokers + Text("c-tests") + broker + one_entry + no_error + Text("orders") + '\0' + partitions;
  }
  // In version 1.
  std::string DescribeConfigs() const {
    const std::string of_topic = {'\0', '\1', '\0'}, no_synonyms = Int32(0);  // not read-only, not sensitive
    std::string response = Int32(0) + Int32(1) + Int16(settings_error) + Text("") + '\2' + Text("orders") + Int32(9);
    for (const auto& [name, value] : {std::pair("max.message.bytes", "500"),
                                      {"retention.ms", "604800000"},
                                      {"remote.storage.enable", "true"},
                                      {"vendor.tiering", "on"}})
      response.append(Text(name)).append(Text(value)).append(of_topic).append(no_synonyms);
    // Sources 3 and 4: set for the cluster or the broker. 5: Kafka's default, or from log.roll.hours.
    for (const auto& [name, value, source] : {std::tuple("min.insync.replicas", "1", '\3'),
                                              {"flush.ms", "1", '\4'},
                                              {"flush.messages", "1", '\5'},
                                              {"segment.bytes", "9000000", '\4'},
                                              {"segment.ms", "3600000", '\5'}})
      response += Text(name) + Text(value) + '\0' + source + '\0' + no_synonyms;
    return response;
  }
  // In version 0.
  static std::string ListGroups() { return Int16(0) + Int32(1) + Text("billing") + Text("consumer"); }
  // In version 2. The group also reads a topic that nobody copies.
  std::string OffsetFetch() const {
    const std::string partitions = Int32(1) + Int32(0) + Int32(0) + Int32(committed_offset) + Text("note") + Int16(0);
    return Int32(2) + Text("orders") + partitions + Text("other") + partitions + Int16(0);
  }

  void Accept() {
    for (int client = 0; (client = ::accept(listener_, nullptr, nullptr)) >= 0;) {
      const int broker = ::socket(AF_INET, SOCK_STREAM, 0);
      sockets_.insert(sockets_.end(), {client, broker});
      connections_.emplace_back([this, client, broker] {
        sockaddr_in address = Loopback(broker_port_);
        if (::connect(broker, AsAddress(address), sizeof address) == 0) Serve(client, broker);
        ::shutdown(client, SHUT_RDWR);
      });
    }
  }
  void Serve(int client, int broker) {
    while (const std::optional<std::string> request = Receive(client)) {
      const char api = request->at(1), version = request->at(3);
      std::optional<std::string> response = request->substr(4, 4);  // the correlation id
      if (api == kApiVersions) {
        *response += ApiVersions(version);
      } else if (api == kMetadata) {
        *response += Metadata();
      } else if (api == kDescribeConfigs) {
        ++settings_requests;
        if (holds_settings_back) continue;
        *response += DescribeConfigs();
      } else if (api == kListGroups) {
        *response += ListGroups();
      } else if (api == kOffsetFetch) {
        *response += OffsetFetch();
      } else {
        response = Send(broker, *request) ? Receive(broker) : std::nullopt;
      }
      if (!response || !Send(client, *response)) return;
    }
  }

  const uint16_t broker_port_;
  const int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  uint16_t port_ = 0;
  std::string address_;
  std::vector<int> sockets_;
  std::vector<std::thread> connections_;
  std::thread acceptor_;
};

}  // namespace slipstream::c_test
