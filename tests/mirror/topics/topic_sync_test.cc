#include "mirror/topics/topic_sync.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

class TopicSelectionOfMirrorTest : public ::testing::Test {
 protected:
  TopicSelectionOfMirrorTest() {
    source_.topics["orders"].partitions[0] = {};
    source_.topics["__consumer_offsets"].partitions[0] = {};
  }
  std::string Explain(const char* topics, const char* exclude) {
    MirrorConfig config;
    config.topics = *TopicPatterns::Parse({topics});
    if (*exclude != '\0') config.exclude = *TopicPatterns::Parse({exclude});
    EXPECT_TRUE(SelectTopics(source_, config)->empty());
    return *ExplainNoTopics(source_, config);
  }

  ClusterMetadata source_;
};

TEST_F(TopicSelectionOfMirrorTest, AMisspeltTopicIsNamedWithWhatWasMeant) {
  EXPECT_EQ(Explain("oders", ""),
            "source: no topic of the cluster matches 'oders'; there are orders; did you mean 'orders'?");
}

TEST_F(TopicSelectionOfMirrorTest, ExcludedTopicsAreNoMisspeltOnes) {
  EXPECT_EQ(Explain("orders", "ord.*"), "source: every topic that matches is excluded");
}

}  // namespace
}  // namespace slipstream
