// The one procedure of all audits: which checks a promise needs, and in which order.
#pragma once

#include <cstdint>

#include "audit/facts.h"
#include "log/base/asio.h"

namespace slipstream {

// Each check asks one side or both, and adds facts. The README says why they have this order.
enum class AuditCheck : uint8_t {
  kCopy,             // its topics, offsets, settings and groups; then how much the job has sent meanwhile
  kSource,           // its topics and offsets, and the ages of records that the copy has deleted
  kSizes,            // of the copy's logs, where retention.bytes may explain their start
  kStoredMarks,      // what the job has stored about missed tombstones and leader epochs
  kSourceEpochs,     // whether an election at the source has replaced records that were copied
  kLastRecords,      // whether others have replaced the copy's last records
  kGroupPlaces,      // where the offsets of groups lie in the copy
  kFirstRecords,     // reads records where checkpoints leave the copy's start open
  kGroupRecords,     // reads records where checkpoints leave the place of a group open
  kCompaction,       // whether the copy was compacted, although the source is not
  kLeftoverOffsets,  // offsets that a group has only at the copy
  kSchemas,          // both schema registries, after the offsets: a schema is older than its records
  kApplications,     // share groups, and what the user has to do before a move
  kAcls,
};

// One audit of one kind of copy. It has the facts, beginning with what the job expects.
class AuditedCopy {
 public:
  virtual ~AuditedCopy() = default;

  // Implement it as a switch without a default. Then a new check does not compile cleanly until each kind of copy makes
  // it, or says why it does not.
  virtual asio::awaitable<void> Ask(AuditCheck check) = 0;
};

// Makes the checks that the promise needs. The facts are then ready for Judge. `copy` outlives the call.
asio::awaitable<void> RunChecks(AuditedCopy& copy, Promise promise);

}  // namespace slipstream
