#include "log/state/heap_backend.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/dir/checkpoint_file.h"
#include "log/state/state_codec.h"

namespace slipstream {
namespace {

constexpr size_t kSweepAtLeast = 1024;
constexpr uint64_t kShrinkAtLeast = 256 << 10;
constexpr size_t kLogEntryBytes = 1 << 20;  // in the file that replaces a grown one

void Sweep(HeapEntries& entries, Timestamp now) {
  absl::erase_if(entries, [now](const auto& entry) { return HasExpired(entry.second.expires_at, now); });
}

// An append to an entry that has expired begins a new one.
StateBatch::Operation WhatHappens(const HeapEntries& entries, const std::string& key, StateBatch::Operation wanted,
                                  Timestamp now) {
  if (wanted != StateBatch::Operation::kAppend) return wanted;
  const auto found = entries.find(key);
  return found == entries.end() || HasExpired(found->second.expires_at, now) ? StateBatch::Operation::kPut : wanted;
}

void Change(HeapEntries& entries, const std::string& key, StateBatch::Operation operation, const StateValue& value) {
  if (operation == StateBatch::Operation::kDelete) {
    entries.erase(key);
    return;
  }
  StateValue& changed = entries[key];
  if (operation == StateBatch::Operation::kPut) changed.bytes.clear();
  changed.bytes += value.bytes;
  changed.expires_at = value.expires_at;
}

class HeapSnapshot final : public StateSnapshot {
 public:
  struct CheckpointFile {
    std::filesystem::path path;
    OffsetCheckpoint offsets;
  };
  HeapSnapshot(FileIo& io, std::filesystem::path directory) : io_(io), directory_(std::move(directory)) {}

  // Writes all files, then returns the first error: a failed disk must not keep the checkpoints of the others from
  // being written.
  absl::Status Finish() override {
    absl::Status status;
    for (const auto& [path, offsets] : checkpoints) status.Update(WriteOffsetCheckpoint(io_, path, offsets));
    if (states) status.Update(WriteHeapSnapshot(io_, directory_, *states));
    return status;
  }

  std::vector<CheckpointFile> checkpoints;
  std::optional<std::string> states;  // the content of the file

