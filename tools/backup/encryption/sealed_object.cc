#include "tools/backup/encryption/sealed_object.h"

#include <absl/strings/str_cat.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <memory>

#include "log/base/status.h"
#include "session/security/openssl_types.h"
#include "tools/backup/store/object_content.h"

namespace slipstream {
namespace {

constexpr size_t kSealBytesPerBlock = kSealSaltBytes + kSealTagBytes, kSealNonceBytes = 12;

using BlockCipher = std::unique_ptr<EVP_CIPHER_CTX, OpenSslFree<EVP_CIPHER_CTX_free>>;

unsigned char* AsUnsignedChars(char* bytes) { return reinterpret_cast<unsigned char*>(bytes); }
const unsigned char* AsUnsignedChars(const char* bytes) { return reinterpret_cast<const unsigned char*>(bytes); }

absl::Status OpenSslFailsAt(absl::string_view algorithm) {
  ERR_clear_error();
  return absl::InternalError(absl::StrCat("OpenSSL fails at ", algorithm, ", which an encrypted backup needs"));
}

absl::StatusOr<BlockCipher> CipherOfObject(const Secret& key, absl::string_view name, absl::string_view salt,
                                           bool seals) {
  std::array<char, kCipherKeyBytes> own{};
  SLIP_RETURN_IF_ERROR(DeriveKey(key, salt, name, own));
  BlockCipher cipher(EVP_CIPHER_CTX_new());
  const bool is_ready =
      cipher != nullptr && EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, AsUnsignedChars(own.data()),
                                             nullptr, seals ? 1 : 0) == 1;
  OPENSSL_cleanse(own.data(), own.size());
  if (!is_ready) return OpenSslFailsAt("AES-256-GCM");
  return cipher;
}

// These return false if OpenSSL fails.
bool BeginSealedBlock(const BlockCipher& cipher, uint64_t number) {
  std::array<unsigned char, kSealNonceBytes> nonce{};
  for (size_t i = 0; i < sizeof(number); ++i) nonce[kSealNonceBytes - 1 - i] = static_cast<uint8_t>(number >> (8 * i));
  return EVP_CipherInit_ex(cipher.get(), nullptr, nullptr, nullptr, nonce.data(), /*enc=*/-1) == 1;
}

bool PassThroughCipher(const BlockCipher& cipher, absl::string_view bytes, char* into) {
  int written = 0;
  return bytes.empty() || EVP_CipherUpdate(cipher.get(), AsUnsignedChars(into), &written, AsUnsignedChars(bytes.data()),
                                           static_cast<int>(bytes.size())) == 1;
}

bool EndSealedBlock(const BlockCipher& cipher) {
  std::array<unsigned char, EVP_MAX_BLOCK_LENGTH> nothing{};  // GCM holds no bytes back
  int written = 0;
  return EVP_CipherFinal_ex(cipher.get(), nothing.data(), &written) == 1;
}

// Returns false if the tag is wrong. `into` has zeros then.
bool UnsealBlock(const BlockCipher& cipher, uint64_t number, absl::string_view block, char* into) {
  const absl::string_view content = block.substr(kSealSaltBytes, block.size() - kSealBytesPerBlock);
  std::array<char, kSealTagBytes> tag{};
  block.copy(tag.data(), tag.size(), block.size() - tag.size());
  if (BeginSealedBlock(cipher, number) && PassThroughCipher(cipher, content, into) &&
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kSealTagBytes, tag.data()) == 1 &&
      EndSealedBlock(cipher))
    return true;
  ERR_clear_error();
  std::fill_n(into, content.size(), '\0');
  return false;
}

absl::Status SealedObjectIsCutOff() { return absl::DataLossError("it is truncated"); }

}  // namespace

uint64_t UnsealedSize(uint64_t sealed_bytes) {
  const uint64_t last = std::max<uint64_t>(sealed_bytes % kSealedBlockBytes, kSealBytesPerBlock);
  return sealed_bytes / kSealedBlockBytes * kContentBytesPerBlock + last - kSealBytesPerBlock;
}

SealedSpan BlocksOfContent(uint64_t position, uint64_t size) {
  const uint64_t first = position / kContentBytesPerBlock;
  const uint64_t end = (position + size + kContentBytesPerBlock - 1) / kContentBytesPerBlock;
  return {first * kSealedBlockBytes, (end - first) * kSealedBlockBytes};
}

