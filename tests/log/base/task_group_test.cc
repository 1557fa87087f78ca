#include "log/base/task_group.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace slipstream {
namespace {

class TaskGroupTest : public ::testing::Test {
 protected:
  asio::awaitable<void> SleepAnHour(InterruptibleSleep& sleep) {
    const bool rang = co_await sleep.For(std::chrono::hours(1));
    seen_.emplace_back(rang ? "rang" : "interrupted");
  }
  asio::awaitable<void> WaitFor(TaskGroup& group) {
    co_await group.WaitForAll();
    seen_.emplace_back("all ended");
  }
  std::function<void()> Say(std::string what) {
    return [this, what = std::move(what)] { seen_.push_back(what); };
  }
  std::vector<std::string> Poll() {
    io_.restart();
    io_.poll();
    return std::exchange(seen_, {});
  }

  using Seen = std::vector<std::string>;
  asio::io_context io_;
  TaskGroup group_{io_}, waiters_{io_};
  Seen seen_;
};

TEST_F(TaskGroupTest, CancelEndsTheSleepsOfAllGroupsBelow) {
  TaskGroup child(group_), grandchild(child);
  InterruptibleSleep sleep(grandchild);
  grandchild.Spawn(SleepAnHour(sleep));
  waiters_.Spawn(WaitFor(group_));
  EXPECT_EQ(Poll(), Seen{});
  group_.Cancel();
  EXPECT_EQ(Poll(), (Seen{"interrupted", "all ended"}));
}

TEST_F(TaskGroupTest, WhatComesAfterCancelIsCancelledAtOnce) {
  InterruptibleSleep earlier(group_);
  group_.Cancel();
  TaskGroup child(group_);
  InterruptibleSleep later(child);
  child.OnCancel(Say("stopped"));
  EXPECT_EQ(seen_, Seen{"stopped"});
  child.Spawn(SleepAnHour(earlier));
  child.Spawn(SleepAnHour(later));
  EXPECT_EQ(Poll(), (Seen{"stopped", "interrupted", "interrupted"}));
}

TEST_F(TaskGroupTest, CancellingAChildLeavesItsParentAndSiblings) {
  TaskGroup child(group_), sibling(group_);
  child.OnCancel(Say("child"));
  sibling.OnCancel(Say("sibling"));
  child.Cancel();
  EXPECT_FALSE(group_.cancelled());
  EXPECT_EQ(Poll(), Seen{"child"});
  group_.Cancel();
  group_.Cancel();
  EXPECT_EQ(Poll(), Seen{"sibling"});
}

TEST_F(TaskGroupTest, AllGroupsAreCancelledBeforeTheFirstCall) {
  TaskGroup child(group_);
  group_.OnCancel([&] {
    seen_.emplace_back(child.cancelled() ? "cancelled" : "running");
    group_.Cancel();
  });
  group_.Cancel();
  EXPECT_EQ(Poll(), Seen{"cancelled"});
}

TEST_F(TaskGroupTest, GroupsAndSleepsAreDestroyedInAnyOrder) {
  auto parent = std::make_unique<TaskGroup>(group_);
  TaskGroup orphan(*parent);
  InterruptibleSleep sleep(*parent);
  parent->OnCancel(Say("destroyed"));
  orphan.OnCancel(Say("orphan"));
  std::make_unique<InterruptibleSleep>(group_).reset();
  parent.reset();
  group_.Cancel();
  orphan.Spawn(SleepAnHour(sleep));
  EXPECT_EQ(Poll(), Seen{});
  sleep.Interrupt();
  orphan.Cancel();
  EXPECT_EQ(Poll(), (Seen{"orphan", "interrupted"}));
}

}  // namespace
}  // namespace slipstream
