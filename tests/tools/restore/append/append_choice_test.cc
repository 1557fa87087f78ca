#include "tools/restore/append/append_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/tools/restore/scripted_backup.h"

namespace slipstream {
namespace {

using testing::HasSubstr;

// A backup, and its topic as the target has it now: at first, as in the last restore point.
struct AppendScene {
  explicit AppendScene(const std::vector<int64_t>& log_starts) : script(log_starts) {
    log() = {Offset{log_starts.back()}, Offset{10 * std::ssize(log_starts)}};
  }

  PartitionInUse& log() { return topic.partitions[0]; }

  void CreateTopicAgain() {
    script.CreateTopicAgain();
    topic.id = script.topic_id();
    log() = {Offset{0}, Offset{0}};
  }

  // Returns the offsets to append, such as "[0,5)[8,10)", or "done", "nothing" or the error.
  std::string Choose(const RestoreRequest& request = {}) {
    const OpenedBackup backup = script.Open();
    TopicRestorePoints restore_points(backup.catalog, backup.history, {topic.name});
    const AppendTarget target{cluster_id, restores, appends};
    StoredCheckpoints stored;
    const auto choice = ChooseAppend({backup, restore_points, target, topic.name, topic, request}, stored);
    if (!choice.ok()) return std::string(choice.status().message());
    if (choice->restore_point == nullptr) return "nothing";
    if (!HasWorkLeft(*choice)) return "done";

    chosen = choice->checkpoints.at(ScriptedBackup::Orders());
    std::string offsets;
    for (const RecordSet::Piece& piece : chosen.append->chosen.pieces())
      absl::StrAppend(&offsets, "[", piece.offsets.from.value, ",", piece.offsets.to.value, ")");
    return offsets;
  }

  // Leaves the target as a run does that has written all `count` records of the last choice.
  void Finish(int64_t count) {
    chosen.step = RestoreStep::kWritten;
    chosen.next.target = Offset{count};
    chosen.append->records.count = count;
    chosen.append->first_batch = log().end;
    chosen.append->counted_to = log().end = log().end + count;
    appends[ScriptedBackup::Orders()] = chosen;
  }

  ScriptedBackup script;
  TopicInUse topic{.name = "orders", .id = script.topic_id()};
  std::string cluster_id = ScriptedBackup::kCluster;
  RestoreTarget::Checkpoints restores, appends;
  RestoreCheckpoint chosen;
};

TEST(AppendChoice, TakesWhatTheTopicHasDeleted) {
  struct Row {
    const char* name;
    std::vector<int64_t> log_starts;
    RestoreRequest request;
    const char* chosen;
  };
  const std::vector<Row> rows = {
      {"no deletion", {0, 0}, {}, "nothing"},
      {"one deletion", {0, 0, 15}, {}, "[0,15)"},
      {"deleted before the backup began", {4, 4, 15}, {}, "[4,15)"},
      {"neighbouring deletions are one accident", {0, 5, 15}, {}, "[0,15)"},
      {"the last of two accidents", {0, 5, 5, 25}, {.takes_last_deletion = true}, "[5,25)"},
      {"both accidents", {0, 5, 5, 25}, {.from_offset = 0}, "[0,25)"},
      {"one restore point", {0, 0, 15}, {.at = ScriptedBackup::TextAt(1)}, "[0,10)"},
      {"offsets end at the log start", {0, 0, 15}, {.from_offset = 12, .to_offset = 28}, "[12,15)"},
      {"times",
       {0, 0, 15},
       {.from_time = ScriptedBackup::TextAt(0, 3), .to_time = ScriptedBackup::TextAt(1, 2)},
       "[3,12)"},
      {"another partition", {0, 0, 15}, {.partitions = {1}}, "nothing"},
  };
  for (const Row& row : rows) EXPECT_EQ(AppendScene(row.log_starts).Choose(row.request), row.chosen) << row.name;
}

TEST(AppendChoice, AsksAboutEarlierDeletionsUnlessRetentionExplainsThem) {
  AppendScene scene({0, 5, 5, 25});
  EXPECT_THAT(scene.Choose(), HasSubstr("20 records from its last deletion, and 5 from earlier deletions"));
  scene.topic.settings["retention.ms"].value = "86400000";
  EXPECT_EQ(scene.Choose(), "[5,25)");
}

TEST(AppendChoice, ARecreatedTopicLacksAllOfTheOldOne) {
  AppendScene scene({0, 0});
  scene.CreateTopicAgain();
  EXPECT_EQ(scene.Choose(), "[0,20)");
  scene.script.AddRestorePoint(0);
  scene.log().end = Offset{10};
  EXPECT_EQ(scene.Choose(), "[0,20)") << "also when the backup has the new topic";
}

TEST(AppendChoice, AnotherClusterNeedsARange) {
  AppendScene scene({0, 0});
  scene.cluster_id = "west";
  EXPECT_THAT(scene.Choose(), HasSubstr("cannot determine which records"));
  EXPECT_EQ(scene.Choose({.from_offset = 5}), "[5,20)");
}

TEST(AppendChoice, NoRecordIsAppendedTwice) {
  AppendScene scene({0, 0, 15});
  ASSERT_EQ(scene.Choose({.from_offset = 5, .to_offset = 8}), "[5,8)");
  scene.Finish(3);
  ASSERT_EQ(scene.Choose(), "[0,5)[8,15)");
  scene.Finish(12);
  EXPECT_EQ(scene.Choose(), "done");
  EXPECT_EQ(scene.Choose({.from_offset = 0}), "nothing");
  scene.log().start = Offset{18};
  EXPECT_EQ(scene.Choose(), "[15,18)");
}

TEST(AppendChoice, AnUnfinishedAppendKeepsItsChoice) {
  AppendScene scene({0, 0, 15});
  ASSERT_EQ(scene.Choose(), "[0,15)");
  scene.chosen.next.target = Offset{0};
  scene.chosen.append->counted_to = scene.log().end;
  scene.appends[ScriptedBackup::Orders()] = scene.chosen;
  scene.log().start = Offset{25};
  EXPECT_EQ(scene.Choose(), "[0,15)");
  EXPECT_THAT(scene.Choose({.from_offset = 0}), HasSubstr("has an unfinished append"));
}

TEST(AppendChoice, LeavesOutWhatARestoreHasWritten) {
  AppendScene scene({0, 0});
  scene.CreateTopicAgain();
  const OpenedBackup backup = scene.script.Open();
  RestoreCheckpoint& restore = scene.restores[ScriptedBackup::Orders()];
  restore.point = backup.NameOfPoint(backup.history.restore_points.front());
  restore.source_topic = "orders";
  restore.target_topic_id = scene.topic.id;
  restore.first = Offset{0};
  restore.next.target = scene.log().end = Offset{10};
  EXPECT_THAT(scene.Choose(), HasSubstr("has an unfinished restore"));
  restore.step = RestoreStep::kConfigured;
  EXPECT_EQ(scene.Choose(), "[10,20)");
}

}  // namespace
}  // namespace slipstream
