#include "fetcher/client/key_table.h"

#include <absl/hash/hash.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "log/check.h"

namespace slipstream {

class KeyTable::Hasher {
 public:
  // OpenSSL fails here only for lack of memory.
  Digest DigestOf(ByteSpan key) {
    std::array<std::byte, EVP_MAX_MD_SIZE> digest;
    SLIP_CHECK(algorithm_ != nullptr && context_ != nullptr);
    SLIP_CHECK(EVP_DigestInit_ex(context_.get(), algorithm_.get(), nullptr) == 1);
    SLIP_CHECK(EVP_DigestUpdate(context_.get(), key.data(), key.size()) == 1);
    SLIP_CHECK(EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) == 1);
    return {ReadBigEndian<uint64_t>(digest, 0), ReadBigEndian<uint64_t>(digest, 8)};
  }

 private:
  std::unique_ptr<EVP_MD, void (*)(EVP_MD*)> algorithm_{EVP_MD_fetch(nullptr, "SHA256", nullptr), EVP_MD_free};
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

KeyTable::KeyTable(size_t keys_max) : keys_max_(keys_max), hasher_(std::make_unique<Hasher>()) {
  SLIP_CHECK(keys_max > 0);
}

KeyTable::~KeyTable() = default;

void KeyTable::Add(Side side, const Record& record) {
  if (!record.key) return;
  const Digest digest = hasher_->DigestOf(*record.key);
  if (digest.first < first_ || digest.first > last_) return;
  KeyEntry& entry = entries_[digest];
  if (LastOfKey& last = side == Side::kSource ? entry.source : entry.copy; record.offset >= last.offset)
    last = {record.offset, record.timestamp, record.value ? absl::HashOf(AsText(*record.value)) | 1 : 0};
  while (entries_.size() > keys_max_ && last_ > first_) Narrow();
}

// Gives up a quarter, so that the slices of a large partition fill at least three quarters of the table.
void KeyTable::Narrow() {
  last_ -= (last_ - first_) / 4 + 1;
  absl::erase_if(entries_, [this](const auto& entry) { return entry.first.first > last_; });
}

const KeyEntry* KeyTable::Find(ByteSpan key) const {
  const auto found = entries_.find(hasher_->DigestOf(key));
  return found == entries_.end() ? nullptr : &found->second;
}

void KeyTable::ForEachDifference(absl::FunctionRef<void(const KeyEntry&)> visit) const {
  for (const auto& [digest, entry] : entries_)
    if (entry.differs()) visit(entry);
}

bool KeyTable::NextSlice() {
  constexpr uint64_t kEnd = std::numeric_limits<uint64_t>::max();
  const bool was_sparse = entries_.size() <= keys_max_ / 2;
  entries_.clear();
  if (last_ == kEnd) return false;
  // Hashes spread evenly, so a slice as wide as the last one has about as many keys.
  const uint64_t width = last_ - first_;
  first_ = last_ + 1;
  last_ = was_sparse ? kEnd : first_ + std::min(width, kEnd - first_);
  return true;
}

}  // namespace slipstream
