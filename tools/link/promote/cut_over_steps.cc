#include "tools/link/promote/cut_over_steps.h"

namespace slipstream {
namespace {

CutOverStep NextWhileCopying(CutOverKind kind, const StepsTaken& taken, const CutOverFacts& facts) {
  using enum CutOverStep;
  if (!taken.Has(kCheck)) return kCheck;
  if (const CutOverStep audit = kind == CutOverKind::kWithoutSource ? kTellLoss : kProve; !taken.Has(audit))
    return audit;
  if (!facts.leads_all) return kAwaitLead;
  // Once only: it may take seconds, and meanwhile the source may get new producers.
  if (!taken.Has(kSkipProducerIds)) return kSkipProducerIds;
  return kPause;
}

CutOverStep NextWhilePaused(CutOverKind kind, const StepsTaken& taken, const CutOverFacts& facts) {
  using enum CutOverStep;
  const bool has_source = kind != CutOverKind::kWithoutSource;
  if (has_source && !taken.Has(kRefreshSource)) return kRefreshSource;
  if (has_source && !facts.is_settled) return kResume;
  if (has_source && !taken.Has(kCheckAgain)) return kCheckAgain;
  if (!facts.leads_all) return kAwaitLead;
  if (!facts.has_safe_producer_ids) return kSkipProducerIds;
  if (!facts.followers_have_all) return kAwaitFollowers;
  if (has_source && !taken.Has(kProveAgain)) return kProveAgain;
  return kBegin;
}

CutOverStep NextOnceBegun(CutOverKind kind, const StepsTaken& taken, const CutOverFacts& facts) {
  using enum CutOverStep;
  if (kind == CutOverKind::kByTopic && !taken.Has(kStoreNotes)) return kStoreNotes;
  if (!taken.Has(kGiveAway)) {
    // Another broker may lead for a moment: only the leader can abort transactions.
    if (!facts.leads_all && !facts.is_giving_away) return kAwaitLead;
    if (facts.has_open_transactions) return kAbortTransactions;
    if (facts.has_shared_ids && !facts.is_giving_away) return kResetSharedIds;
    return facts.followers_have_all ? kGiveAway : kAwaitFollowers;
  }
  if (!taken.Has(kRestoreSettings)) return kRestoreSettings;
  return facts.has_left ? kEnd : kAwaitReplicas;
}

}  // namespace

const char* NameOf(CutOverStep step) {
  switch (step) {
    case CutOverStep::kCheck: return "check";
    case CutOverStep::kProve: return "prove";
    case CutOverStep::kTellLoss: return "tell loss";
    case CutOverStep::kAwaitLead: return "await lead";
    case CutOverStep::kSkipProducerIds: return "skip producer ids";
    case CutOverStep::kPause: return "pause";
    case CutOverStep::kRefreshSource: return "refresh source";
    case CutOverStep::kResume: return "resume";
    case CutOverStep::kCheckAgain: return "check again";
    case CutOverStep::kAwaitFollowers: return "await followers";
    case CutOverStep::kProveAgain: return "prove again";
    case CutOverStep::kBegin: return "begin";
    case CutOverStep::kStoreNotes: return "store notes";
    case CutOverStep::kAbortTransactions: return "abort transactions";
    case CutOverStep::kResetSharedIds: return "reset shared ids";
    case CutOverStep::kGiveAway: return "give away";
    case CutOverStep::kRestoreSettings: return "restore settings";
    case CutOverStep::kAwaitReplicas: return "await replicas";
    case CutOverStep::kEnd: return "end";
  }
  return "";
}

void StepsTaken::Add(CutOverStep step) {
  if (step == CutOverStep::kResume) return steps_.clear();
  // The proof must see the logs of the followers as they will be handed over.
  if (step == CutOverStep::kAwaitFollowers) steps_.erase(CutOverStep::kProveAgain);
  steps_.insert(step);
}

std::optional<CutOverStep> NextCutOverStep(CutOverKind kind, CutOverState state, const StepsTaken& taken,
                                           const CutOverFacts& facts) {
  if (state == CutOverState::kComplete) return std::nullopt;
  if (state == CutOverState::kBegun) return NextOnceBegun(kind, taken, facts);
  return taken.Has(CutOverStep::kPause) ? NextWhilePaused(kind, taken, facts) : NextWhileCopying(kind, taken, facts);
}

}  // namespace slipstream
