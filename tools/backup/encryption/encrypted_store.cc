#include "tools/backup/encryption/encrypted_store.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "log/io/aligned_buffer.h"
#include "tools/backup/encryption/sealed_object.h"
#include "tools/backup/object_names.h"
#include "tools/backup/store/object_content.h"

namespace slipstream {
namespace {

constexpr size_t kSealedBufferBytes = 260 * kSealedBlockBytes;  // holds the blocks of any download of 4 MiB
constexpr size_t kSealedBuffersKeptMax = 24;                    // the default spool
constexpr size_t kSmallSealedBytesMax = 4 * kSealedBlockBytes;

// Memory for sealed blocks. Fresh pages cost more than the cipher, so buffers are reused. Thread-safe.
class SealedBuffers {
 public:
  using Buffer = std::unique_ptr<AlignedBuffer, std::function<void(AlignedBuffer*)>>;

  // This outlives the result.
  Buffer Take(size_t bytes) {
    if (bytes <= kSmallSealedBytesMax || bytes > kSealedBufferBytes)
      return {new AlignedBuffer(bytes), std::default_delete<AlignedBuffer>()};
    const std::lock_guard lock(mutex_);
    if (free_.empty()) free_.push_back(std::make_unique<AlignedBuffer>(kSealedBufferBytes));
    Buffer taken(free_.back().release(), [this](AlignedBuffer* used) { Keep(std::unique_ptr<AlignedBuffer>(used)); });
    free_.pop_back();
    return taken;
  }

 private:
  void Keep(std::unique_ptr<AlignedBuffer> buffer) {
    const std::lock_guard lock(mutex_);
    if (free_.size() < kSealedBuffersKeptMax) free_.push_back(std::move(buffer));
  }

  std::mutex mutex_;
  std::vector<std::unique_ptr<AlignedBuffer>> free_;
};

class EncryptedStore final : public ObjectStore {
 public:
  EncryptedStore(std::unique_ptr<ObjectStore> sealed, Secret user_key, KeyEvents events)
      : sealed_(std::move(sealed)), keys_(*sealed_, std::move(user_key), std::move(events)) {}

  KeyRing& keys() { return keys_; }

  absl::Status Create(const std::string& name, std::span<const absl::string_view> pieces, ObjectKind kind) override {
    if (name == kBackupFile) {
      SLIP_ASSIGN_OR_RETURN(const BackupFile file, ParseBackupFile(location(), absl::StrJoin(pieces, "")));
      return keys_.CreateClusterId(file.cluster_id);
    }
    // Without a key all is lost, and only a running writer can bring one back. Each run ends with a state.
    if (absl::StartsWith(name, kStateFolder)) SLIP_RETURN_IF_ERROR(keys_.StoreLostKeys());
    if (absl::StartsWith(name, kLogFolder)) SLIP_RETURN_IF_ERROR(keys_.WatchKeys());
    const absl::Status created = SealAndCreate(name, pieces, kind);
    if (!absl::IsAlreadyExists(created)) return created;
    // An earlier call may have stored the same content, with another salt.
    const absl::StatusOr<std::string> stored = Read(name);
    if (absl::IsNotFound(stored.status())) return absl::UnavailableError(stored.status().message());
    if (!stored.ok() && !absl::IsDataLoss(stored.status())) return stored.status();
    return stored.ok() && *stored == absl::StrJoin(pieces, "") ? absl::OkStatus() : created;
  }

  absl::StatusOr<std::string> Read(const std::string& name) override {
    if (name == kBackupFile) {
      SLIP_ASSIGN_OR_RETURN(const std::string cluster_id, keys_.ReadClusterId());
      return TextOfBackupFile({.cluster_id = cluster_id});
    }
    SLIP_ASSIGN_OR_RETURN(const std::string bytes, sealed_->Read(name));
    const absl::StatusOr<Secret> master = keys_.MasterKey();
    if (absl::IsNotFound(master.status()))
      return NameDamaged(name, absl::DataLossError("the object does not belong to a backup"));
    if (!master.ok()) return master.status();
    absl::StatusOr<std::string> content = UnsealText(*master, name, bytes);
    if (!content.ok()) return NameDamaged(name, content.status());
    return content;
  }

