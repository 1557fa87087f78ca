#include "tests/sim/journal/simulation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream::sim {
namespace {

JournalSimOutcome RunJournals(uint64_t seed) {
  return SimulateJournals(seed, JournalSimOptions::Draw(seed), /*echo=*/false);
}

TEST(JournalSimulation, ASeedRepeats) { EXPECT_EQ(RunJournals(3).ToString(), RunJournals(3).ToString()); }

TEST(JournalSimulation, Log228_EachKindOfCutNeedsAReplay) {
  JournalSimOutcome all;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    const JournalSimOutcome outcome = RunJournals(seed);
    ASSERT_FALSE(outcome.violation) << "seed " << seed << ": " << outcome.violation->what;
    all.Add(outcome);
  }

  for (const char* kind : {"sync", "append", "flush", "roll", "truncation", "new start", "deletion", "setting aside",
                           "move", "compaction", "retention", "failed call", "replay"})
    EXPECT_THAT(all.restores, testing::Contains(testing::Key(kind)));
}

}  // namespace
}  // namespace slipstream::sim
