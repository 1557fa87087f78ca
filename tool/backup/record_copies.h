// After an append a record has two places: the original and its copy. This follows the notes from one to the other.
//
// The target has the notes about the topic in use. Kafka deletes them with their topic, so those about other lives come
// from the groups in the backup. A record is left out only if it surely has another place. All calls block.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "fetcher/client/record_set.h"
#include "tool/backup/earlier_writes.h"

namespace slipstream {

// The offsets of kAppendNotesGroup, by moment. The topics of a run share them, since each costs a download.
using StoredAppendNotes = std::map<size_t, GroupPositions>;

// Returns the records of each life that the topic has now, also as copies of copies. They have no `at_target`.
absl::StatusOr<std::vector<EarlierWrite>> FindPresentCopies(const AppendRequest& request, const EarlierWrites& earlier,
                                                            StoredAppendNotes& stored_notes);

// Keeps one place of each record that `chosen` has twice. Returns warnings about those that may still be duplicated.
absl::StatusOr<std::vector<std::string>> KeepOnePlace(const AppendRequest& request, const EarlierWrites& earlier,
                                                      StoredAppendNotes& stored_notes, size_t moment,
                                                      RecordSets& chosen);

}  // namespace slipstream