absl::Status SealPieces(const Secret& key, absl::string_view name, std::span<const absl::string_view> pieces,
                        absl::FunctionRef<char*(size_t bytes)> take_block) {
  std::string salt(kSealSaltBytes, '\0');
  SLIP_RETURN_IF_ERROR(FillRandomly(salt));
  SLIP_ASSIGN_OR_RETURN(const BlockCipher cipher, CipherOfObject(key, name, salt, /*seals=*/true));
  const uint64_t size = SizeOfPieces(pieces);
  auto next_piece = pieces.begin();
  absl::string_view piece;
  for (uint64_t number = 0; number <= size / kContentBytesPerBlock; ++number) {
    size_t left = std::min<uint64_t>(size - number * kContentBytesPerBlock, kContentBytesPerBlock);
    char* at = std::ranges::copy(salt, take_block(left + kSealBytesPerBlock)).out;
    bool works = BeginSealedBlock(cipher, number);
    while (works && left > 0) {
      if (piece.empty()) piece = *next_piece++;
      const absl::string_view part = piece.substr(0, left);
      works = PassThroughCipher(cipher, part, at);
      piece.remove_prefix(part.size());
      at += part.size();
      left -= part.size();
    }
    if (!works || !EndSealedBlock(cipher) ||
        EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kSealTagBytes, at) != 1)
      return OpenSslFailsAt("AES-256-GCM");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> SealText(const Secret& key, absl::string_view name, absl::string_view content) {
  std::string sealed;
  const auto take_block = [&sealed](size_t bytes) {
    sealed.resize(sealed.size() + bytes);
    return &sealed[sealed.size() - bytes];
  };
  SLIP_RETURN_IF_ERROR(SealPieces(key, name, {&content, 1}, take_block));
  return sealed;
}

absl::StatusOr<std::string> UnsealText(const Secret& key, absl::string_view name, absl::string_view sealed) {
  if (sealed.size() % kSealedBlockBytes < kSealBytesPerBlock) return SealedObjectIsCutOff();
  std::string content(UnsealedSize(sealed.size()), '\0');
  SLIP_RETURN_IF_ERROR(UnsealRange(key, name, sealed, 0, content));
  return content;
}

absl::Status UnsealRange(const Secret& key, absl::string_view name, absl::string_view blocks, uint64_t position,
                         std::span<char> into) {
  if (blocks.size() < kSealBytesPerBlock) return SealedObjectIsCutOff();
  const absl::string_view salt = blocks.substr(0, kSealSaltBytes);
  SLIP_ASSIGN_OR_RETURN(const BlockCipher cipher, CipherOfObject(key, name, salt, /*seals=*/false));
  std::string partly_wanted;
  size_t skipped = position % kContentBytesPerBlock;
  for (uint64_t number = position / kContentBytesPerBlock; blocks.size() >= kSealBytesPerBlock; ++number) {
    const absl::string_view block = blocks.substr(0, kSealedBlockBytes);
    blocks.remove_prefix(block.size());
    const size_t size = block.size() - kSealBytesPerBlock;
    const bool is_all_wanted = skipped == 0 && size <= into.size();
    if (!is_all_wanted) partly_wanted.resize(size);
    if (block.substr(0, kSealSaltBytes) != salt ||
        !UnsealBlock(cipher, number, block, is_all_wanted ? into.data() : partly_wanted.data()))
      return absl::DataLossError(absl::StrCat("the ", block.size(), " bytes at position ", number * kSealedBlockBytes,
                                              " differ from the bytes that were stored under this name"));
    into = into.subspan(is_all_wanted ? size : partly_wanted.copy(into.data(), into.size(), std::min(skipped, size)));
    skipped = 0;
  }
  return into.empty() ? absl::OkStatus() : SealedObjectIsCutOff();
}

absl::Status DeriveKey(const Secret& key, absl::string_view salt, absl::string_view purpose, std::span<char> into) {
  const std::unique_ptr<EVP_KDF, OpenSslFree<EVP_KDF_free>> hkdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr));
  const std::unique_ptr<EVP_KDF_CTX, OpenSslFree<EVP_KDF_CTX_free>> context(EVP_KDF_CTX_new(hkdf.get()));
  const auto bytes = [](const char* name, absl::string_view value) {
    return OSSL_PARAM_construct_octet_string(name, const_cast<char*>(value.data()), value.size());
  };
  std::string digest = "SHA256";
  const std::array parameters = {OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
                                 bytes(OSSL_KDF_PARAM_KEY, key.Reveal()), bytes(OSSL_KDF_PARAM_SALT, salt),
                                 bytes(OSSL_KDF_PARAM_INFO, purpose), OSSL_PARAM_construct_end()};
  if (key.empty() || context == nullptr ||
      EVP_KDF_derive(context.get(), AsUnsignedChars(into.data()), into.size(), parameters.data()) != 1)
    return OpenSslFailsAt("HKDF");
  return absl::OkStatus();
}

absl::Status FillRandomly(std::span<char> into) {
  if (RAND_bytes(AsUnsignedChars(into.data()), static_cast<int>(into.size())) == 1) return absl::OkStatus();
  return OpenSslFailsAt("random numbers");
}

}  // namespace slipstream
