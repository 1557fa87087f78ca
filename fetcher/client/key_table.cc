#include "fetcher/client/key_table.h"

#include <absl/hash/hash.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <bit>
#include <vector>

#include "log/base/check.h"

namespace slipstream {
namespace {

constexpr uint64_t kLastKeyHash = std::numeric_limits<uint64_t>::max();
constexpr size_t kReplayedKeysMax = 200'000;  // a small table is faster
// A table that grows holds both sizes for a moment, so it skips the last but one.
constexpr size_t kKeysBeforeFullSize = 450'000;
constexpr size_t kChunksPerReplay = 64;
constexpr size_t kPrefetchedKeys = 8;

uint64_t EndOfBucket(uint64_t hash) { return hash | kLastKeyHash / KeySpill::kBuckets; }

}  // namespace

struct KeyTable::Hashed {
  uint64_t key_first = 0, key_second = 0;
  LastOfKey last;
  int64_t number = 0;
  uint32_t bytes = 0;
  Side side = Side::kCopy;
  bool follows_hole = false;
  bool was_in_table = false;  // the caller has got its entry already
  bool is_found = false;      // of that entry
};

KeyTable::KeyTable(size_t keys_max, KeySpill::Options spill) : keys_max_(keys_max), spill_options_(std::move(spill)) {
  SLIP_CHECK(keys_max > 0);
}

KeyTable::Digest KeyTable::DigestOf(ByteSpan key) {
  std::array<std::byte, SHA256_DIGEST_LENGTH> digest{};
  auto* const output = reinterpret_cast<unsigned char*>(digest.data());
#ifdef OPENSSL_NO_DEPRECATED_3_0
  SLIP_CHECK(SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), output) != nullptr);
#else
  // The newer functions allocate memory for each key, and take three times as long for a short one.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  SHA256_CTX context;
  SHA256_Init(&context);
  SHA256_Update(&context, key.data(), key.size());
  SHA256_Final(output, &context);
#pragma GCC diagnostic pop
#endif
  return {ReadBigEndian<uint64_t>(digest, 0), ReadBigEndian<uint64_t>(digest, 8)};
}

KeyEntry* KeyTable::Add(Side side, const Record& record, const RecordRemark& remark) {
  if (!record.key) return nullptr;
  const Digest digest = DigestOf(*record.key);
  if (digest.first < first_) return nullptr;
  const Hashed hashed{
      .key_first = digest.first,
      .key_second = digest.second,
      .last = {record.offset, record.timestamp, record.value ? absl::HashOf(AsText(*record.value)) | 1 : 0},
      .number = remark.number,
      .bytes = remark.bytes,
      .side = side,
      .follows_hole = remark.follows_hole};
  KeyEntry* const entry = Insert(hashed);
  if (entry == nullptr) Spill(hashed);
  return entry;
}

KeyEntry* KeyTable::Insert(const Hashed& record) {
  const Digest digest(record.key_first, record.key_second);
  while (digest.first <= last_ && entries_.size() >= keys_max_ && last_ > first_ && !entries_.contains(digest))
    Narrow();
  if (digest.first > last_) return nullptr;
  if (entries_.size() == kKeysBeforeFullSize) entries_.reserve(keys_max_);
  KeyEntry& entry = entries_[digest];
  if (LastOfKey& last = record.side == Side::kSource ? entry.source : entry.copy; record.last.offset >= last.offset)
    last = record.last;
  entry.is_found = entry.is_found || record.is_found;
  return &entry;
}

// Replaying keys costs less than keeping them in a full table, so the first slice keeps an eighth. Slices that need a
// pass over the logs give up a quarter, so that they fill at least three quarters of the table.
void KeyTable::Narrow() {
  last_ = first_ == 0 && !has_spill_failed_ ? last_ / 8 : last_ - (last_ - first_) / 4 - 1;
  absl::erase_if(entries_, [this](const auto& pair) {
    const Digest& digest = pair.first;
    const KeyEntry& entry = pair.second;
    if (digest.first <= last_) return false;
    for (const Side side : {Side::kCopy, Side::kSource}) {
      const LastOfKey& last = side == Side::kSource ? entry.source : entry.copy;
      if (is_replaying_ || last.offset < Offset{0}) continue;  // what is replayed stays in the spill
      Spill({.key_first = digest.first,
             .key_second = digest.second,
             .last = last,
             .side = side,
             .was_in_table = true,
             .is_found = entry.is_found});
    }
    return true;
  });
}

void KeyTable::Spill(const Hashed& record) {
  if (has_spill_failed_) return;
  if (spill_ == nullptr) spill_ = std::make_unique<KeySpill>(spill_options_);
  has_spill_failed_ = !spill_->Add(std::bit_cast<KeySpill::Item>(record));
  if (has_spill_failed_) spill_ = nullptr;
}

KeyTable::Replayed KeyTable::Replay(OnSource on_source) {
  if (!is_replaying_) return Replayed::kReadLogs;
  std::vector<KeySpill::Item> items;
  for (size_t chunks = 0; chunks < kChunksPerReplay; ++chunks) {
    if (!spill_->Read(bucket_, chunk_, items)) {
      spill_ = nullptr;
      has_spill_failed_ = true;
      is_replaying_ = false;
      entries_.clear();
      last_ = kLastKeyHash;
      return Replayed::kReadLogs;
    }
    for (size_t i = 0; i < items.size(); ++i) {
      if (const size_t later = i + kPrefetchedKeys; later < items.size())
        entries_.prefetch(Digest(items[later][0], items[later][1]));
      const auto record = std::bit_cast<Hashed>(items[i]);
      KeyEntry* const entry = record.key_first < first_ ? nullptr : Insert(record);
      if (entry != nullptr && record.side == Side::kSource && !record.was_in_table)
        on_source(*entry, {record.number, record.bytes, record.follows_hole});
    }
    if (++chunk_ < spill_->ChunksOf(bucket_) || Widen()) continue;
    is_replaying_ = false;
    return Replayed::kDone;
  }
  return Replayed::kSome;
}

bool KeyTable::Widen() {
  const bool was_narrowed = last_ != EndOfBucket(last_) || KeySpill::BucketOf(last_) != bucket_;
  // Hashes spread evenly, so the next bucket has about as many keys as the others.
  const size_t expected = size() + size() / (bucket_ - KeySpill::BucketOf(first_) + 1);
  if (was_narrowed || last_ == kLastKeyHash || expected > std::min(keys_max_ - keys_max_ / 4, kReplayedKeysMax))
    return false;
  last_ = EndOfBucket(last_ + 1);
  ++bucket_;
  chunk_ = 0;
  return true;
}

void KeyTable::ForEachDifference(absl::FunctionRef<void(const Digest&, const KeyEntry&)> visit) const {
  for (const auto& [digest, entry] : entries_)
    if (entry.differs()) visit(digest, entry);
}

bool KeyTable::NextSlice() {
  const bool was_sparse = entries_.size() <= keys_max_ / 2;
  entries_.clear();
  if (last_ == kLastKeyHash) return false;
  // Hashes spread evenly, so a slice as wide as the last one has about as many keys.
  const uint64_t width = last_ - first_;
  first_ = last_ + 1;
  last_ = was_sparse ? kLastKeyHash : first_ + std::min(width, kLastKeyHash - first_);
  is_replaying_ = spill_ != nullptr;
  if (!is_replaying_) return true;
  last_ = EndOfBucket(first_);
  bucket_ = KeySpill::BucketOf(first_);
  chunk_ = 0;
  entries_.reserve(std::min(keys_max_, kReplayedKeysMax));
  return true;
}

}  // namespace slipstream
