#include "fetcher/source/topic_selection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fetcher/client/topic_filter.h"

namespace slipstream {
namespace {

class TopicSelectionTest : public ::testing::Test {
 protected:
  TopicSelectionTest() {
    for (const char* const name : {"orders", "payments", "__consumer_offsets", "__remote_log_metadata"})
      source_.topics[name].partitions[0] = {};
  }
  // Returns the error of a run that ends when it has caught up.
  std::string Check(const char* topics, const char* exclude, const std::vector<std::string>& forbidden = {}) {
    SelectionRules rules{.topics = *TopicPatterns::Parse({topics}), .is_unfit = IsInternal, .prefix = "source: "};
    if (*exclude != '\0') rules.exclude = *TopicPatterns::Parse({exclude});
    TopicSelection selection(std::move(rules), reporter_);
    return std::string(selection.CheckPatterns(source_, /*until_caught_up=*/true, forbidden).message());
  }

  ClusterMetadata source_;
  asio::io_context io_;
  std::vector<std::string> warnings_;
  NoticeReporter reporter_{io_, [this](const FollowNotice& notice) { warnings_.push_back(notice.text); }};
};

TEST_F(TopicSelectionTest, AMisspeltTopicIsNamedWithWhatWasMeant) {
  EXPECT_EQ(Check("oders", ""),
            "source: no topic of the cluster matches 'oders'; there are orders, payments; did you mean 'orders'?");
}

TEST_F(TopicSelectionTest, ExcludedTopicsAreNoMisspeltOnes) {
  EXPECT_EQ(Check("orders", "ord.*"), "source: every topic that matches 'orders' is excluded by 'ord.*'");
  EXPECT_THAT(warnings_, testing::IsEmpty());
}

TEST_F(TopicSelectionTest, AnExcludedNameBesideASelectedOneIsAWarning) {
  EXPECT_EQ(Check("orders,payments", "ord.*"), "");
  EXPECT_THAT(warnings_, testing::ElementsAre("source: every topic that matches 'orders' is excluded by 'ord.*'"));
}

TEST_F(TopicSelectionTest, AForbiddenNameIsExplainedAsSuch) {
  EXPECT_THAT(Check("ledger", "", {"ledger"}), testing::HasSubstr("TOPIC_AUTHORIZATION_FAILED for ledger"));
}

}  // namespace
}  // namespace slipstream
