#include "log/io/direct_alignment.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <bit>
#include <cstring>

namespace slipstream {
namespace {

// Debian 12's headers do not know STATX_DIOALIGN (Linux 6.1) yet.
constexpr unsigned kStatxDioAlign = 0x2000;
constexpr size_t kDioMemAlignAt = 152, kDioOffsetAlignAt = 156;

constexpr int kExt4Type = 0xEF53, kXfsType = 0x58465342;  // as statfs reports them

}  // namespace

std::optional<DirectAlignment> AskDirectAlignment(int descriptor) {
  struct statx info {};
  if (::statx(descriptor, "", AT_EMPTY_PATH, kStatxDioAlign, &info) != 0 || (info.stx_mask & kStatxDioAlign) == 0)
    return ProbeDirectAlignment(descriptor);

  const ByteSpan raw = std::as_bytes(std::span(&info, 1));
  DirectAlignment alignment;
  std::memcpy(&alignment.memory, raw.subspan(kDioMemAlignAt).data(), sizeof(alignment.memory));
  std::memcpy(&alignment.file, raw.subspan(kDioOffsetAlignAt).data(), sizeof(alignment.file));
  const auto usable = [](uint32_t value) { return std::has_single_bit(value) && value <= kDirectAlignmentMax; };
  if (!usable(alignment.memory) || !usable(alignment.file)) return std::nullopt;
  return alignment;
}

std::optional<DirectAlignment> ProbeDirectAlignment(int descriptor) {
  struct statfs info {};
  if (::fstatfs(descriptor, &info) != 0) return std::nullopt;
  if (info.f_type != kExt4Type && info.f_type != kXfsType) return std::nullopt;
  // Suits sectors of 512 and of 4096 bytes.
  return DirectAlignment{.file = kDirectAlignmentMax, .memory = kDirectAlignmentMax};
}

}  // namespace slipstream
