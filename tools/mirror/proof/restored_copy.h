// The checks of a cluster that a restore has written.
#pragma once

#include "audit/audited_cluster.h"
#include "audit/checks.h"

namespace slipstream {

class RestoredCopy final : public AuditedCopy {
 public:
  // Both outlive this. `facts`: from ExpectRestored.
  RestoredCopy(AuditedCluster& target, AuditFacts& facts) : target_(target), facts_(facts) {}

  asio::awaitable<void> Ask(AuditCheck check) override {
    switch (check) {
      case AuditCheck::kCopy: co_await target_.AskAsCopy(facts_); break;

      case AuditCheck::kSource:  // a restore point never changes, and the facts have it
      case AuditCheck::kStoredMarks:
      case AuditCheck::kSourceEpochs:
      case AuditCheck::kSizes:         // see AllowSourceRetention
      case AuditCheck::kFirstRecords:  // the checkpoints have these places
      case AuditCheck::kGroupPlaces:
      case AuditCheck::kGroupRecords:
      case AuditCheck::kLastRecords:  // only `verify --records` downloads the records to compare
      case AuditCheck::kCompaction:
      case AuditCheck::kLeftoverOffsets:  // the gate makes these itself
      case AuditCheck::kApplications:
      case AuditCheck::kSchemas:
      case AuditCheck::kAcls: break;
    }
  }

 private:
  AuditedCluster& target_;
  AuditFacts& facts_;
};

}  // namespace slipstream