 private:
  FileIo& io_;
  std::filesystem::path directory_;
};

// Writes the file of every log dir, even without entries, so that removed ones do not come back.
void AddCheckpointFiles(const std::string& name, const std::vector<std::filesystem::path>& log_dirs,
                        const HeapEntries& entries, std::vector<HeapSnapshot::CheckpointFile>& files) {
  std::map<std::string, OffsetCheckpoint> by_log_dir;
  for (const auto& [key, value] : entries) {
    const absl::StatusOr<OffsetCheckpointEntry> entry = ReadOffsetCheckpointEntry(key, value.bytes);
    SLIP_CHECK(entry.ok());  // checked when it was added
    by_log_dir[entry->log_dir][entry->partition] = entry->offset;
  }
  for (const std::filesystem::path& log_dir : log_dirs)
    files.push_back({log_dir / name, std::move(by_log_dir[log_dir.native()])});
}

}  // namespace

HeapBackend::HeapBackend(FileIo& io, HeapBackendOptions options) : io_(io), options_(std::move(options)) {
  SLIP_CHECK(options_.clock != nullptr);
}

absl::StatusOr<std::unique_ptr<HeapBackend>> HeapBackend::Open(FileIo& io, const std::filesystem::path& file,
                                                               HeapBackendOptions options, TakeOver take_over) {
  auto backend = std::make_unique<HeapBackend>(io, std::move(options));
  auto log = std::make_unique<HeapLog>(io, file);
  std::string content;
  if (io.Exists(file)) {
    SLIP_ASSIGN_OR_RETURN(content, ReadWholeFile(io, file, kLargeFileBytesMax));
  }
  if (HeapLog::HasFormat(content)) {
    SLIP_RETURN_IF_ERROR(log->Read(content, [&](const StateSpec& spec, const std::string& key, const auto& change) {
      const absl::StatusOr<StateId> state = backend->OpenState(spec);
      if (state.ok()) Change(backend->column(*state).entries, key, change.operation, change.value);
      return state.status();
    }));
  } else if (!content.empty()) {
    SLIP_RETURN_IF_ERROR(Annotate(take_over(content, *backend), file.native()));
    // If the disk is full, the next start reads the old file again, or the first change replaces it.
    log->Replace(backend->LogEntries(backend->Now())).IgnoreError();
  }
  backend->log_ = std::move(log);
  backend->shrink_at_ = kShrinkAtLeast;
  return backend;
}

absl::Status HeapBackend::RefuseFile(absl::string_view /*content*/, HeapBackend& /*into*/) {
  return absl::DataLossError("is not a state file that this release can read");
}

absl::StatusOr<StateId> HeapBackend::OpenState(const StateSpec& spec) {
  SLIP_ASSIGN_OR_RETURN(const std::optional<StateId> known, registry_.Find(spec));
  if (known) return *known;
  HeapEntries entries;
  if (spec.kind == StateKind::kOffsetCheckpoint) {
    SLIP_ASSIGN_OR_RETURN(entries, ReadCheckpoints(spec.name));
  }
  columns_.push_back({std::move(entries)});
  return registry_.Add(spec);
}

absl::StatusOr<std::optional<StateValue>> HeapBackend::Get(StateId state, absl::string_view key) {
  SLIP_RETURN_IF_ERROR(registry_.CheckId(state));
  const HeapEntries& entries = column(state).entries;
  const auto found = entries.find(key);
  if (found == entries.end() || HasExpired(found->second.expires_at, Now())) return std::nullopt;
  return found->second;
}

absl::Status HeapBackend::Scan(StateId state, absl::string_view prefix, StateVisitor visit) {
  return ScanFrom(state, prefix, prefix, visit);
}

absl::Status HeapBackend::ScanFrom(StateId state, absl::string_view prefix, absl::string_view start,
                                   StateVisitor visit) {
  SLIP_RETURN_IF_ERROR(registry_.CheckId(state));
  const Timestamp now = Now();
  const HeapEntries& entries = column(state).entries;
  for (auto entry = entries.lower_bound(std::max(prefix, start)); entry != entries.end(); ++entry) {
    const auto& [key, value] = *entry;
    if (!absl::StartsWith(key, prefix)) break;
    if (HasExpired(value.expires_at, now)) continue;
    if (!visit(key, value.bytes)) break;
  }
  return absl::OkStatus();
}

absl::Status HeapBackend::Apply(const StateBatch& batch) {
  return ApplyInSteps(batch, [] {});
}

absl::Status HeapBackend::ApplyInSteps(const StateBatch& batch, absl::FunctionRef<void()> on_logged) {
  SLIP_RETURN_IF_ERROR(registry_.CheckBatch(batch, options_.key_bytes_max));
  SLIP_RETURN_IF_ERROR(CheckLogDirs(batch));
  const Timestamp now = Now();
  if (log_ != nullptr) SLIP_RETURN_IF_ERROR(Log(batch, now));
  on_logged();
  for (const auto& [at, change] : batch.changes()) {  // nothing from here on can fail
    Column& into = column(at.state);
    Change(into.entries, at.key, WhatHappens(into.entries, at.key, change.operation, now), change.value);
    SweepIfGrown(into, now);
  }
  if (!options_.sync || !HasLargeFile()) return absl::OkStatus();
  log_->Replace(LogEntries(now)).IgnoreError();  // the old file has everything too
  ShrinkLater();
  return absl::OkStatus();
}

absl::Status HeapBackend::Log(const StateBatch& batch, Timestamp now) {
  HeapLogEntry entry;
  for (const auto& [at, change] : batch.changes()) {
    const StateSpec& spec = registry_.spec(at.state);
    if (spec.kind == StateKind::kOffsetCheckpoint) continue;
    entry.Add(spec, at.key, WhatHappens(column(at.state).entries, at.key, change.operation, now), change.value);
  }
  if (entry.empty()) return absl::OkStatus();
  const std::string bytes = std::move(entry).Finish();
  return log_->can_append() ? log_->Append(bytes, options_.sync) : log_->Replace(LogEntries(now) + bytes);
}

// Returns log entries with the whole content.
std::string HeapBackend::LogEntries(Timestamp now) {
  std::string entries;
  HeapLogEntry entry;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const StateSpec& spec = registry_.specs()[i];
    if (spec.kind == StateKind::kOffsetCheckpoint) continue;
    Sweep(columns_[i].entries, now);
    for (const auto& [key, value] : columns_[i].entries) {
      entry.Add(spec, key, StateBatch::Operation::kPut, value);
      if (entry.size() < kLogEntryBytes) continue;
      entries += std::move(entry).Finish();
      entry = {};
    }
  }
  if (!entry.empty()) entries += std::move(entry).Finish();
  return entries;
}

asio::awaitable<absl::Status> HeapBackend::ShrinkFile(IoQueue& queue) {
  SLIP_CHECK(log_ != nullptr && !options_.sync);
  const absl::Status shrunk = co_await log_->ReplaceBeside(LogEntries(Now()), queue);
  ShrinkLater();
  co_return shrunk;
}

asio::awaitable<absl::Status> HeapBackend::SyncFile(IoQueue& queue) {
  SLIP_CHECK(log_ != nullptr && !options_.sync);
  if (!log_->can_append()) co_return log_->Replace(LogEntries(Now()));
  co_return co_await log_->SyncBeside(queue);
}

absl::Status HeapBackend::Reserve(uint64_t bytes) {
  SLIP_CHECK(log_ != nullptr && options_.sync);
  if (!log_->can_append()) SLIP_RETURN_IF_ERROR(log_->Replace(LogEntries(Now())));
  return log_->Reserve(bytes);
}

