#include "backup/catalog.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "backup/backup_file.h"
#include "log/check.h"
#include "log/in_parallel.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kCatalogReadsAtOnce = 8;
// A start reads all entries after the newest state, and the writer keeps their ranges in memory.
constexpr int64_t kEntriesPerStateMax = 200, kIntervalsPerState = 60;
constexpr size_t kRangesPerStateMax = 50'000;
constexpr int64_t kEntriesCheckedMax = 2000;

bool IsLost(const absl::Status& read) { return absl::IsNotFound(read) || absl::IsDataLoss(read); }

std::vector<int64_t> NumbersBetween(int64_t after, int64_t last) {
  std::vector<int64_t> numbers(static_cast<size_t>(std::max<int64_t>(last - after, 0)));
  std::iota(numbers.begin(), numbers.end(), after + 1);
  return numbers;
}

absl::Status OtherClusterInBackup(const ObjectStore& store, const std::string& found, const std::string& source) {
  return absl::FailedPreconditionError(
      absl::StrCat(store.location(), " is the backup of cluster ", found, ", but the source is cluster ", source,
                   ". Check --bootstrap-server; a new or restored cluster needs another --to"));
}

}  // namespace

Timestamp TimeOf(const ObjectStore& store) {
  return {std::chrono::ceil<std::chrono::milliseconds>(store.Now().time_since_epoch()).count()};
}

absl::StatusOr<Catalog> Catalog::Open(ObjectStore& store) {
  const absl::Status named = ReadBackupFile(store).status();
  if (!named.ok() && !IsLost(named)) return named;
  Catalog catalog(store);
  SLIP_RETURN_IF_ERROR(catalog.Load());
  // The entries say all that backup.json says, so a restore can do without it.
  if (!named.ok() && catalog.head_.header.number == 0) return named;
  return catalog;
}

absl::StatusOr<Catalog> Catalog::OpenOrCreate(ObjectStore& store, const std::string& cluster_id) {
  const absl::StatusOr<std::string> named = ReadBackupFile(store);
  if (!named.ok() && !absl::IsNotFound(named.status())) return named.status();
  if (named.ok() && *named != cluster_id) return OtherClusterInBackup(store, *named, cluster_id);
  Catalog catalog(store);
  SLIP_RETURN_IF_ERROR(catalog.Load());
  SLIP_RETURN_IF_ERROR(Annotate(catalog.damage_, "the backup cannot go on here, so choose another --to"));
  const EntryHeader& last = catalog.head_.header;
  if (last.number > 0 && last.cluster_id != cluster_id) return OtherClusterInBackup(store, last.cluster_id, cluster_id);
  if (last.number == 0) {
    const absl::Status place = CheckPlaceOfNewBackup(store);
    // The objects that it has found may be those of a writer that began just now.
    if (absl::IsFailedPrecondition(place) && store.Read(NumberedName(kLogFolder, 1)).ok())
      if (const absl::StatusOr<Catalog> begun = Open(store); begun.ok() && begun->head_.header.number > 0)
        return OpenOrCreate(store, cluster_id);
    SLIP_RETURN_IF_ERROR(place);
  }
  if (named.ok()) return catalog;
  const absl::Status created = CreateBackupFile(store, cluster_id);
  if (absl::IsAlreadyExists(created)) return OpenOrCreate(store, cluster_id);  // another writer was faster
  if (!created.ok()) return created;
  return catalog;
}

absl::Status Catalog::LoadHorizons() {
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> pruned, ListNumbers(*store_, kPrunedFolder));
  oldest_state_ = pruned.empty() ? 0 : pruned.back();
  SLIP_ASSIGN_OR_RETURN(horizons_, ListNumbers(*store_, kHorizonFolder, oldest_state_));
  if (horizons_.empty()) return absl::OkStatus();
  // The prune of an earlier release writes nothing into pruned/. It has carried out a horizon if the entries before
  // that one are gone.
  const absl::Status first = store_->Read(NumberedName(kLogFolder, std::max<int64_t>(oldest_state_, 1))).status();
  if (!absl::IsNotFound(first)) return first;
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> entries, ListNumbers(*store_, kLogFolder));
  for (const int64_t horizon : horizons_)
    if (entries.empty() || horizon <= entries.front()) oldest_state_ = horizon;
  std::erase_if(horizons_, [this](int64_t horizon) { return horizon <= oldest_state_; });
  return absl::OkStatus();
}

