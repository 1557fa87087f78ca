#include "log/state/heap_log.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <optional>

#include "log/base/advice.h"
#include "log/base/bytes.h"
#include "log/base/status.h"
#include "log/record/crc32c.h"
#include "log/state/state_registry.h"

namespace slipstream {
namespace {

constexpr char kLogHead[] = "slipstream state 1\n";
constexpr size_t kLogHeadBytes = sizeof(kLogHead) - 1;
constexpr char kEntryMark[] = "\xf5SLE";  // no UTF-8 text has the first byte
constexpr size_t kMarkBytes = 4, kCheckedFrom = 8, kEntryHeadBytes = 12;
constexpr int8_t kStateRecord = 3;  // the others are StateBatch::Operation

template <typename T>
void AddNumber(std::string& out, T value) {
  std::array<std::byte, sizeof(T)> bytes;
  WriteBigEndian<T>(bytes, 0, value);
  absl::StrAppend(&out, AsText(bytes));
}

void AddText(std::string& out, absl::string_view text) {
  AddNumber<int32_t>(out, static_cast<int32_t>(text.size()));
  absl::StrAppend(&out, text);
}

// Returns the records of the entry at the start of `bytes`; nullopt: no sound entry begins there.
std::optional<ByteSpan> RecordsOfEntry(ByteSpan bytes) {
  if (!absl::StartsWith(AsText(bytes), kEntryMark)) return std::nullopt;
  ByteCursor cursor(bytes.subspan(kMarkBytes));
  const uint32_t crc = cursor.UInt32();
  const ByteSpan records = cursor.Bytes(cursor.Int32());
  if (cursor.failed() || crc != Crc32c(bytes.subspan(kCheckedFrom, kEntryHeadBytes - kCheckedFrom + records.size())))
    return std::nullopt;
  return records;
}

// Returns where the next sound entry begins after `from`; nullopt: nowhere.
std::optional<size_t> FindEntry(absl::string_view content, size_t from) {
  while ((from = content.find(kEntryMark, from + 1)) != absl::string_view::npos)
    if (RecordsOfEntry(AsBytes(content.substr(from)))) return from;
  return std::nullopt;
}

absl::Status VisitRecords(ByteSpan records, HeapLog::Visitor visit) {
  const auto unknown = [] { return absl::DataLossError("the records have a format that this release cannot read"); };
  ByteCursor cursor(records);
  StateSpec state;
  while (cursor.remaining() > 0) {
    const int8_t type = cursor.Int8();
    std::string name = std::string(cursor.Text(cursor.Int32()));
    if (type == kStateRecord) {
      state = {std::move(name), static_cast<StateKind>(cursor.Int8())};
      const bool is_known = state.kind >= StateKind::kValue && state.kind < StateKind::kOffsetCheckpoint;
      if (cursor.failed() || !is_known || !ValidateStateName(state.name).ok()) return unknown();
      continue;
    }
    StateBatch::Change change{static_cast<StateBatch::Operation>(type), {}};
    if (change.operation != StateBatch::Operation::kDelete) {
      change.value.expires_at = {cursor.Int64()};
      change.value.bytes = std::string(cursor.Text(cursor.Int32()));
    }
    if (cursor.failed() || type < 0 || type > kStateRecord || state.name.empty()) return unknown();
    SLIP_RETURN_IF_ERROR(visit(state, std::move(name), std::move(change)));
  }
  return absl::OkStatus();
}

}  // namespace

HeapLogEntry::HeapLogEntry() : bytes_(kEntryHeadBytes, '\0') {}

bool HeapLogEntry::empty() const { return bytes_.size() == kEntryHeadBytes; }

void HeapLogEntry::Add(const StateSpec& state, absl::string_view key, StateBatch::Operation operation,
                       const StateValue& value) {
  if (state.name != state_) {
    state_ = state.name;
    AddNumber<int8_t>(bytes_, kStateRecord);
    AddText(bytes_, state.name);
    AddNumber<int8_t>(bytes_, static_cast<int8_t>(state.kind));
  }
  AddNumber<int8_t>(bytes_, static_cast<int8_t>(operation));
  AddText(bytes_, key);
  if (operation == StateBatch::Operation::kDelete) return;
  AddNumber<int64_t>(bytes_, value.expires_at.value);
  AddText(bytes_, value.bytes);
}

std::string HeapLogEntry::Finish() && {
  const std::span<std::byte> bytes(reinterpret_cast<std::byte*>(bytes_.data()), bytes_.size());
  WriteBigEndian<int32_t>(bytes, kCheckedFrom, static_cast<int32_t>(bytes.size() - kEntryHeadBytes));
  WriteBigEndian<uint32_t>(bytes, kMarkBytes, Crc32c(bytes.subspan(kCheckedFrom)));
  bytes_.replace(0, kMarkBytes, kEntryMark);
  return std::move(bytes_);
}

bool HeapLog::HasFormat(absl::string_view content) { return absl::StartsWith(content, kLogHead); }

absl::Status HeapLog::Read(absl::string_view content, Visitor visit) {
  size_t end = kLogHeadBytes;
  while (end < content.size()) {
    const std::optional<ByteSpan> records = RecordsOfEntry(AsBytes(content.substr(end)));
    if (!records) break;
    SLIP_RETURN_IF_ERROR(
        Annotate(VisitRecords(*records, visit), absl::StrCat(path_.native(), ": entry at byte ", end)));
    end += kEntryHeadBytes + records->size();
  }
  if (const std::optional<size_t> next = FindEntry(content, end))
    return WithAdvice(absl::DataLossError(absl::StrCat(path_.native(), " is damaged from byte ", end, " to ", *next)),
                      absl::StrCat("restore the file from a backup, or keep only what was stored before the ",
                                   "damage: truncate -s ", end, " ", path_.native()));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file, io_.Open(path_, OpenMode::kReadWrite));
  // Reserved room stays: on a full disk, other files would take it.
  const bool is_torn = content.find_first_not_of('\0', end) != absl::string_view::npos;
  if (is_torn) SLIP_RETURN_IF_ERROR(file->Truncate(end));
  file_ = std::move(file);
  size_ = end;
  reserved_end_ = is_torn ? end : content.size();
  return absl::OkStatus();
}

