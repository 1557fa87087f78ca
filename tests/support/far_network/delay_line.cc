// Delays the IPv4 packets of a tun device. delay_line.py compiles and runs it, and sets up the routes.
//
// usage: delay_line DEVICE FILE
//
// A packet to A.B.C.HOST comes back after that host's delay, with source and destination address swapped. So a client
// of A.B.C.HOST reaches a server on its own address, and the server's packets take the same way back. FILE holds a
// struct Shared. The program prints one line when the device exists, and ends when its standard input is closed.

#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <random>
#include <span>
#include <string_view>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kHosts = 16;
constexpr size_t kPorts = 65536;
constexpr size_t kOffloadHeaderBytes = 10;  // struct virtio_net_hdr, whose header does not compile as C++
constexpr size_t kIpHeaderBytesMin = 20;
constexpr size_t kTcpHeaderBytesMin = 20;
constexpr size_t kProtocolAt = 9;
constexpr size_t kSourceAt = 12;
constexpr size_t kDestinationAt = 16;
constexpr size_t kAddressBytes = 4;
constexpr size_t kSegmentBytes = 1500;
constexpr uint64_t kMillion = 1'000'000;
constexpr int kReadsInARowMax = 32;  // so that a burst does not hold up packets that are due

// delay_line.py maps the same file.
struct Shared {
  std::array<std::atomic<uint64_t>, kHosts> one_way_us;
  std::array<std::atomic<uint64_t>, kHosts> bytes_per_second;  // 0: no limit
  std::array<std::atomic<uint64_t>, kHosts> lost_per_million;
  std::array<std::atomic<uint64_t>, kPorts> sent_bytes;  // TCP payload, counted when it arrives
  std::array<std::atomic<uint64_t>, kPorts> received_bytes;
};

struct Packet {
  Clock::time_point due;
  std::vector<uint8_t> bytes;  // the offload header, then the IP packet
};

class DelayLine {
 public:
  DelayLine(int device, Shared& shared) : device_(device), shared_(shared) {}

  void Run() {
    std::array<pollfd, 2> files = {{{device_, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
    while (files[1].revents == 0) {
      ReadPackets();
      const Clock::time_point next = DeliverDuePackets();
      const int64_t wait_ns = std::max<int64_t>(0, std::chrono::nanoseconds(next - Clock::now()).count());
      const timespec timeout = {wait_ns / std::nano::den, wait_ns % std::nano::den};
      ppoll(files.data(), files.size(), &timeout, nullptr);
    }
  }

 private:
  void ReadPackets() {
    for (int reads = 0; reads < kReadsInARowMax; ++reads) {
      const ssize_t size = read(device_, buffer_.data(), buffer_.size());
      if (size < static_cast<ssize_t>(kOffloadHeaderBytes + kIpHeaderBytesMin)) return;
      uint8_t* ip = &buffer_[kOffloadHeaderBytes];
      const size_t host = ip[kDestinationAt + kAddressBytes - 1];
      if (ip[0] >> 4 != 4 || host >= kHosts || IsLost(host, size)) continue;
      // The checksums are sums, so the swap does not change them.
      std::swap_ranges(ip + kSourceAt, ip + kSourceAt + kAddressBytes, ip + kDestinationAt);
      const std::chrono::microseconds delay(shared_.one_way_us[host].load());
      queues_[host].push_back({Transmit(host, size) + delay, {buffer_.begin(), buffer_.begin() + size}});
    }
  }

  // A packet stands for several segments, and is lost as a whole if one of them is.
  bool IsLost(size_t host, size_t bytes) {
    return random_() % kMillion < shared_.lost_per_million[host] * (1 + bytes / kSegmentBytes);
  }

  // Returns when the host's line has sent the packet, after all earlier ones.
  Clock::time_point Transmit(size_t host, size_t bytes) {
    const uint64_t rate = shared_.bytes_per_second[host];
    if (rate == 0) return Clock::now();
    const std::chrono::nanoseconds duration(bytes * std::nano::den / rate);
    return free_from_[host] = std::max(free_from_[host], Clock::now()) + duration;
  }

  // Returns when to call it again.
  Clock::time_point DeliverDuePackets() {
    const Clock::time_point now = Clock::now();
    Clock::time_point next = now + std::chrono::seconds(1);
    for (std::deque<Packet>& queue : queues_) {
      for (; !queue.empty() && queue.front().due <= now; queue.pop_front()) {
        const std::span<const uint8_t> bytes = queue.front().bytes;
        Count(bytes.subspan(kOffloadHeaderBytes));
        if (write(device_, bytes.data(), bytes.size()) < 0) std::perror("delay_line: a packet is lost");
      }
      if (!queue.empty()) next = std::min(next, queue.front().due);
    }
    return next;
  }

  void Count(std::span<const uint8_t> ip) {
    const size_t ip_header_bytes = (ip[0] & 15U) * 4;
    if (ip[kProtocolAt] != IPPROTO_TCP || ip.size() < ip_header_bytes + kTcpHeaderBytesMin) return;
    const std::span<const uint8_t> tcp = ip.subspan(ip_header_bytes);
    const size_t payload_bytes = tcp.size() - (tcp[12] >> 4U) * 4;
    shared_.sent_bytes[tcp[0] << 8U | tcp[1]] += payload_bytes;
    shared_.received_bytes[tcp[2] << 8U | tcp[3]] += payload_bytes;
  }

  const int device_;
  Shared& shared_;
  std::array<std::deque<Packet>, kHosts> queues_;
  std::array<Clock::time_point, kHosts> free_from_ = {};
  std::mt19937_64 random_{std::random_device()()};
  std::array<uint8_t, kOffloadHeaderBytes + 65536> buffer_ = {};
};

// Returns -1 on an error. With offloading a packet has up to 64 KiB, as with a network card, and needs no checksum.
int CreateDevice(std::string_view name) {
  const int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  ifreq request = {};
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR;
  if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) return -1;
  return ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4) == 0 ? device : -1;
}

int Fail(const char* what) {
  std::perror(what);
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fputs("usage: delay_line DEVICE FILE\n", stderr);
    return 2;
  }
  const int file = open(argv[2], O_RDWR);
  if (file < 0) return Fail(argv[2]);
  void* shared = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) return Fail(argv[2]);
  const int device = CreateDevice(argv[1]);
  if (device < 0) return Fail("delay_line: cannot create the tun device");
  std::puts("ready");
  std::fflush(stdout);
  DelayLine(device, *static_cast<Shared*>(shared)).Run();
  return 0;
}
