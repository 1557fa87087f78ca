#include "fetcher/client/key_spill.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdlib>
#include <span>

#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr int64_t kSpillStepBytes = 16 << 20;  // between two looks at the free space

// Returns -1 on errors.
int OpenNamelessFile(const std::string& directory) {
  std::string path = directory + "/slipstream-keys-XXXXXX";
  const int file = ::mkostemp(path.data(), O_CLOEXEC);
  if (file >= 0) ::unlink(path.c_str());
  return file;
}

// Returns true if the file may grow by one step to `bytes`, and as much space stays free.
bool SpillMayGrowTo(int file, int64_t bytes) {
  struct statfs disk {};
  rlimit limit{};
  return ::fstatfs(file, &disk) == 0 && ::getrlimit(RLIMIT_FSIZE, &limit) == 0 &&
         std::cmp_less_equal(bytes, limit.rlim_cur) &&
         std::cmp_less_equal(bytes + kSpillStepBytes, disk.f_bavail * static_cast<uint64_t>(disk.f_bsize));
}

}  // namespace

int OpenSpillOnDisk() {
  std::vector<std::string> directories = {"/var/tmp", "/tmp"};
  const char* const named = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe): nobody sets any
  if (named != nullptr && *named != '\0') {
    struct statfs disk {};
    if (::statfs(named, &disk) != 0 || disk.f_type != TMPFS_MAGIC) directories = {named};
  }
  for (const std::string& directory : directories) {
    struct statfs disk {};
    if (::statfs(directory.c_str(), &disk) != 0 || disk.f_type == TMPFS_MAGIC) continue;
    if (const int file = OpenNamelessFile(directory); file >= 0) return file;
  }
  return -1;
}

KeySpill::~KeySpill() {
  if (file_ >= 0) ::close(file_);
}

bool KeySpill::Add(const Item& item) {
  Bucket& bucket = buckets_[BucketOf(item.front())];
  bucket.last.push_back(item);
  return bucket.last.size() < options_.chunk_items || Write(bucket);
}

bool KeySpill::Write(Bucket& bucket) {
  if (file_ < 0) file_ = options_.directory.empty() ? OpenSpillOnDisk() : OpenNamelessFile(options_.directory);
  if (file_ < 0) return false;
  const auto bytes = std::as_bytes(std::span(bucket.last));
  const int64_t size = std::ssize(bytes);
  if (file_bytes_ + size > room_to_) {
    room_to_ = file_bytes_ + size + kSpillStepBytes;
    if (!SpillMayGrowTo(file_, room_to_)) return false;
  }
  if (::pwrite(file_, bytes.data(), bytes.size(), file_bytes_) != size) return false;
  bucket.written.push_back({file_bytes_, Crc32c(bytes)});
  file_bytes_ += size;
  bucket.last.clear();
  return true;
}

bool KeySpill::Read(size_t bucket, size_t chunk, std::vector<Item>& items) const {
  const Bucket& chunks = buckets_[bucket];
  if (chunk == chunks.written.size()) {
    items = chunks.last;
    return true;
  }
  items.resize(options_.chunk_items);
  const auto bytes = std::as_writable_bytes(std::span(items));
  return ::pread(file_, bytes.data(), bytes.size(), chunks.written[chunk].position) == std::ssize(bytes) &&
         Crc32c(bytes) == chunks.written[chunk].crc;
}

}  // namespace slipstream