absl::Status Catalog::Load() {
  SLIP_RETURN_IF_ERROR(LoadHorizons());
  SLIP_ASSIGN_OR_RETURN(states_, ListNumbers(*store_, kStateFolder));
  const int64_t last_state = states_.empty() ? 0 : states_.back();
  SLIP_ASSIGN_OR_RETURN(const CatalogEntry state, StateUpTo(last_state));
  if (state.header.number != last_state) unread_state_ = last_state;
  std::erase_if(states_, [&](int64_t number) { return number > state.header.number; });
  head_.Apply(state);
  BeginSpan();
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> entries, ListNumbers(*store_, kLogFolder, state.header.number));
  // One hole is enough to show the damage, however high the last number is.
  const int64_t last = std::min(std::max(last_state, entries.empty() ? 0 : entries.back()),
                                state.header.number + static_cast<int64_t>(entries.size()) + kEntriesPerStateMax);
  const absl::Status read =
      ReadEach(kLogFolder, NumbersBetween(state.header.number, last), [this](absl::StatusOr<CatalogEntry>& entry) {
        if (entry.ok()) Apply(*entry);
        return entry.status();
      });
  if (!IsLost(read)) return read;
  damage_ = absl::DataLossError(read.message());
  return absl::OkStatus();
}

absl::StatusOr<CatalogEntry> Catalog::Read(const char* folder, int64_t number) const {
  const std::string name = NumberedName(folder, number), place = absl::StrCat(store_->location(), "/", name);
  const absl::StatusOr<std::string> bytes = store_->Read(name);
  if (absl::IsNotFound(bytes.status()))
    return absl::DataLossError(absl::StrCat(place, " is missing; a rule of the bucket may have deleted it"));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<CatalogEntry> entry = DecodeEntry(*bytes);
  if (!entry.ok()) return Annotate(entry.status(), absl::StrCat(place, " cannot be read"));
  if (entry->header.number != number)
    return absl::DataLossError(absl::StrCat(place, " holds entry ", entry->header.number));
  return entry;
}

absl::Status Catalog::ReadEach(const char* folder, const std::vector<int64_t>& numbers,
                               absl::FunctionRef<absl::Status(absl::StatusOr<CatalogEntry>&)> take) const {
  for (size_t first = 0; first < numbers.size(); first += kCatalogReadsAtOnce) {
    std::vector<absl::StatusOr<CatalogEntry>> read(std::min(kCatalogReadsAtOnce, numbers.size() - first));
    InParallel(read.size(), read.size(), [&](size_t i) { read[i] = Read(folder, numbers[first + i]); });
    for (absl::StatusOr<CatalogEntry>& entry : read) SLIP_RETURN_IF_ERROR(take(entry));
  }
  return absl::OkStatus();
}

absl::StatusOr<CatalogEntry> Catalog::StateUpTo(int64_t number) const {
  for (auto state = states_.rbegin(); state != states_.rend(); ++state) {
    if (*state > number) continue;
    absl::StatusOr<CatalogEntry> read = Read(kStateFolder, *state);
    if (!IsLost(read.status())) return read;
  }
  return CatalogEntry{};
}

absl::StatusOr<CatalogHead> Catalog::HeadAt(int64_t number) const {
  if (number >= head_.header.number) return head_;
  SLIP_ASSIGN_OR_RETURN(const CatalogEntry state, StateUpTo(number));
  CatalogHead head;
  head.Apply(state);
  SLIP_RETURN_IF_ERROR(
      ReadEach(kLogFolder, NumbersBetween(state.header.number, number), [&](absl::StatusOr<CatalogEntry>& entry) {
        if (entry.ok()) head.Apply(*entry);
        return entry.status();
      }));
  return head;
}

absl::Status Catalog::ForEachAddition(absl::FunctionRef<void(const CatalogEntry&)> visit) const {
  return ForEachPart([visit](const CatalogEntry& entry, CatalogPart) { visit(entry); });
}

