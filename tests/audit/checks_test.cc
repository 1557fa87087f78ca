#include "audit/checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "log/base/task_group.h"

namespace slipstream {
namespace {

std::vector<AuditCheck> ChecksOf(Promise promise) {
  struct RecordedCopy final : AuditedCopy {
    asio::awaitable<void> Ask(AuditCheck check) override {
      asked.push_back(check);
      co_return;
    }
    std::vector<AuditCheck> asked;
  } copy;

  asio::io_context io;
  TaskGroup tasks(io);
  tasks.Spawn(RunChecks(copy, promise));
  io.run();
  return copy.asked;
}

TEST(AuditChecks, AStrongerPromiseHasAllChecksOfAWeakerOne) {
  EXPECT_THAT(ChecksOf(Promise::kRunning), testing::IsSubsetOf(ChecksOf(Promise::kGoal)));
  EXPECT_EQ(ChecksOf(Promise::kComplete).size(), static_cast<size_t>(AuditCheck::kAcls) + 1);
}

// Otherwise records that expire between the two questions would count as lost.
TEST(AuditChecks, TheCopyIsAskedBeforeTheSource) {
  for (const Promise promise : {Promise::kRunning, Promise::kGroups, Promise::kGoal, Promise::kComplete}) {
    std::vector<AuditCheck> first = ChecksOf(promise);
    first.resize(2);
    EXPECT_THAT(first, testing::ElementsAre(AuditCheck::kCopy, AuditCheck::kSource));
  }
}

}  // namespace
}  // namespace slipstream