void HeapBackend::ShrinkLater() { shrink_at_ = std::max(kShrinkAtLeast, 2 * log_->size()); }

absl::StatusOr<std::unique_ptr<StateSnapshot>> HeapBackend::BeginSnapshot(const std::filesystem::path& directory) {
  auto snapshot = std::make_unique<HeapSnapshot>(io_, directory);
  HeapSnapshotEncoder states;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const StateSpec& spec = registry_.specs()[i];
    HeapEntries& entries = columns_[i].entries;
    Sweep(entries, Now());
    if (spec.kind == StateKind::kOffsetCheckpoint)
      AddCheckpointFiles(spec.name, options_.log_dirs, entries, snapshot->checkpoints);
    else
      states.Add(spec, entries);
  }
  if (!HasOnlyCheckpoints()) {
    SLIP_ASSIGN_OR_RETURN(snapshot->states, std::move(states).Finish());
  }
  return snapshot;
}

absl::Status HeapBackend::Restore(const std::filesystem::path& directory) {
  absl::StatusOr<std::vector<HeapState>> saved = ReadHeapSnapshot(io_, directory);
  if (absl::IsNotFound(saved.status()) && HasOnlyCheckpoints()) saved = std::vector<HeapState>();
  SLIP_RETURN_IF_ERROR(saved.status());
  for (const HeapState& state : *saved)
    SLIP_RETURN_IF_ERROR(Annotate(registry_.Find(state.spec).status(), directory.native()));

  std::vector<Column> columns(columns_.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    if (registry_.specs()[i].kind != StateKind::kOffsetCheckpoint) continue;
    SLIP_ASSIGN_OR_RETURN(columns[i].entries, ReadCheckpoints(registry_.specs()[i].name));
  }
  columns.swap(columns_);  // everything is read
  for (HeapState& state : *saved) {
    const std::optional<StateId> known = *registry_.Find(state.spec);
    if (!known) columns_.emplace_back();
    column(known ? *known : registry_.Add(state.spec)).entries = std::move(state.entries);
  }
  if (log_ == nullptr) return absl::OkStatus();
  const absl::Status logged = log_->Replace(LogEntries(Now()));
  if (!logged.ok()) {
    columns.resize(columns_.size());
    columns_ = std::move(columns);
  }
  return logged;
}

size_t HeapBackend::entries_held() const {
  size_t held = 0;
  for (const Column& column : columns_) held += column.entries.size();
  return held;
}

bool HeapBackend::HasOnlyCheckpoints() const {
  const std::vector<StateSpec>& specs = registry_.specs();
  const auto is_checkpoint = [](const StateSpec& spec) { return spec.kind == StateKind::kOffsetCheckpoint; };
  return !specs.empty() && std::ranges::all_of(specs, is_checkpoint);
}

// REQUIRES: the registry has accepted the batch.
absl::Status HeapBackend::CheckLogDirs(const StateBatch& batch) const {
  for (const auto& [at, change] : batch.changes()) {
    const StateSpec& spec = registry_.spec(at.state);
    if (spec.kind != StateKind::kOffsetCheckpoint || change.operation == StateBatch::Operation::kDelete) continue;
    SLIP_ASSIGN_OR_RETURN(const OffsetCheckpointEntry entry, ReadOffsetCheckpointEntry(at.key, change.value.bytes));
    if (std::ranges::find(options_.log_dirs, entry.log_dir, &std::filesystem::path::native) == options_.log_dirs.end())
      return absl::InvalidArgumentError(absl::StrCat("state ", spec.name, ": '", entry.log_dir, "' is not one of the ",
                                                     options_.log_dirs.size(), " log dirs"));
  }
  return absl::OkStatus();
}

absl::StatusOr<HeapEntries> HeapBackend::ReadCheckpoints(const std::string& name) {
  HeapEntries entries;
  for (const std::filesystem::path& log_dir : options_.log_dirs) {
    const std::filesystem::path path = log_dir / name;
    SLIP_ASSIGN_OR_RETURN(const OffsetCheckpoint offsets, ReadOffsetCheckpoint(io_, path));
    for (const auto& [partition, offset] : offsets) {
      std::string key = EncodeState(log_dir.native(), partition), value = EncodeState(offset);
      if (const auto entry = ReadOffsetCheckpointEntry(key, value); !entry.ok())
        return absl::DataLossError(absl::StrCat(path.native(), ": ", entry.status().message()));
      entries[std::move(key)] = {std::move(value)};
    }
  }
  return entries;
}

// Removes expired entries when the state has doubled since the last time. So this is cheap, and there are never more
// expired entries than live ones.
void HeapBackend::SweepIfGrown(Column& column, Timestamp now) {
  if (column.entries.size() < std::max(column.sweep_at, kSweepAtLeast)) return;
  Sweep(column.entries, now);
  column.sweep_at = 2 * column.entries.size();
}

}  // namespace slipstream
