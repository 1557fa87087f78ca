#include "tools/restore/append/lacking_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/backup/read/record_survey.h"
#include "tools/restore/restore_ranges.h"

namespace slipstream {
namespace {

// Damage is passed here. The plan of the append names it, if it matters.
absl::StatusOr<RecordSurveys> SurveyAtRestorePoint(const AppendRequest& request, size_t restore_point,
                                                   const RecordSets& sets) {
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan,
                        PlanRanges(request.backup, request.SummaryOf(restore_point), BoundsOfRecords(sets)));
  plan.on_damage = [](const PlannedRange&, const absl::Status&) {};
  SLIP_ASSIGN_OR_RETURN(const TransactionLedger ledger, ReadLedger(*request.backup.store, plan));
  return SurveyRecords(*request.backup.store, plan, ledger, sets);
}

// Returns true if each of its offsets was a record, and no other record lies between the copies.
bool IsCopiedOneToOne(const FinishedWrite& write) {
  return write.records == RecordSet(write.records.bounds()) && write.records.CountOffsets() == write.count &&
         write.at_target.to - write.at_target.from == write.count;
}

}  // namespace

Offset LackingRecords::EndOf(const TopicAtRestorePoint& then, int32_t partition) const {
  Offset end = then.marks.at(partition).end;
  if (request_.IsSameTopic(&then) && request_.in_use.partitions.contains(partition))
    end = std::min(end, request_.in_use.partitions.at(partition).start);
  return LimitByOffsetFlags({Offset{0}, end}, request_.restore).to;
}

absl::StatusOr<const RecordSets*> LackingRecords::At(size_t restore_point) {
  if (by_restore_point_.contains(restore_point)) return &by_restore_point_.at(restore_point);
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request_.At(restore_point));
  RecordSets lacking;
  for (const auto& [number, mark] : then->marks)
    if (request_.IsChosen(number))
      lacking[{request_.topic, number}] =
          RecordSet(LimitByOffsetFlags({Offset{0}, EndOf(*then, number)}, request_.restore));
  const std::string life = request_.LifeOf(*then);
  SLIP_ASSIGN_OR_RETURN(std::vector<Present> writes, FindPresent(life, restore_point));
  std::ranges::stable_partition(writes, &Present::is_sure);
  for (const Present& present : writes) {
    const auto found = lacking.find({request_.topic, present.partition});
    if (found == lacking.end()) continue;
    if (present.is_sure)
      found->second = found->second.Without(present.records);
    else
      TakeOutUnsure(present, restore_point, life, found->second);
  }
  SLIP_RETURN_IF_ERROR(DropUncommitted(restore_point, lacking));
  return &(by_restore_point_[restore_point] = std::move(lacking));
}

TopicRestorePoints::Found LackingRecords::FindLastRestorePointWithSome(size_t restore_point) {
  SLIP_ASSIGN_OR_RETURN(const RecordSets* const lacking, At(restore_point));
  const PartitionRanges bounds = BoundsOfRecords(*lacking);
  if (bounds.empty()) return std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const newest, request_.At(restore_point));
  const auto is_same_life = [&](const TopicAtRestorePoint* then) {
    return then != nullptr && then->described.id == newest->described.id;
  };
  const auto ends_search = [&](const TopicAtRestorePoint* then) {
    return !is_same_life(then) || std::ranges::any_of(bounds, [&](const auto& each) {
      return each.second.to > LogStartAt(*then, each.first.partition);
    });
  };
  SLIP_ASSIGN_OR_RETURN(const std::optional<size_t> found,
                        request_.restore_points.FindLast(request_.topic, restore_point + 1, ends_search));
  if (!found) return found;
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const then, request_.restore_points.At(request_.topic, *found));
  return is_same_life(then) ? found : std::nullopt;
}

absl::StatusOr<std::vector<LackingRecords::Present>> LackingRecords::FindPresent(const std::string& life,
                                                                                 size_t restore_point) {
  std::map<size_t, RecordSets> restored;  // by restore point: the restores that may have left out transactions
  for (const EarlierWrite& write : earlier_.all)
    if (write.noted.life == life && write.restored_at.value_or(restore_point) < restore_point &&
        !IsCopiedOneToOne(write.noted))
      restored[*write.restored_at][{request_.topic, write.partition}] = write.noted.records;
  for (auto& [restored_at, sets] : restored) {
    SLIP_ASSIGN_OR_RETURN(const RecordSurveys surveys, SurveyAtRestorePoint(request_, restored_at, sets));
    for (auto& [name, records] : sets) records = surveys.at(name).WithoutUnended(records);
  }
  std::vector<Present> all;
  for (const EarlierWrite& write : earlier_.all) {
    if (write.noted.life != life) continue;
    Present present{write.partition, write.noted.records, !write.noted.has_unknown_hole};
    const TopicPartition name{request_.topic, write.partition};
    if (write.restored_at && restored[*write.restored_at].contains(name))
      present.records = restored.at(*write.restored_at).at(name);
    SLIP_RETURN_IF_ERROR(TakeOutDeleted(write.noted, present));
    all.push_back(std::move(present));
  }
  return all;
}

