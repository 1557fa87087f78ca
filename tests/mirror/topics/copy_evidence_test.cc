#include "mirror/topics/copy_evidence.h"

#include <gtest/gtest.h>

#include <vector>

namespace slipstream {
namespace {

using enum CopyEvidence;

TopicEvidence Of(const std::vector<CopyEvidence>& partitions, bool is_known_copy = false) {
  TopicEvidence topic{.is_known_copy = is_known_copy};
  for (const CopyEvidence partition : partitions) topic.Add(partition);
  return topic;
}

TEST(TopicEvidence, OnlyCopiesAndEmptyTopicsAreChanged) {
  struct Case {
    std::vector<CopyEvidence> partitions;
    bool is_known_copy, may_write, may_change;
  };
  const Case cases[] = {
      {{}, false, true, true},
      {{kEmpty, kEmpty}, false, true, true},
      {{kCopy, kEmpty}, false, true, true},
      {{kCopy, kUnknown}, false, false, false},  // the next one may be foreign
      {{kCopy, kForeign}, false, false, false},  // such as idle partitions of swapped clusters
      {{kEmpty, kForeign}, false, false, false},
      {{kUnclear, kEmpty}, false, true, false},
      {{kUnclear, kCopy}, false, true, true},
      {{kCopy, kForeign}, true, true, false},  // the others of a copy go on
      {{kCopy, kUnknown}, true, true, false},
      {{kUnclear}, true, true, true},
  };
  for (const Case& each : cases) {
    const TopicEvidence topic = Of(each.partitions, each.is_known_copy);
    EXPECT_EQ(topic.MayWriteRecords(), each.may_write) << &each - cases;
    EXPECT_EQ(topic.MayChangeTopic(), each.may_change) << &each - cases;
  }
}

}  // namespace
}  // namespace slipstream
