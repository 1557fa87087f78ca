// Checks that a topic of the target takes and keeps the records of an append. A refusal is kFailedPrecondition.
#pragma once

#include <absl/status/status.h>

#include <string>

#include "tools/backup/read/record_survey.h"
#include "tools/common/warning_sink.h"
#include "tools/restore/append/append_choice.h"

namespace slipstream {

inline bool IsNewAppend(const RestoreCheckpoint& checkpoint) { return checkpoint.producer.producer_id < 0; }

// Their age is that of the first record. Kafka deletes a log from its start, so a late record goes no sooner than that.
AppendedRecords AppendedRecordsOf(const RecordSurvey& survey);

// Returns ", and with --at '...'", for the advice to restore these records without --append.
std::string AtFlagForRestore(const AppendChoice& choice);

// Needs no download. Warns of the settings and partitions in which the topic differs from topic `from` of the backup.
absl::Status CheckAppendedTopic(const TopicInUse& topic, const std::string& from, const AppendChoice& choice,
                                const std::string& brokers, const WarningSink& warn);
// Warns if the topic will soon delete the records. `surveys`: of the new appends.
absl::Status CheckAppendedRecords(const TopicInUse& topic, const AppendChoice& choice, const RecordSurveys& surveys,
                                  const WarningSink& warn);

}  // namespace slipstream