absl::Status Catalog::ForEachPart(absl::FunctionRef<void(const CatalogEntry&, CatalogPart)> visit) const {
  int64_t seen = 0;  // up to this entry
  const auto take = [&](absl::StatusOr<CatalogEntry>& read, CatalogPart part) {
    if (!read.ok()) return IsLost(read.status()) ? absl::OkStatus() : read.status();
    CatalogEntry& entry = *read;
    // Two states overlap if a writer began while the one before was still storing its state.
    const auto is_seen = [&](const auto& added) { return added.entry <= seen; };
    std::erase_if(entry.objects, is_seen);
    std::erase_if(entry.moments, is_seen);
    std::erase_if(entry.events, is_seen);
    visit(entry, part);
    seen = entry.header.number;
    return absl::OkStatus();
  };
  const auto take_entry = [&](absl::StatusOr<CatalogEntry>& entry) {
    return take(entry, CatalogPart::kEntryOfLostState);
  };
  std::optional<std::vector<int64_t>> entries;  // listed only if a state is lost or pruned
  const auto take_sum = [&](absl::StatusOr<CatalogEntry>& state, CatalogPart part) -> absl::Status {
    if (state.ok() && state->first > seen + 1) {
      if (!entries) {
        SLIP_ASSIGN_OR_RETURN(entries, ListNumbers(*store_, kLogFolder, seen));
      }
      const std::vector<int64_t> instead(std::ranges::upper_bound(*entries, seen),
                                         std::ranges::lower_bound(*entries, state->first));
      SLIP_RETURN_IF_ERROR(ReadEach(kLogFolder, instead, take_entry));
    }
    return take(state, part);
  };
  const auto take_state = [&](absl::StatusOr<CatalogEntry>& state) { return take_sum(state, CatalogPart::kState); };
  SLIP_RETURN_IF_ERROR(ReadEach(kStateFolder, states_, take_state));
  absl::StatusOr<CatalogEntry> recent = recent_;
  return take_sum(recent, CatalogPart::kRecent);
}

absl::StatusOr<CatalogDamage> Catalog::FindNewestDamage() const {
  const int64_t first = std::max<int64_t>(oldest_state_, 1), last = head_.header.number;
  SLIP_ASSIGN_OR_RETURN(const std::vector<int64_t> listed, ListNumbers(*store_, kLogFolder, first - 1));
  int64_t missing = last;
  while (missing >= first && std::ranges::binary_search(listed, missing)) --missing;
  std::vector<int64_t> numbers = NumbersBetween(std::max(missing, last - kEntriesCheckedMax), last);
  if (missing >= first) numbers.insert(numbers.begin(), missing);

  CatalogDamage damage;
  auto number = numbers.begin();
  SLIP_RETURN_IF_ERROR(ReadEach(kLogFolder, numbers, [&](absl::StatusOr<CatalogEntry>& entry) {
    const int64_t read = *number++;
    if (!IsLost(entry.status())) return entry.status();
    damage = {read, entry.status()};
    return absl::OkStatus();
  }));
  if (unread_state_ > damage.number) damage = {unread_state_, Read(kStateFolder, unread_state_).status()};
  return damage;
}

void Catalog::BeginSpan() {
  recent_ = {};
  recent_.header = head_.header;
  recent_.first = head_.header.number + 1;
  recent_since_ = head_.header.time;
}

void Catalog::Apply(const CatalogEntry& entry) {
  head_.Apply(entry);
  recent_.header = entry.header;
  if (recent_since_ < Timestamp{0}) recent_since_ = entry.header.time;
  recent_.objects.insert(recent_.objects.end(), entry.objects.begin(), entry.objects.end());
  recent_.moments.insert(recent_.moments.end(), entry.moments.begin(), entry.moments.end());
  recent_.events.insert(recent_.events.end(), entry.events.begin(), entry.events.end());
}

bool Catalog::StateIsDue() const {
  const EntryHeader& last = head_.header;
  size_t ranges = 0;
  for (const DataObject& object : recent_.objects) ranges += object.ranges.size();
  const bool is_old = last.time.value - recent_since_.value >= kIntervalsPerState * last.writer.interval_ms;
  return last.ends_run || (is_old && !recent_.moments.empty()) || ranges >= kRangesPerStateMax ||
         last.number - recent_.first + 1 >= kEntriesPerStateMax;
}

absl::Status Catalog::Append(const CatalogEntry& entry) {
  const int64_t number = entry.header.number;
  if (number != head_.header.number) {  // else only the state is left to store
    SLIP_CHECK(number == head_.header.number + 1);
    const absl::Status created = CreateCatalogObject(*store_, NumberedName(kLogFolder, number), EncodeEntry(entry));
    if (absl::IsAlreadyExists(created)) {
      SLIP_ASSIGN_OR_RETURN(const CatalogEntry other, Read(kLogFolder, number));
      return absl::AbortedError(absl::StrCat("another backup writes to ", store_->location(), ": process ",
                                             other.header.writer.pid, " on ", other.header.writer.host,
                                             ". This one stops, and nothing is lost; run only one of them"));
    }
    SLIP_RETURN_IF_ERROR(created);
    Apply(entry);
  }
  if (!StateIsDue()) return absl::OkStatus();
  head_.AddAll(recent_);
  SLIP_RETURN_IF_ERROR(CreateCatalogObject(*store_, NumberedName(kStateFolder, number), EncodeEntry(recent_)));
  states_.push_back(number);
  BeginSpan();
  return absl::OkStatus();
}

}  // namespace slipstream
