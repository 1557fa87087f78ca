#include "log/record/crc32c.h"

#include <isa-l/crc.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

#include <algorithm>
#include <array>

#include "log/base/check.h"

namespace slipstream {
namespace {

// Polynomials over GF(2) modulo the CRC's own, as the CRC has them: the top bit is x^0.
constexpr uint32_t kPolynomial = 0x82F63B78;
constexpr uint32_t kOne = 1U << 31;

constexpr uint32_t Product(uint32_t a, uint32_t b) {
  uint32_t product = 0;
  for (uint32_t bit = kOne; bit != 0; bit >>= 1) {
    if ((a & bit) != 0) product ^= b;
    b = (b & 1) != 0 ? (b >> 1) ^ kPolynomial : b >> 1;
  }
  return product;
}

// x^(8 * 2^i) at i: what 2^i zero bytes behind a message multiply its CRC with.
constexpr std::array<uint32_t, 64> kZeroBytes = [] {
  std::array<uint32_t, 64> powers{};
  uint32_t power = kOne >> 8;  // x^8
  for (uint32_t& each : powers) {
    each = power;
    power = Product(power, power);
  }
  return powers;
}();

// ISA-L's AVX-512 code leaves the upper halves of the vector registers in use. The next SSE instruction anywhere then
// takes 200 ns, longer than the CRC of a small batch.
#ifdef __x86_64__
[[gnu::target("avx"), gnu::noinline]] void ClearUpperHalvesWithAvx() { _mm256_zeroupper(); }
void ClearUpperHalves() {
  if (__builtin_cpu_supports("avx")) ClearUpperHalvesWithAvx();
}
#else
void ClearUpperHalves() {}
#endif

}  // namespace

uint32_t Crc32c(ByteSpan bytes, uint32_t crc) {
  // ISA-L keeps the raw register: Kafka's CRC inverts it before and after. Its length is an int.
  uint32_t state = ~crc;
  while (!bytes.empty()) {
    const size_t part = std::min<size_t>(bytes.size(), 1 << 30);
    auto* data = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(bytes.data()));  // ISA-L reads only
    state = crc32_iscsi(data, static_cast<int>(part), state);
    bytes = bytes.subspan(part);
  }
  ClearUpperHalves();
  return ~state;
}

// CRCs are linear: the difference that the beginning makes is carried over the rest as if that were zeros.
uint32_t Crc32cWithNewBeginning(uint32_t crc, ByteSpan before, ByteSpan after, uint64_t rest_bytes) {
  SLIP_CHECK_EQ(before.size(), after.size());
  uint32_t difference = Crc32c(before) ^ Crc32c(after);
  for (size_t i = 0; rest_bytes != 0; ++i, rest_bytes >>= 1)
    if ((rest_bytes & 1) != 0) difference = Product(difference, kZeroBytes[i]);
  return crc ^ difference;
}

}  // namespace slipstream
