#include "tools/link/topics/link_file.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <functional>

#include "tests/support/temp_dir.h"
#include "tools/link/linked_topics.h"

namespace slipstream {
namespace {

// Has each kind of line, in the released order. The topics are named after their states.
std::string ReleasedLinkFile() {
  return absl::StrReplaceAll(
      R"(# Topics that slipstream mirror --mode link writes: TOPIC SOURCE-CLUSTER SOURCE-TOPIC SOURCE-TOPIC-ID
#changes 41
handing-over
copy east a $id
failback east b $id
promoting east c $id
proving-empty east d $id
promoted promoted 7,0 east e $id $id 100 5000 1700000000
promoted promoting 3 east c $id $id 100 5000 1700000001
#own-settings borrowed
#own-settings failback cleanup.policy=compact,delete
#own-settings proving-empty retention.ms=5 slipstream.was-empty=true unclean.leader.election.enable=true
#starts failback 0=5 1=7
#finished finished east f $id $id 100 -1 1700000002
#ends finished 40,0
#replicas other 7 3 1
#lost other 1 $id -1 2 1
#trouble copy a-0: the source has other records
#overcompacted copy
)",
      {{"$id", Uuid{1, 2}.ToString()}});
}

TEST(LinkFile, KeepsTheReleasedBytes) {
  const LinkFileVersion version = ParseLinkFile(ReleasedLinkFile()).value();
  EXPECT_EQ(PrintLinkFile(version.content, version.changes), ReleasedLinkFile());

  EXPECT_EQ(version.content.topics.size(), 7);
  for (const auto& [name, entry] : version.content.topics) EXPECT_EQ(NameOf(entry.state), name);
  EXPECT_FALSE(version.content.topics.at("proving-empty").own.value().settings.contains("slipstream.was-empty"));
}

TEST(LinkFile, SkipsCommentsAndNotesWithoutTheirTopic) {
  const char* const text = "#\n#later a b\n#ends a 1\n#trouble a why\n#finished b damaged\n#lost \n#replicas a\n";
  EXPECT_EQ(ParseLinkFile(text).value().content, LinkFile());
}

TEST(LinkFile, EachTransitionIsAllowedOnlyFromItsStates) {
  const LinkedTopic link{"east", "x", Uuid{1, 2}};
  const PromotedTopic note{link, Uuid{3, 4}, BrokerId{100}, -1, {Offset{1}}};
  struct Row {
    std::function<absl::Status(LinkedTopics&, const std::string&)> change;
    std::string results;  // for each of `states`; "-": refused
  };
  const std::vector<std::string> states = {"unlinked", "borrowed",  "proving-empty", "copy",
                                           "failback", "promoting", "promoted",      "finished"};
  // clang-format off
  const std::vector<Row> rows = {
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeNewCopies({{t, link}}); },
       "copy copy copy copy copy - - copy"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeBorrowed({{t, SettingsBeforeLink()}}); },
       "borrowed borrowed - - - - - borrowed"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeTakenOver({{t, link}}); },
       "- failback - - - - - -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeProvenEmpty({t}); },
       "- - copy - - - - -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeGivenBack(t); },
       "- - borrowed unlinked borrowed - - -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeRestored({t}); },
       "- unlinked - - - - promoted -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeReleased({t}); },
       "- - unlinked unlinked unlinked promoted - -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BecomeForgotten({t}); },
       "- - - - - - unlinked -"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.BeginCutOver(false, {{t, note}}); },
       "- - promoting promoting promoting - - -"},
      {[&](LinkedTopics& linked, const std::string&) { return linked.EndCutOver(); },
       "unlinked borrowed unlinked unlinked unlinked unlinked unlinked finished"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.AddPromoted({{t, note}}, {}); },
       "promoted promoted promoting promoting promoting - - promoted"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.AddPromoted({}, {{t, note}}); },
       "promoting promoting promoting promoting promoting - - promoting"},
      {[&](LinkedTopics& linked, const std::string& t) { return linked.NoteFinished({{t, note}}); },
       "finished borrowed proving-empty copy failback promoting promoted finished"},
  };
  // clang-format on

  const TempDir dir;
  for (const Row& row : rows) {
    std::vector<std::string> results;
    for (const std::string& topic : states) {
      ASSERT_EQ(ReplaceFile(SystemFileIo(), dir.path() / LinkedTopics::kFile, ReleasedLinkFile()), absl::OkStatus());
      LinkedTopics linked, restarted;
      ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
      const bool is_allowed = row.change(linked, topic).ok();
      results.emplace_back(is_allowed ? NameOf(linked.StateOf(topic)) : "-");
      EXPECT_TRUE(is_allowed || NameOf(linked.StateOf(topic)) == topic);

      ASSERT_EQ(restarted.Read(SystemFileIo(), {dir.path()}), absl::OkStatus());
      EXPECT_TRUE(restarted.entries() == linked.entries()) << topic << " in " << row.results;
    }
    EXPECT_EQ(absl::StrJoin(results, " "), row.results);
  }
}

TEST(LinkFile, OneRefusedTopicKeepsTheOthersUnchanged) {
  const TempDir dir;
  ASSERT_EQ(ReplaceFile(SystemFileIo(), dir.path() / LinkedTopics::kFile, ReleasedLinkFile()), absl::OkStatus());
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_TRUE(absl::IsInternal(linked.BecomeProvenEmpty({"proving-empty", "failback"})));
  EXPECT_EQ(linked.StateOf("proving-empty"), LinkState::kProvingEmpty);
}

}  // namespace
}  // namespace slipstream
