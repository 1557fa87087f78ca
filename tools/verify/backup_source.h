// A restore point of a backup as a side of `verify`: it has the batches that `restore` would write.
#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "audit/batch_source.h"
#include "tools/backup/read/staged_ranges.h"
#include "tools/backup/read/transaction_ledger.h"
#include "tools/common/opened_backup.h"

namespace slipstream {

class BackupSource final : public BatchSource {
 public:
  // `at`: the text of --at. Without `reads_records` its streams tell only where partitions begin and end. `checks_all`:
  // it looks for damage in all restore points. Errors carry their exit codes.
  static absl::StatusOr<std::unique_ptr<BackupSource>> Open(OpenedBackup backup, const std::string& at,
                                                            bool reads_records, bool checks_all = false);

  // With `checks_all`: what the listing and the backup's notes show. Errors as before.
  const absl::Status& damage() const { return damage_; }
  bool is_spoiled() const { return is_spoiled_; }  // this restore point lacks records because of that
  // Returns a line with the restore point, and what it costs to compare these partitions.
  std::string DescribeCosts(const std::vector<TopicPartition>& partitions) const;

  // For a backup that lacks records of this cluster. Fails if it is its own source, and a restore point is overdue.
  absl::Status CheckKeepsUpWith(const std::string& cluster_id) const;

  const OpenedBackup& backup() const { return backup_; }
  const RestorePlan& plan() const { return plan_; }
  StagedRanges& staged() const { return *staged_; }  // the store, for reading one partition after the other
  // Calls StagedRanges::Expect, unless the backup is a directory, where requests cost nothing.
  void StageInOrder(const std::vector<TopicPartition>& partitions) const;

  const std::string& name() const override { return backup_.store->location(); }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  void Expect(const std::vector<TopicPartition>& partitions, bool /*reads_all*/) override { StageInOrder(partitions); }
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override;
  bool is_backup() const override { return true; }
  bool live() const override { return is_latest_ && !backup_.catalog.head().header.ends_run; }
  absl::Status StillThere(const TopicPartition&) override { return absl::OkStatus(); }

 private:
  BackupSource(OpenedBackup backup, RestorePlan plan)
      : backup_(std::move(backup)),
        plan_(std::move(plan)),
        staged_(std::make_unique<StagedRanges>(*backup_.store, plan_)) {}

  const OpenedBackup backup_;
  const RestorePlan plan_;
  const std::unique_ptr<StagedRanges> staged_;
  absl::Status damage_;
  std::vector<TopicPartition> partitions_;
  std::optional<TransactionLedger> ledger_;  // read with the first records
  bool reads_records_ = false, is_latest_ = false, is_spoiled_ = false;
};

}  // namespace slipstream
