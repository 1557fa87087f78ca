#include "tools/backup/read/staged_ranges.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <memory>

#include "fetcher/client/key_spill.h"
#include "tools/backup/read/range_reader.h"

namespace slipstream {
namespace {

constexpr uint64_t kStagedRangeBytesMax = 2 << 20;  // on average; larger ranges share no request

// Encrypts or decrypts the bytes at this position of the file, in place, with AES-256-CTR.
bool CryptStaged(const std::array<unsigned char, 32>& key, uint64_t position, std::span<char> bytes) {
  std::array<unsigned char, 16> counter{}, skipped{};
  for (size_t i = 0; i < 8; ++i) counter[15 - i] = static_cast<unsigned char>(position / 16 >> 8 * i);
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
  const auto crypt = [&cipher](unsigned char* data, size_t size) {
    int written = 0;
    return EVP_EncryptUpdate(cipher.get(), data, &written, data, static_cast<int>(size)) == 1 &&
           std::cmp_equal(written, size);
  };
  return cipher != nullptr &&
         EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_ctr(), nullptr, key.data(), counter.data()) == 1 &&
         crypt(skipped.data(), position % 16) && crypt(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size());
}

}  // namespace

StagedRanges::~StagedRanges() {
  if (file_ >= 0) ::close(file_);
}

void StagedRanges::Expect(std::vector<TopicPartition> partitions) {
  expected_ = std::move(partitions);
  present_ = prepared_ = 0;
}

uint64_t StagedRanges::BeginFile() {
  extents_.clear();
  if (file_ < 0) file_ = OpenSpillOnDisk();
  struct statfs disk {};
  rlimit limit{};
  if (file_ < 0 || ::ftruncate(file_, 0) != 0 || ::fstatfs(file_, &disk) != 0 ||
      ::getrlimit(RLIMIT_FSIZE, &limit) != 0 || RAND_bytes(key_.data(), static_cast<int>(key_.size())) != 1)
    return 0;
  return std::min<uint64_t>({bytes_max_, limit.rlim_cur, disk.f_bavail * static_cast<uint64_t>(disk.f_bsize) / 2});
}

void StagedRanges::Prepare(const TopicPartition& partition) {
  while (present_ < expected_.size() && expected_[present_] != partition) ++present_;
  if (present_ < prepared_ || present_ == expected_.size()) return;
  uint64_t room = BeginFile();
  std::vector<RangeList::Cursor> ranges;
  for (prepared_ = present_; prepared_ < expected_.size(); ++prepared_) {
    const RangeList& list = plan_.partitions.at(expected_[prepared_]).ranges;
    if (list.bytes() >= list.size() * kStagedRangeBytesMax) continue;
    if (list.bytes() > room) break;
    room -= list.bytes();
    ranges.push_back(list.From(size_t{0}));
  }
  if (ranges.size() > 1) Stage(std::move(ranges));
}

// The later read of a range meets an error or damage again, and reports it.
void StagedRanges::Stage(std::vector<RangeList::Cursor> ranges) {
  RangeReader reader(store_, plan_, std::move(ranges));
  for (uint64_t end = 0;;) {
    const absl::StatusOr<std::optional<RangeReader::Read>> next = reader.Next();
    if (!next.ok() || !*next) return;
    const RangeReader::Read& read = **next;
    if (!read.damage.ok()) continue;
    const std::span<char> bytes(reinterpret_cast<char*>(read.bytes.data()), read.bytes.size());
    if (!CryptStaged(key_, end, bytes) ||
        ::pwrite(file_, bytes.data(), bytes.size(), static_cast<off_t>(end)) != std::ssize(bytes))
      return;
    std::vector<Extent>& extents = extents_[plan_.objects[read.range.object].name];
    if (extents.empty() || extents.back().position + extents.back().size != read.range.position)
      extents.push_back({.position = read.range.position, .in_file = end});
    extents.back().size += bytes.size();
    end += bytes.size();
  }
}

absl::Status StagedRanges::ReadRange(const std::string& name, uint64_t position, std::span<char> into) {
  if (const auto found = extents_.find(name); found != extents_.end()) {
    const auto later = std::ranges::upper_bound(found->second, position, {}, &Extent::position);
    if (later != found->second.begin() && position + into.size() <= (later - 1)->position + (later - 1)->size) {
      const uint64_t in_file = (later - 1)->in_file + position - (later - 1)->position;
      if (::pread(file_, into.data(), into.size(), static_cast<off_t>(in_file)) == std::ssize(into) &&
          CryptStaged(key_, in_file, into))
        return absl::OkStatus();
    }
  }
  return store_.ReadRange(name, position, into);
}

}  // namespace slipstream
