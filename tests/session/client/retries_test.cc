#include "session/client/retries.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

class RetriesTest : public ::testing::Test {
 protected:
  // Moves the clock from alarm to alarm.
  template <class T>
  T Finish(asio::awaitable<T> work) {
    std::optional<T> result;
    asio::co_spawn(io_, std::move(work), [&result](std::exception_ptr, T value) { result = std::move(value); });
    io_.restart();
    for (io_.poll(); !result; io_.poll()) clock_.AdvanceTo(clock_.NextAlarm().value());
    return *result;
  }

  // Returns the results in order, and then the last one again and again.
  static asio::awaitable<absl::Status> NextOf(std::deque<absl::Status>& results) {
    const absl::Status result = results.front();
    if (results.size() > 1) results.pop_front();
    co_return result;
  }

  absl::Status Persist(Retries& retries, std::deque<absl::Status> results, seconds each_takes = seconds(0)) {
    const Retries::Step step = [&] {
      tried_at_ms_.push_back(PassedMs());
      clock_.Advance(each_takes);
      return NextOf(results);
    };
    return Finish(retries.Persist(step));
  }

  int64_t PassedMs() { return (clock_.Now() - began_) / milliseconds(1); }

  const absl::Status busy_ = absl::UnavailableError("busy"), denied_ = absl::PermissionDeniedError("denied");
  VirtualClock clock_;
  const Clock::TimePoint began_ = clock_.Now();
  asio::io_context io_;
  TaskGroup tasks_{io_};
  std::vector<int64_t> tried_at_ms_;
};

TEST_F(RetriesTest, PausesGrowUntilTheTimeIsOver) {
  Retries retries(tasks_, {milliseconds(600)}, clock_);
  EXPECT_EQ(Persist(retries, {busy_}), busy_);
  EXPECT_THAT(tried_at_ms_, ElementsAre(0, 20, 60, 140, 300, 500, 700));
}

TEST_F(RetriesTest, AnErrorThatStaysIsNotRetried) {
  Retries retries(tasks_, kRetryWithoutEnd, clock_);
  EXPECT_EQ(Persist(retries, {busy_, denied_, absl::OkStatus()}), denied_);
}

TEST_F(RetriesTest, OneTryNeverWaits) {
  Retries retries(tasks_, kOneTry, clock_);
  EXPECT_EQ(Persist(retries, {busy_, absl::OkStatus()}), busy_);
  EXPECT_EQ(PassedMs(), 0);
}

TEST_F(RetriesTest, SlowRequestsStillGetTheirTries) {
  Retries retries(tasks_, {.time = seconds(1), .tries = 3}, clock_);
  EXPECT_EQ(Persist(retries, {busy_}, seconds(30)), busy_);
  EXPECT_EQ(tried_at_ms_.size(), 3u);
}

TEST_F(RetriesTest, AnOutageIsReportedOnceAndSlowsTheTries) {
  Retries retries(tasks_, {seconds(7)}, clock_);
  std::vector<int64_t> reported_at_ms;
  retries.ReportDelay([&](const absl::Status&) { reported_at_ms.push_back(PassedMs()); });
  EXPECT_EQ(Persist(retries, {busy_}), busy_);

  EXPECT_THAT(reported_at_ms, ElementsAre(5'100));
  std::erase_if(tried_at_ms_, [](int64_t at) { return at < 5'000; });
  EXPECT_THAT(tried_at_ms_, ElementsAre(5'100, 6'100, 7'100));
}

TEST_F(RetriesTest, AFailedRefreshTakesThePlaceOfATry) {
  Retries retries(tasks_, kRetryWithoutEnd, clock_);
  std::deque<absl::Status> refreshes = {busy_, absl::OkStatus(), denied_};
  retries.KeepFresh([&] { return NextOf(refreshes); });
  EXPECT_EQ(Persist(retries, {busy_}), denied_);
  EXPECT_THAT(tried_at_ms_, ElementsAre(0, 60));
}

TEST_F(RetriesTest, ALoopGoesOnAfterAFailedRefresh) {
  Retries retries(tasks_, {.tries = 2}, clock_);
  std::deque<absl::Status> refreshes = {denied_, busy_, busy_, busy_};
  for (int cluster = 0; cluster < 2; ++cluster) retries.KeepFresh([&] { return NextOf(refreshes); });

  EXPECT_TRUE(Finish(retries.AwaitNextTry()));
  EXPECT_FALSE(Finish(retries.AwaitNextTry()));
  EXPECT_EQ(refreshes.size(), 2u) << "each cluster is refreshed once";
}

TEST_F(RetriesTest, CancellingTheOwnerEndsAPause) {
  const std::unique_ptr<Alarm> alarm = clock_.MakeAlarm(io_.get_executor());
  alarm->Set(began_ + milliseconds(30), [this] { tasks_.Cancel(); });
  Retries retries(tasks_, kRetryWithoutEnd, clock_);
  EXPECT_EQ(Persist(retries, {busy_}), busy_);
  EXPECT_EQ(PassedMs(), 30);
}

}  // namespace
}  // namespace slipstream
