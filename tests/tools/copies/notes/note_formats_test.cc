// The exact bytes of each note. Clusters hold them, and earlier releases read them: never change an expected text.
#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "fetcher/reading/key_marks.h"
#include "log/record/compression.h"
#include "tools/copies/notes/direction_note.h"
#include "tools/copies/notes/mirror_checkpoint.h"
#include "tools/copies/notes/promoted_note.h"
#include "tools/copies/notes/restore_checkpoint.h"
#include "tools/copies/notes/settings_note.h"
#include "tools/copies/notes/topic_note.h"

namespace slipstream {
namespace {

class NoteFormatTest : public ::testing::Test {
 protected:
  RestoreCheckpoint OfRestore() const {
    return {.point = "P",
            .words = 7,
            .source_topic = "orders",
            .target_topic_id = copy_id_,
            .step = RestoreStep::kWritten,
            .first = Offset{1},
            .producer = {42, 3, 0},
            .epoch_start = Offset{2},
            .next = {Offset{9}, Offset{8}}};
  }

  const Uuid source_id_{1, 2}, copy_id_{3, 4};
  const std::chrono::sys_seconds at_{std::chrono::seconds(17)};
};

TEST_F(NoteFormatTest, Position) {
  const MirrorCheckpoint checkpoint{.source_topic_id = source_id_,
                                    .target_topic_id = copy_id_,
                                    .next = {Offset{100}, Offset{90}},
                                    .last_epoch = LeaderEpoch{5},
                                    .read_epoch = LeaderEpoch{6},
                                    .producer = {42, 3, 80},
                                    .older = {{Offset{60}, Offset{55}}, {Offset{0}, Offset{0}}},
                                    .chosen = ChosenPlace::kStart};
  const std::string text = "1 AAAAAAAAAAEAAAAAAAAAAg AAAAAAAAAAMAAAAAAAAABA 100 90 5 42 3 80 6 40:35 60:55 0:0:start";
  EXPECT_EQ(PrintMirrorCheckpoint(checkpoint, 30), text);
  EXPECT_EQ(PrintMirrorCheckpoint(ParseMirrorCheckpoint(text).value(), 30), text);
  EXPECT_EQ(CheckpointsGroup("east", "west"), "slipstream-mirror-positions.east.west");
}

TEST_F(NoteFormatTest, Origin) {
  TopicNote note{.origins = {{"east", at_}, {"south", at_}},
                 .given = {{"chosen", "all,defaults"}, {"cleanup.policy", "compact,delete"}},
                 .ended = {"east"},
                 .stopped = at_,
                 .copy_of = {{"east", "orders"}},
                 .logins = {{"east", "ab12"}}};
  note.former.expired_before = 5;
  note.former.bytes = 6;
  note.former.bytes_until = 7;
  note.created = {3, 2};
  note.lacked = 8;
  const std::string text =
      "east 17,south 17,chosen=all+defaults,cleanup.policy=compact+delete,ended=east,stopped=17,"
      "topic=orders@east,expired=5,trimmed=6@7,login=ab12@east,created=3@2,lacked=8";
  EXPECT_EQ(PrintNote(note), text);
  EXPECT_EQ(PrintNote(ParseNote(text + ",later=field")), text);
}

TEST_F(NoteFormatTest, Direction) {
  const DirectionNote note{
      .source_cluster = "east", .source_topic = "orders", .topic_id = copy_id_, .turn = 2, .is_partial = true};
  const std::string text = "from=orders@east id=AAAAAAAAAAMAAAAAAAAABA turn=2 partial";
  EXPECT_EQ(PrintDirectionNote(note), text);
  EXPECT_EQ(ParseDirectionNote(text), note);
}

TEST_F(NoteFormatTest, MarkAboutKeys) {
  const KeyMark mark{.whole_at = Timestamp{17}, .is_in_doubt = true};
  EXPECT_EQ(PrintKeyMark(mark), "whole=17 doubt");
  EXPECT_EQ(ParseKeyMark("whole=17 doubt"), mark);
}

TEST_F(NoteFormatTest, SettingsOfALink) {
  const DescribedSettings settings = {{"cleanup.policy", {.value = "compact", .is_own = true}},
                                      {"retention.ms", {.value = "5", .is_own = false}}};
  const std::string text = "own cleanup.policy=compact\ninherited retention.ms=5\norigin east orders 17\n";
  std::string printed;
  for (const auto& [name, setting] : settings) printed += PrintSettingLine(name, setting);
  EXPECT_EQ(printed + PrintOriginLine("east", {"orders", at_}), text);
  EXPECT_EQ(ParseStoredSettings(text), settings);
  EXPECT_EQ(ParseOriginLines(text), (OriginsOfTopic{{"east", {"orders", at_}}}));
}

TEST_F(NoteFormatTest, Promotion) {
  const PromotedTopic topic{.link = {"east", "orders", source_id_},
                            .topic_id = copy_id_,
                            .broker = BrokerId{9},
                            .producer_ids_above = 42,
                            .ends = {Offset{4}, Offset{5}},
                            .at = at_};
  const std::string words = "east orders AAAAAAAAAAEAAAAAAAAAAg AAAAAAAAAAMAAAAAAAAABA 9 42 17";
  for (const bool is_complete : {false, true}) {
    const PromotedNotes notes = {{"copy", {topic, is_complete}}};
    const StoredNotes stored = {{{"copy", 0}, {Offset{4}, (is_complete ? "promoted " : "handing-over ") + words}},
                                {{"copy", 1}, {Offset{5}, ""}}};
    EXPECT_EQ(PrintPromotedNotes(notes), stored);
    EXPECT_EQ(ParsePromotedNotes(stored), notes);
  }
}

TEST_F(NoteFormatTest, Restore) {
  RestoreCheckpoint checkpoint = OfRestore();
  checkpoint.places->emplace(Offset{6}, Offset{5});
  checkpoint.unset_groups = std::set<uint32_t>{11};
  checkpoint.has_hole = checkpoint.has_retention = checkpoint.is_short = true;
  checkpoint.limits["retention.ms"] = "5";
  const std::string text =
      R"({"first":1,"from":"orders","hole":true,"id":"AAAAAAAAAAMAAAAAAAAABA","limits":{"retention.ms":"5"},)"
      R"("next":[9,8],"places":[[6,5]],"point":"P","producer":[42,3,2],"restore":1,"retention":true,"short":true,)"
      R"("step":1,"unset":[11],"words":7})";
  EXPECT_EQ(PrintRestoreCheckpoint(checkpoint, 4096), text);
  EXPECT_EQ(PrintRestoreCheckpoint(ParseRestoreCheckpoint(text).value(), 4096), text);
}

TEST_F(NoteFormatTest, Append) {
  RestoreCheckpoint checkpoint = OfRestore();
  checkpoint.range = OffsetRange{Offset{5}, Offset{9}};
  checkpoint.range_flags = "F";
  const FinishedWrite earlier{"L0", RecordSet(OffsetRange{Offset{0}, Offset{4}}), {Offset{10}, Offset{14}}, 4};
  checkpoint.append = AppendCheckpoint{.life = "L1",
                                       .since = "S",
                                       .records = {4, 400, 30, 20},
                                       .first_batch = Offset{15},
                                       .counted_to = Offset{19},
                                       .earlier = {earlier},
                                       .chosen = RecordSet(*checkpoint.range),
                                       .log_start = Offset{3}};
  const auto text_with = [](const std::string& writes) {
    return R"({"append":{"batches":[15,19],"life":"L1","records":[4,400,30,20],"since":"S","start":3,"writes":")" +
           writes +
           R"("},"first":1,"from":"orders","id":"AAAAAAAAAAMAAAAAAAAABA","next":[9,8],"places":[],"point":"P",)"
           R"("producer":[42,3,2],"range":[5,9,"F"],"restore":2,"step":1,"words":7})";
  };

  // Another version of the gzip library may write other bytes, but must read these.
  const std::string stored = text_with("H4sIAAAAAAAAA4uOjlbyMVDSiY420DGJjdUxBFI6BjppiTnFqUBudLQhSDgWALXhS38nAAAA");
  const std::string writes = R"([[["L0",[[0,4]],10,4,0,false]],[[1,4]]])";
  const std::string text = text_with(absl::Base64Escape(AsText(Compress(Compression::kGzip, AsBytes(writes)))));
  EXPECT_EQ(PrintRestoreCheckpoint(checkpoint, 4096), text);
  EXPECT_EQ(PrintRestoreCheckpoint(ParseRestoreCheckpoint(stored).value(), 4096), text);
}

}  // namespace
}  // namespace slipstream
