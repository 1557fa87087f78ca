#include "tools/mirror/topics/topic_owner.h"

#include <gtest/gtest.h>

#include <vector>

#include "tools/mirror/topics/owner_facts.h"

namespace slipstream::topic_owner_test {

using enum CopyEvidence;
using Claim = TopicClaim;
using Owner = Ownership;

constexpr auto kCreated = &OwnerFacts::is_created, kConfirmed = &OwnerFacts::is_confirmed,
               kPassesGaps = &OwnerFacts::passes_gaps, kNamed = &OwnerFacts::is_named;

TopicEvidence Of(const std::vector<CopyEvidence>& partitions) {
  TopicEvidence topic;
  for (const CopyEvidence partition : partitions) topic.Add(partition);
  return topic;
}

TEST(WhoseTopic, ClaimsRecordsAndFlagsDecide) {
  struct Case {
    Claim claim;
    std::vector<CopyEvidence> partitions;
    std::vector<bool OwnerFacts::*> flags;
    Owner owner;
  };
  const Case cases[] = {
      {Claim::kOwn, {kUnknown}, {}, Owner::kOwn},
      {Claim::kOwn, {kCopy, kForeign}, {}, Owner::kOwn},  // the other partitions of a copy continue
      {Claim::kOwn, {kAfterGap, kAppended}, {}, Owner::kOwn},

      {Claim::kNone, {kEmpty, kNoRecords}, {}, Owner::kEmpty},
      {Claim::kNone, {kUnknown}, {kCreated}, Owner::kEmpty},
      {Claim::kRefused, {kEmpty}, {}, Owner::kEmpty},
      {Claim::kLapsed, {kEmpty}, {}, Owner::kEmpty},
      {Claim::kOther, {kEmpty}, {kCreated, kNamed, kConfirmed}, Owner::kOtherSource},
      {Claim::kOther, {kNoRecords}, {}, Owner::kOtherSource},
      {Claim::kUnavailable, {kEmpty}, {kCreated}, Owner::kUndecided},

      {Claim::kNone, {kCopy, kEmpty}, {}, Owner::kMatched},
      {Claim::kNone, {kCopy, kAfterGap, kEndsAtStart, kUnreadable}, {}, Owner::kMatched},
      {Claim::kUnavailable, {kCopy}, {}, Owner::kMatched},
      {Claim::kOther, {kCopy}, {}, Owner::kMatched},             // a chain of mirrors has lost its middle
      {Claim::kNone, {kCopy, kUnknown}, {}, Owner::kUndecided},  // the next one may be foreign

      {Claim::kNone, {kCopy, kForeign}, {}, Owner::kForeign},  // such as idle partitions of swapped clusters
      {Claim::kNone, {kUnknown, kForeign}, {}, Owner::kForeign},
      {Claim::kLapsed, {kEmpty, kForeign}, {kNamed, kConfirmed, kPassesGaps}, Owner::kForeign},
      {Claim::kUnavailable, {kCopy, kForeign}, {}, Owner::kUndecided},
      {Claim::kNone, {kEmpty, kUnreadable}, {}, Owner::kUnreadable},

      {Claim::kNone, {kAfterGap, kEmpty}, {kNamed}, Owner::kUnproven},
      {Claim::kNone, {kAfterGap}, {kPassesGaps}, Owner::kUnproven},
      {Claim::kNone, {kAfterGap}, {kPassesGaps, kNamed}, Owner::kMerged},
      {Claim::kRefused, {kAfterGap}, {}, Owner::kUnproven},
      {Claim::kRefused, {kAfterGap}, {kPassesGaps}, Owner::kMatched},
      {Claim::kNone, {kEndsAtStart}, {}, Owner::kMerged},
      {Claim::kLapsed, {kAppended, kCopy}, {kNamed}, Owner::kMerged},
      {Claim::kRefused, {kAppended}, {kNamed}, Owner::kMerged},
      {Claim::kOther, {kAppended}, {kNamed}, Owner::kOtherSource},
      {Claim::kNone, {kAppended, kAfterGap}, {kConfirmed}, Owner::kMatched},

      {Claim::kOpposite, {kEndsAtStart, kNoRecords}, {}, Owner::kMatched},
      {Claim::kOpposite, {kEmpty}, {}, Owner::kEmpty},
      {Claim::kOpposite, {kAfterGap}, {kPassesGaps}, Owner::kUnproven},
      {Claim::kOpposite, {kAppended}, {kNamed}, Owner::kMerged},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(&each - cases);
    OwnerFacts facts{.claim = each.claim, .partitions = Of(each.partitions)};
    for (const auto flag : each.flags) facts.*flag = true;

    // Compaction matters exactly where records would be merged.
    const bool merges = each.owner == Owner::kMerged;
    EXPECT_EQ(WhoseTopic(facts), merges ? Owner::kNeedsPolicy : each.owner);
    facts.is_compacted = true;
    EXPECT_EQ(WhoseTopic(facts), merges ? Owner::kCompacted : each.owner);
    facts.is_compacted = false;
    EXPECT_EQ(WhoseTopic(facts), each.owner);
  }
}

TEST(WhoseTopic, SettingsWaitForAllPartitions) {
  EXPECT_TRUE(MayChangeTopic(Owner::kOwn, Of({kCopy, kAfterGap})));
  EXPECT_TRUE(MayChangeTopic(Owner::kEmpty, Of({kEmpty})));
  EXPECT_FALSE(MayChangeTopic(Owner::kOwn, Of({kCopy, kUnknown})));
  EXPECT_FALSE(MayChangeTopic(Owner::kOwn, Of({kCopy, kForeign})));
  EXPECT_FALSE(MayChangeTopic(Owner::kOtherSource, Of({kEmpty})));
}

TEST(JudgeClaim, TheNewestClaimCountsWhileItsMirrorRuns) {
  const std::chrono::sys_seconds now(std::chrono::hours(1000));
  const DirectionNote own{"east", "orders", {}, 2}, other{"north", "orders", {}}, renamed{"east", "sales", {}};
  const DirectionNote older{"west", "orders", {}, 1}, as_new{"west", "orders", {}, 2};
  const TopicNote running{.origins = {{"east", now}, {"north", now}}};
  const TopicNote ended{.origins = running.origins, .ended = {"north"}};
  const TopicNote silent{.origins = {{"north", now - std::chrono::hours(1)}}};

  const std::pair<NotesAboutCopy, Claim> cases[] = {
      {{}, Claim::kNone},
      {{.claim = &own}, Claim::kOwn},
      {{.claim = &own, .opposite = &older}, Claim::kOwn},
      {{.claim = &own, .opposite = &as_new, .origin = &running}, Claim::kOpposite},
      {{.origin = &running}, Claim::kOwn},
      {{.origin = &silent}, Claim::kNone},
      {{.opposite = &older, .origin = &running}, Claim::kOpposite},
      {{.claim = &other, .origin = &running}, Claim::kOther},
      {{.claim = &other, .origin = &ended}, Claim::kLapsed},
      {{.claim = &other, .origin = &silent}, Claim::kLapsed},
      {{.claim = &other}, Claim::kLapsed},
      {{.claim = &renamed, .origin = &running}, Claim::kLapsed},
  };
  for (const auto& each : cases) EXPECT_EQ(JudgeClaim(each.first, "east", "orders", now), each.second) << &each - cases;
}

}  // namespace slipstream::topic_owner_test
