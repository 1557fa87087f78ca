#include "tools/link/records/slow_followers.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace slipstream {
namespace {

TEST(SlowFollowers, AFollowerIsSlowOnlyBesideOneThatWaits) {
  struct Row {
    std::string first, second;  // at each look; x: it lacks records
    bool is_first_slow;
  };
  for (const Row& row : {Row{"xxxxx", ".....", true},
                         {"xxxxx", "..x..", true},
                         {"xxxxx", "xxxxx", false},
                         {"xxxxx", ".x.x.", false},
                         {"xx.xx", ".....", false},
                         {"xxxx", "....", false}}) {
    SlowFollowers followers;
    SlowFollowers::TimePoint now{std::chrono::hours(1)};
    for (size_t look = 0; look < row.first.size(); ++look)
      followers.Look({{BrokerId{1}, row.first[look] == 'x'}, {BrokerId{2}, row.second[look] == 'x'}},
                     now += SlowFollowers::kLookEvery);
    EXPECT_EQ(followers.At(now), row.is_first_slow ? std::set{BrokerId{1}} : std::set<BrokerId>())
        << row.first << " " << row.second;
    EXPECT_TRUE(followers.At(now + std::chrono::minutes(1)).empty());
  }
}

}  // namespace
}  // namespace slipstream
