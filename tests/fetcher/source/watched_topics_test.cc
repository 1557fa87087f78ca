#include "fetcher/source/watched_topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "fetcher/source/refresh_schedule.h"

namespace slipstream {
namespace {

class WatchedTopicsTest : public testing::Test {
 protected:
  using Kind = TopicEvent::Kind;

  // What a source with `brokers` says about topic "t" in one refresh.
  struct Shown {
    int id = 1;  // 0: it has none
    int32_t partitions = 0;
    TopicFate fate = TopicFate::kUnsure;  // if it has no partitions
    bool is_selected = true;
  };

  static Uuid Id(int number) {
    static const Uuid ids[] = {Uuid{}, *Uuid::Parse("AAAAAAAAAAAAAAAAAAABAQ"), *Uuid::Parse("AAAAAAAAAAAAAAAAAAACAg")};
    return ids[number];
  }
  std::optional<Kind> Refresh(const Shown& shown, std::chrono::seconds later = std::chrono::seconds(1)) {
    now_ += later;
    ClusterMetadata metadata;
    for (int32_t id = 0; id < brokers_; ++id) metadata.brokers[BrokerId{id}] = {};
    for (int32_t i = 0; i < shown.partitions; ++i) metadata.topics["t"].partitions[i] = {};
    if (shown.partitions > 0) metadata.topics["t"].topic_id = Id(shown.id);
    std::vector<TopicEvent> events;
    topics_.Compare(
        metadata, [&](const std::string&, const TopicMetadata&) { return shown.is_selected; }, true, now_, events);
    topics_.TakeFates([&](const std::string&) { return shown.fate; }, responds_, events);
    EXPECT_LE(events.size(), 1U);
    return events.empty() ? std::nullopt : std::optional(events.front().kind);
  }

  WatchedTopics topics_;
  Clock::TimePoint now_;
  int32_t brokers_ = 1;
  bool responds_ = true;
};

// A command that acts only on events has the listed topic, whatever four refreshes have shown.
TEST_F(WatchedTopicsTest, EventsAloneKeepACommandUpToDate) {
  const std::vector<Shown> all = {{0, 1},
                                  {1, 1},
                                  {1, 2},
                                  {2, 1},
                                  {},
                                  {.fate = TopicFate::kForbidden},
                                  {.fate = TopicFate::kDeleted},
                                  {.partitions = 1, .is_selected = false}};
  for (size_t number = 0; number < all.size() * all.size() * all.size() * all.size(); ++number) {
    topics_ = {};
    std::optional<Shown> copy;
    for (size_t step = 0, rest = number; step < 4; ++step, rest /= all.size()) {
      const Shown& shown = all[rest % all.size()];
      const std::optional<Kind> event = Refresh(shown);
      const bool is_listed = shown.partitions > 0 && shown.is_selected;
      const bool is_other = is_listed && copy && copy->id != 0 && shown.id != 0 && copy->id != shown.id;
      ASSERT_EQ(event == Kind::kRecreated, is_other) << number;
      if (event == Kind::kRecreated || event == Kind::kDeleted || event == Kind::kDeselected) copy.reset();
      if (event && TopicEvent{*event, "t"}.is_listed())
        copy =
            Shown{shown.id == 0 && copy ? copy->id : shown.id, std::max(shown.partitions, copy ? copy->partitions : 0)};
      ASSERT_EQ(topics_.all().contains("t"), copy.has_value()) << number;
      ASSERT_TRUE(!is_listed || (copy->partitions >= shown.partitions && (shown.id == 0 || shown.id == copy->id)))
          << number;
      ASSERT_TRUE(topics_.is_settled()) << number;
    }
  }
}

TEST_F(WatchedTopicsTest, ARememberedTopicIsUnsettledUntilABrokerResponds) {
  topics_.Remember("t", Id(1));
  responds_ = false;
  EXPECT_EQ(Refresh({}), std::nullopt);
  EXPECT_FALSE(topics_.is_settled());
  responds_ = true;
  EXPECT_EQ(Refresh({.fate = TopicFate::kForbidden}), Kind::kForbidden);
  EXPECT_TRUE(topics_.is_settled());
  EXPECT_EQ(Refresh({.fate = TopicFate::kForbidden}), std::nullopt);
  EXPECT_EQ(Refresh({2, 1}), Kind::kRecreated);
}

TEST_F(WatchedTopicsTest, ADeletedTopicIsNotRememberedAgain) {
  EXPECT_EQ(Refresh({1, 1}), Kind::kAdded);
  EXPECT_EQ(Refresh({.fate = TopicFate::kDeleted}), Kind::kDeleted);
  topics_.Remember("t", {});
  EXPECT_THAT(topics_.all(), testing::IsEmpty());
}

TEST_F(WatchedTopicsTest, AnotherIdCountsOnceAnotherBrokerCouldObject) {
  brokers_ = 2;
  EXPECT_EQ(Refresh({1, 1}), Kind::kAdded);
  EXPECT_EQ(Refresh({2, 1}), Kind::kMayBeNew);
  EXPECT_EQ(Refresh({2, 1}, kBrokerPatience - std::chrono::seconds(1)), std::nullopt);
  EXPECT_FALSE(topics_.is_settled());
  EXPECT_EQ(Refresh({1, 1}), Kind::kAdded) << "the first broker was stale";
  EXPECT_TRUE(topics_.is_settled());

  EXPECT_EQ(Refresh({2, 1}), Kind::kMayBeNew);
  EXPECT_EQ(Refresh({2, 1}, kBrokerPatience), std::nullopt);
  EXPECT_EQ(Refresh({2, 1}), Kind::kRecreated);
  EXPECT_TRUE(topics_.is_settled());
}

}  // namespace
}  // namespace slipstream
