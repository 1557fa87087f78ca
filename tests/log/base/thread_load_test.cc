#include "log/base/thread_load.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

namespace slipstream {
namespace {

TEST(ThreadLoadTest, AThreadIsAddedOnlyIfNoneHasRoom) {
  struct Case {
    std::vector<ThreadWork> threads;
    size_t threads_max;
    std::optional<ThreadRelief> expected;
  };
  const std::vector<Case> cases = {
      {{ThreadWork{0.7}}, 4, std::nullopt},
      {{ThreadWork{0.9}}, 1, std::nullopt},
      {{ThreadWork{0.9}}, 2, ThreadRelief{0, 1, 0}},
      {{ThreadWork{0.1}, ThreadWork{1}}, 4, ThreadRelief{1, 0, 0.1}},
      {{ThreadWork{0.7}, ThreadWork{1}}, 4, ThreadRelief{1, 2, 0}},
      {{ThreadWork{0.9}, ThreadWork{1}}, 4, ThreadRelief{1, 2, 0}},
      {{ThreadWork{0.7}, ThreadWork{1}}, 2, std::nullopt},
      {{ThreadWork{1, 1}}, 4, std::nullopt},
      {{ThreadWork{1, 1}, ThreadWork{0.9, 3}}, 4, ThreadRelief{1, 2, 0}},
      {{ThreadWork{0.5, 64}, ThreadWork{1, 8}}, 4, ThreadRelief{1, 0, 0.5}},
  };
  for (size_t i = 0; i < cases.size(); ++i)
    EXPECT_EQ(PlanRelief(cases[i].threads, cases[i].threads_max), cases[i].expected) << i;
}

}  // namespace
}  // namespace slipstream
