// Encrypts and authenticates the content of an object, in blocks that can each be read without the others.
// docs/reference/backup-format.md has the layout. Any thread may call these functions.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <span>
#include <string>

#include "session/security/secret.h"

namespace slipstream {

// A block has the object's salt, a part of the content, and a tag. Only the last block is shorter, and it always is.
inline constexpr size_t kSealedBlockBytes = 16 << 10, kSealSaltBytes = 16, kSealTagBytes = 16;
inline constexpr size_t kContentBytesPerBlock = kSealedBlockBytes - kSealSaltBytes - kSealTagBytes;
inline constexpr size_t kCipherKeyBytes = 32;

// Returns the size of the content of a stored object.
uint64_t UnsealedSize(uint64_t sealed_bytes);

// The whole blocks that hold a part of the content. The object may end within the last one.
struct SealedSpan {
  uint64_t position = 0, size = 0;
};
SealedSpan BlocksOfContent(uint64_t position, uint64_t size);

// Each call uses a new salt, and so a key of its own. `take_block` returns the memory for the next block.
absl::Status SealPieces(const Secret& key, absl::string_view name, std::span<const absl::string_view> pieces,
                        absl::FunctionRef<char*(size_t bytes)> take_block);
absl::StatusOr<std::string> SealText(const Secret& key, absl::string_view name, absl::string_view content);

// kDataLoss, for both: the bytes are changed or cut off, or were sealed with another key or name. The message continues
// "NAME is damaged: ".
absl::StatusOr<std::string> UnsealText(const Secret& key, absl::string_view name, absl::string_view sealed);
// Fills `into` with the content from `position` on. `blocks`: what the object has of BlocksOfContent. Also after an
// error `into` has no byte of a block with a wrong tag.
absl::Status UnsealRange(const Secret& key, absl::string_view name, absl::string_view blocks, uint64_t position,
                         std::span<char> into);

// HKDF-SHA-256.
absl::Status DeriveKey(const Secret& key, absl::string_view salt, absl::string_view purpose, std::span<char> into);
absl::Status FillRandomly(std::span<char> into);

}  // namespace slipstream