  absl::Status ReadRange(const std::string& name, uint64_t position, std::span<char> into) override {
    if (into.empty()) return sealed_->ReadRange(name, 0, into);
    SLIP_ASSIGN_OR_RETURN(const Secret master, keys_.MasterKey());
    const SealedSpan blocks = BlocksOfContent(position, into.size());
    const SealedBuffers::Buffer buffer = buffers_.Take(blocks.size);
    char* const bytes = reinterpret_cast<char*>(buffer->data());
    SLIP_ASSIGN_OR_RETURN(const size_t size, sealed_->ReadAtMost(name, blocks.position, {bytes, blocks.size}));
    return NameDamaged(name, UnsealRange(master, name, {bytes, size}, position, into));
  }

  std::vector<std::pair<std::string, std::string>> ReadAbove(const std::string& name) override {
    return sealed_->ReadAbove(name);
  }

  absl::StatusOr<std::vector<StoredObject>> List(const std::string& folder, const std::string& after) override {
    SLIP_RETURN_IF_ERROR(keys_.damage());  // or the caller would try each object
    SLIP_ASSIGN_OR_RETURN(std::vector<StoredObject> objects, sealed_->List(folder, after));
    std::erase_if(objects, [](const StoredObject& object) { return absl::StartsWith(object.name, kKeysFolder); });
    for (StoredObject& object : objects) object.size = UnsealedSize(object.size);
    return objects;
  }

  absl::Status Delete(const std::string& name) override { return sealed_->Delete(name); }
  absl::StatusOr<bool> Probe() override { return sealed_->Probe(); }
  std::chrono::system_clock::time_point Now() const override { return sealed_->Now(); }
  const std::string& location() const override { return sealed_->location(); }
  uint64_t request_count() const override { return sealed_->request_count(); }

 private:
  absl::Status SealAndCreate(const std::string& name, std::span<const absl::string_view> pieces, ObjectKind kind) {
    SLIP_ASSIGN_OR_RETURN(const Secret master, keys_.MasterKey());
    uint64_t bytes_left = BlocksOfContent(0, SizeOfPieces(pieces) + 1).size;
    std::vector<SealedBuffers::Buffer> buffers;
    std::vector<absl::string_view> filled;  // of each buffer
    const auto take_block = [&](size_t bytes) {
      if (filled.empty() || filled.back().size() == kSealedBufferBytes) {
        buffers.push_back(buffers_.Take(std::min<uint64_t>(bytes_left, kSealedBufferBytes)));
        filled.emplace_back();
      }
      char* const begin = reinterpret_cast<char*>(buffers.back()->data());
      const size_t used = filled.back().size();
      filled.back() = {begin, used + bytes};
      bytes_left -= bytes;
      return begin + used;
    };
    SLIP_RETURN_IF_ERROR(SealPieces(master, name, pieces, take_block));
    return sealed_->Create(name, filled, kind);
  }

  absl::Status NameDamaged(const std::string& name, const absl::Status& unsealed) const {
    if (!absl::IsDataLoss(unsealed)) return unsealed;
    return Annotate(unsealed, absl::StrCat(location(), "/", name, " is damaged"));
  }

  const std::unique_ptr<ObjectStore> sealed_;
  KeyRing keys_;
  SealedBuffers buffers_;
};

}  // namespace

std::unique_ptr<ObjectStore> MakeEncryptedStore(std::unique_ptr<ObjectStore> sealed, Secret user_key,
                                                KeyEvents events) {
  return std::make_unique<EncryptedStore>(std::move(sealed), std::move(user_key), std::move(events));
}

KeyRing* KeyRingOf(ObjectStore& store) {
  auto* const encrypted = dynamic_cast<EncryptedStore*>(&store);
  return encrypted == nullptr ? nullptr : &encrypted->keys();
}

}  // namespace slipstream
