#include "tools/link/promote/cut_over_steps.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace slipstream {
namespace {

constexpr int kCutOverFactBits = 8;

CutOverFacts CutOverFactsOf(int bits) {
  const auto bit = [bits](int number) { return (bits >> number & 1) != 0; };
  return {bit(0), bit(1), bit(2), bit(3), bit(4), bit(5), bit(6), bit(7)};
}

// One call of promote in a world where each step reaches its goal.
struct ModelOfCutOver {
  CutOverKind kind;
  CutOverState state;
  CutOverFacts facts;
  StepsTaken taken = {};

  std::optional<CutOverStep> Next() const { return NextCutOverStep(kind, state, taken, facts); }

  void Take(CutOverStep step) {
    using enum CutOverStep;
    facts.is_settled |= step == kCheck;
    facts.leads_all |= step == kAwaitLead;
    facts.has_safe_producer_ids |= step == kSkipProducerIds;
    facts.followers_have_all |= step == kAwaitFollowers;
    facts.has_left |= step == kAwaitReplicas;
    if (step == kAbortTransactions) facts.has_open_transactions = facts.followers_have_all = false;
    if (step == kResetSharedIds) facts.has_shared_ids = facts.followers_have_all = false;
    if (step == kBegin) state = CutOverState::kBegun;
    if (step == kEnd) state = CutOverState::kComplete;
    taken.Add(step);
  }
};

// Visits each step of each kind, from each stored state. Before any one step the facts change to any others.
void ForEachCutOverStep(const std::function<void(const ModelOfCutOver&, CutOverStep)>& visit) {
  const std::function<void(ModelOfCutOver, bool)> run = [&](ModelOfCutOver model, bool may_change) {
    for (int steps = 0; model.Next(); ++steps) {
      ASSERT_LT(steps, 30) << "it does not end";
      for (int bits = 0; may_change && bits < 1 << kCutOverFactBits; ++bits)
        run({model.kind, model.state, CutOverFactsOf(bits), model.taken}, false);
      const CutOverStep step = *model.Next();
      visit(model, step);
      model.Take(step);
    }
    EXPECT_EQ(model.state, CutOverState::kComplete);
  };
  for (const CutOverKind kind : {CutOverKind::kAll, CutOverKind::kByTopic, CutOverKind::kWithoutSource})
    for (const CutOverState state : {CutOverState::kLinked, CutOverState::kBegun, CutOverState::kComplete})
      for (const int bits : {0b10010000, 0b1001111}) run({kind, state, CutOverFactsOf(bits)}, true);
}

TEST(CutOverSteps, AllIsCheckedBeforeTheStepThatCannotBeUndone) {
  ForEachCutOverStep([](const ModelOfCutOver& model, CutOverStep step) {
    using enum CutOverStep;
    if (step != kBegin) return;
    ASSERT_EQ(model.state, CutOverState::kLinked);
    ASSERT_TRUE(model.taken.Has(kCheck) && model.taken.Has(kPause));
    ASSERT_TRUE(model.facts.leads_all && model.facts.has_safe_producer_ids && model.facts.followers_have_all);
    if (model.kind == CutOverKind::kWithoutSource)
      ASSERT_TRUE(model.taken.Has(kTellLoss));
    else
      ASSERT_TRUE(model.facts.is_settled && model.taken.Has(kCheckAgain) && model.taken.Has(kProveAgain));
  });
}

TEST(CutOverSteps, OnlyWaitsAreTakenOnBothSidesOfThatStep) {
  ForEachCutOverStep([](const ModelOfCutOver& model, CutOverStep step) {
    ASSERT_NE(model.state, CutOverState::kComplete);
    if (step == CutOverStep::kAwaitLead || step == CutOverStep::kAwaitFollowers) return;
    ASSERT_EQ(step > CutOverStep::kBegin, model.state == CutOverState::kBegun);
  });
}

TEST(CutOverSteps, AFailoverNeverAsksTheSource) {
  ForEachCutOverStep([](const ModelOfCutOver& model, CutOverStep step) {
    using enum CutOverStep;
    const bool asks = step == kProve || step == kRefreshSource || step == kCheckAgain || step == kProveAgain;
    ASSERT_FALSE(model.kind == CutOverKind::kWithoutSource && (asks || step == kResume));
  });
}

TEST(CutOverSteps, FollowersGetTheLeadOnlyWithAllRecordsAndMarkers) {
  ForEachCutOverStep([](const ModelOfCutOver& model, CutOverStep step) {
    if (step != CutOverStep::kGiveAway) return;
    ASSERT_TRUE(model.facts.followers_have_all && !model.facts.has_open_transactions);
    ASSERT_TRUE((model.facts.leads_all && !model.facts.has_shared_ids) || model.facts.is_giving_away);
    ASSERT_TRUE(model.kind != CutOverKind::kByTopic || model.taken.Has(CutOverStep::kStoreNotes));
  });
}

TEST(CutOverSteps, TheTopicsAreForgottenLast) {
  ForEachCutOverStep([](const ModelOfCutOver& model, CutOverStep step) {
    if (step != CutOverStep::kEnd) return;
    ASSERT_TRUE(model.facts.has_left);
    ASSERT_TRUE(model.taken.Has(CutOverStep::kGiveAway) && model.taken.Has(CutOverStep::kRestoreSettings));
  });
}

TEST(CutOverSteps, AFollowerThatFellBehindNeedsANewProof) {
  StepsTaken taken;
  taken.Add(CutOverStep::kProveAgain);
  taken.Add(CutOverStep::kAwaitFollowers);
  EXPECT_FALSE(taken.Has(CutOverStep::kProveAgain));
}

}  // namespace
}  // namespace slipstream
