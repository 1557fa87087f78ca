#include "session/security/secret.h"

#include <openssl/crypto.h>
#include <sys/mman.h>

#include <array>
#include <cstring>
#include <new>

namespace slipstream {

namespace {

// memcpy leaves the last bytes that it has copied in vector registers, which little else uses, and core files have the
// registers of each thread. Which of them it uses depends on the size.
void OverwriteCopyRegisters() {
  static constexpr std::array<char, 2048> kZeros{};
  std::array<char, kZeros.size()> into{};
  void* (*volatile const copy)(void*, const void*, size_t) = std::memcpy;  // or the compiler would leave it out
  for (size_t size = 64; size <= kZeros.size(); size *= 2) copy(into.data(), kZeros.data(), size);
}

}  // namespace

struct Secret::Pages {
  explicit Pages(absl::string_view text) : size(text.size()) {
    void* const mapped = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mapped == MAP_FAILED) throw std::bad_alloc();
    (void)::madvise(mapped, size, MADV_DONTDUMP);
    begin = static_cast<char*>(mapped);
    std::memcpy(begin, text.data(), size);
  }
  ~Pages() {
    OPENSSL_cleanse(begin, size);
    ::munmap(begin, size);
  }
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;

  char* begin = nullptr;
  size_t size;
};

Secret::Secret(absl::string_view text) {
  if (!text.empty()) pages_ = std::make_shared<const Pages>(text);
}

absl::string_view Secret::Reveal() const { return empty() ? "" : absl::string_view(pages_->begin, pages_->size); }

void Wipe(std::string& text) {
  text.resize(text.capacity());
  OPENSSL_cleanse(text.data(), text.size());
  text.clear();
  OverwriteCopyRegisters();
}

void Wipe(std::vector<std::byte>& bytes) {
  bytes.resize(bytes.capacity());
  OPENSSL_cleanse(bytes.data(), bytes.size());
  bytes.clear();
}

}  // namespace slipstream
