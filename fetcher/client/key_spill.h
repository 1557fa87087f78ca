// Keeps the hashed records that a KeyTable has no room for in a temporary file, sorted into buckets by their keys.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace slipstream {

// Returns the descriptor of a new file without a name, in $TMPDIR, or else in /var/tmp or /tmp. Leaves out those that
// lie in memory, where the file would count against a container's limit. -1: none is left.
int OpenSpillOnDisk();

// Used on one thread; its calls block. The file has no name, so it ends with this object or the process. It takes at
// most half of the free space.
class KeySpill {
 public:
  static constexpr size_t kBuckets = 256;
  using Item = std::array<uint64_t, 7>;  // the highest 8 bits of the first number are its bucket

  struct Options {
    std::string directory;     // "": $TMPDIR, or else /var/tmp or /tmp, unless it lies in memory
    size_t chunk_items = 512;  // a bucket is written and read in such chunks; the file is made for the first one
  };

  explicit KeySpill(Options options) : options_(std::move(options)) {}
  ~KeySpill();
  KeySpill(const KeySpill&) = delete;
  KeySpill& operator=(const KeySpill&) = delete;

  static size_t BucketOf(uint64_t first_number) { return first_number >> 56; }

  // Both return false if the file fails or has no room. Use this object no more then.
  bool Add(const Item& item);
  // The chunks of a bucket have its items in the order in which they were added.
  bool Read(size_t bucket, size_t chunk, std::vector<Item>& items) const;
  size_t ChunksOf(size_t bucket) const { return buckets_[bucket].written.size() + 1; }

 private:
  struct Chunk {
    int64_t position = 0;
    uint32_t crc = 0;
  };
  struct Bucket {
    std::vector<Chunk> written;
    std::vector<Item> last;
  };

  bool Write(Bucket& bucket);

  const Options options_;
  std::array<Bucket, kBuckets> buckets_;
  int file_ = -1;
  int64_t file_bytes_ = 0, room_to_ = 0;
};

}  // namespace slipstream
