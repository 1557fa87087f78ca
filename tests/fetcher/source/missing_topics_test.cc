#include "fetcher/source/missing_topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

// Adds a response for each second from `first` to `last`.
TopicFate FateAfter(TopicAbsence& absence, KafkaError response, int first, int last) {
  for (int second = first; second <= last; ++second)
    absence.Add(response, Clock::TimePoint(std::chrono::seconds(second)));
  return absence.fate();
}

TEST(TopicAbsence, OneBrokerThatKnowsTheTopicRestartsTheWait) {
  TopicAbsence absence;
  EXPECT_EQ(FateAfter(absence, KafkaError::kUnknownTopicOrPartition, 0, 29), TopicFate::kUnsure);
  EXPECT_EQ(FateAfter(absence, KafkaError::kNone, 29, 29), TopicFate::kUnsure);
  EXPECT_EQ(FateAfter(absence, KafkaError::kUnknownTopicOrPartition, 30, 59), TopicFate::kUnsure);
  EXPECT_EQ(FateAfter(absence, KafkaError::kUnknownTopicOrPartition, 60, 60), TopicFate::kDeleted);
}

TEST(TopicAbsence, NeitherSilenceNorARefusalMeansDeleted) {
  TopicAbsence absence;
  FateAfter(absence, KafkaError::kUnknownTopicOrPartition, 0, 1);
  EXPECT_EQ(FateAfter(absence, KafkaError::kUnknownTopicOrPartition, 100, 101), TopicFate::kUnsure);
  EXPECT_EQ(FateAfter(absence, KafkaError::kTopicAuthorizationFailed, 102, 200), TopicFate::kForbidden);
}

}  // namespace
}  // namespace slipstream