absl::Status LackingRecords::TakeOutDeleted(const FinishedWrite& write, Present& present) {
  const RecordSet copies(write.at_target);
  const RecordSet deleted = copies.Within({Offset{0}, request_.in_use.partitions.at(present.partition).start});
  if (deleted.empty()) return absl::OkStatus();
  if (!own_life_) {
    SLIP_ASSIGN_OR_RETURN(own_life_, FindOwnLifeInBackup());
  }
  const RecordSet lost = deleted.Without((*own_life_)[{request_.topic, present.partition}]);
  has_deleted_copies_ |= lost != deleted;
  if (lost == copies) {
    present.records = {};
  } else if (IsCopiedOneToOne(write)) {
    const int64_t shift = write.records.bounds().from - write.at_target.from;
    for (const RecordSet::Piece& piece : lost.pieces())
      present.records =
          present.records.Without(RecordSet(OffsetRange{piece.offsets.from + shift, piece.offsets.to + shift}));
  } else if (!lost.empty()) {
    present.is_sure = false;
  }
  return absl::OkStatus();
}

absl::StatusOr<RecordSets> LackingRecords::FindOwnLifeInBackup() const {
  SLIP_ASSIGN_OR_RETURN(
      const std::optional<size_t> last,
      request_.restore_points.FindLastWith(request_.topic, request_.backup.history.restore_points.size()));
  if (!last) return RecordSets();
  SLIP_ASSIGN_OR_RETURN(const TopicAtRestorePoint* const newest, request_.At(*last));
  if (!request_.IsSameTopic(newest)) return RecordSets();
  return request_.FindStoredOffsets(*last);
}

// Only a new command that names both offsets may duplicate records.
void LackingRecords::TakeOutUnsure(const Present& present, size_t restore_point, const std::string& life,
                                   RecordSet& lacking) {
  const RecordSet rest = lacking.Without(present.records), unsure = lacking.Without(rest);
  if (unsure.empty()) return;
  const OffsetRange offsets = unsure.bounds();
  const bool takes_them = request_.restore.from_offset && request_.restore.to_offset && earlier_.noted == nullptr;
  remarks_[{life, present.partition}] =
      absl::StrCat(request_.in_use.name, "-", present.partition, " received offsets ", offsets.from.value, " to ",
                   offsets.to.value - 1, " before, and lacks an unknown part of them; ",
                   takes_them ? "this append duplicates the others"
                              : absl::StrCat(request_.AtFlagOf(restore_point), " --partition ", present.partition,
                                             " --from-offset ", offsets.from.value, " --to-offset ", offsets.to.value,
                                             " appends all of them, and duplicates the others"));
  if (!takes_them) lacking = rest;
}

// A transaction that an earlier write has left out is lacking only if it has committed since.
absl::Status LackingRecords::DropUncommitted(size_t restore_point, RecordSets& lacking) {
  RecordSets transactions;
  for (const auto& [name, records] : lacking)
    for (const RecordSet::Piece& piece : records.pieces())
      if (!piece.has_all) transactions[name].Add(piece);
  if (transactions.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const RecordSurveys surveys, SurveyAtRestorePoint(request_, restore_point, transactions));
  for (const auto& [name, survey] : surveys) {
    if (survey.records > 0 || !survey.lost.empty()) continue;
    lacking[name] = lacking[name].Without(transactions.at(name));
    if (!survey.unended.empty())
      remarks_[{"", name.partition}] = DescribeUnendedTransaction(name, survey.unended.front().offsets.from);
  }
  return absl::OkStatus();
}

std::vector<std::string> LackingRecords::Remarks() const {
  std::vector<std::string> all;
  for (const auto& [subject, remark] : remarks_) all.push_back(remark);
  return all;
}

RecordSets RecordsBefore(const RecordSets& sets, const TopicAtRestorePoint& then) {
  RecordSets part;
  for (const auto& [name, records] : sets) part[name] = records.Within({Offset{0}, LogStartAt(then, name.partition)});
  return part;
}

RecordSets RecordsSince(const RecordSets& sets, const TopicAtRestorePoint& then) {
  RecordSets part;
  for (const auto& [name, records] : sets)
    part[name] = records.Without(RecordSet(OffsetRange{Offset{0}, LogStartAt(then, name.partition)}));
  return part;
}

int64_t CountOffsetsOf(const RecordSets& sets) {
  int64_t count = 0;
  for (const auto& [name, records] : sets) count += records.CountOffsets();
  return count;
}

PartitionRanges BoundsOfRecords(const RecordSets& sets) {
  PartitionRanges ranges;
  for (const auto& [name, records] : sets)
    if (!records.empty()) ranges[name] = records.bounds();
  return ranges;
}

}  // namespace slipstream
