// Reads the records of a plan to learn what the catalog does not say: where a time lies, and what a range holds.
// Both functions block, and their errors are those of the store.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "fetcher/client/record_set.h"
#include "log/record/record_batch.h"
#include "tools/backup/read/transaction_outcomes.h"
#include "tools/backup/restore_plan.h"

namespace slipstream {

// The two differ where offsets are missing between the records.
struct PlaceOfTime {
  Offset after_earlier;  // after the record before the one that was found; the mark's start if there is none
  Offset found;          // of the first record with that timestamp or a later one; the mark's end if there is none
  // The last record after it with an earlier timestamp, as far as its stored range shows; -1: there is none.
  Offset last_earlier = {};
};
// Searches the chosen partitions from the starts of their marks. Damaged ranges count as missing offsets.
absl::StatusOr<std::map<TopicPartition, PlaceOfTime>> FindPlacesOfTime(ObjectStore& store, const RestorePlan& plan,
                                                                       Timestamp time);

struct RecordSurvey {
  int64_t records = 0, bytes = 0;
  int64_t batch_bytes_max = 0;
  Timestamp oldest, newest;  // as the headers of the batches tell; -1: no record has a timestamp
  Timestamp first;           // of the first record that has one
  // What the count leaves out.
  std::vector<UnendedTransaction> unended;
  std::vector<OffsetRange> lost;

  RecordSet WithoutUnended(RecordSet set) const;
};
using RecordSurveys = std::map<TopicPartition, RecordSurvey>;
// Sees each part of a batch that is counted. Its error ends the survey.
using SurveyVisitor = std::function<absl::Status(const TopicPartition&, const RecordBatchView&, OffsetRange part)>;
// Counts the committed records of these sets. kDataLoss: one is damaged, and the plan does not pass damage.
absl::StatusOr<RecordSurveys> SurveyRecords(ObjectStore& store, const RestorePlan& plan,
                                            const TransactionLedger& ledger, const RecordSets& sets,
                                            const SurveyVisitor& visit = nullptr);

}  // namespace slipstream