absl::Status HeapLog::Append(const std::string& entry, bool sync) {
  absl::Status appended = file_->WriteAt(AsBytes(entry), FilePosition{size_});
  const bool is_written = appended.ok();
  if (is_written && sync) appended = file_->Sync();
  if (!appended.ok()) {
    file_->Truncate(size_).IgnoreError();  // if this fails too, the next entry is written over it
    if (is_written) file_ = nullptr;       // the system may have dropped more than this entry
    reserved_end_ = size_;
    return appended;
  }
  size_ += entry.size();
  has_unsynced_entries_ = !sync;
  if (is_being_replaced_) since_ += entry;
  return absl::OkStatus();
}

absl::Status HeapLog::Reserve(uint64_t bytes) {
  SLIP_RETURN_IF_ERROR(file_->Allocate(size_ + bytes));
  reserved_end_ = std::max(reserved_end_, size_ + bytes);
  return absl::OkStatus();
}

absl::Status HeapLog::Replace(const std::string& entries) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> directory, io_.Open(path_.parent_path(), OpenMode::kDirectory));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file, WriteTemporary(io_, path_, absl::StrCat(kLogHead, entries)));
  const uint64_t size = kLogHeadBytes + entries.size(), reserved_end = size + room();
  if (const absl::Status reserved = room() > 0 ? file->Allocate(reserved_end) : absl::OkStatus(); !reserved.ok()) {
    io_.Remove(TemporaryOf(path_)).IgnoreError();  // it may have taken all free space
    return reserved;
  }
  SLIP_RETURN_IF_ERROR(file->Sync());
  file_ = nullptr;  // from here on an error leaves open which file is there
  SLIP_RETURN_IF_ERROR(io_.Rename(TemporaryOf(path_), path_));
  SLIP_RETURN_IF_ERROR(directory->Sync());
  file_ = std::move(file);
  size_ = size;
  reserved_end_ = reserved_end;
  return absl::OkStatus();
}

asio::awaitable<absl::Status> HeapLog::ReplaceBeside(std::string entries, IoQueue& queue) {
  if (std::exchange(is_being_replaced_, true)) co_return absl::OkStatus();
  co_await file_turn_.Take();
  const TurnRelease release(file_turn_);
  entries.insert(0, kLogHead);
  std::unique_ptr<File> smaller;
  absl::Status replaced = co_await queue.DoBlocking([&]() -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(smaller, WriteTemporary(io_, path_, entries));
    return smaller->Sync();
  });
  // The old file has all entries too, so it does not matter which of the two a crash leaves.
  if (replaced.ok()) replaced = smaller->WriteAt(AsBytes(since_), FilePosition{entries.size()});
  if (replaced.ok()) replaced = io_.Rename(TemporaryOf(path_), path_);
  if (replaced.ok()) {
    file_ = std::move(smaller);
    size_ = reserved_end_ = entries.size() + since_.size();
    has_unsynced_entries_ = has_unsynced_name_ = true;
  }
  since_.clear();
  is_being_replaced_ = false;
  co_return replaced;
}

asio::awaitable<absl::Status> HeapLog::SyncBeside(IoQueue& queue) {
  co_await file_turn_.Take();
  const TurnRelease release(file_turn_);
  if (!can_append()) co_return absl::UnavailableError(absl::StrCat(path_.native(), " could not be synced"));
  if (!std::exchange(has_unsynced_entries_, false)) co_return absl::OkStatus();

  absl::Status synced = co_await queue.Sync(*file_);
  const std::function<absl::Status()> sync_name = [this] { return io_.SyncDirectory(path_.parent_path()); };
  if (synced.ok() && std::exchange(has_unsynced_name_, false)) synced = co_await queue.DoBlocking(sync_name);
  if (!synced.ok()) file_ = nullptr;  // the system may have dropped any entry
  co_return synced;
}

}  // namespace slipstream
