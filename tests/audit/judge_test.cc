#include "audit/judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "audit/audit_watch.h"
#include "audit/compacted_copy.h"

namespace slipstream {
namespace {

using enum Promise;
const std::set<Promise> kAllPromises = {kRunning, kGoal, kRestore, kComplete};

Uuid TopicIdOf(char letter) { return *Uuid::Parse(std::string(21, letter) + "A"); }

// One partition with the offsets 0 to 199, half of them markers, and a group that has read all.
AuditFacts WholeCopy(Promise promise) {
  TopicFacts topic;
  topic.name = topic.copy_name = "orders";
  topic.source_id = TopicIdOf('s');
  topic.copy_id = TopicIdOf('c');
  topic.replicas = 2;
  topic.notes[0] = {.pairs = {{Offset{200}, Offset{100}}, {Offset{0}, Offset{0}}}, .sent_to = Offset{100}};
  topic.asked = topic.copy_settings = TopicSettings{{"cleanup.policy", "delete"}, {"retention.ms", "-1"}};
  topic.judges_settings = true;
  topic.source = TopicSide{topic.source_id, {{0, LogEnds{Offset{0}, Offset{200}}}}, 2};
  topic.copy = TopicSide{topic.copy_id, {{0, LogEnds{Offset{0}, Offset{100}}}}, 2};
  const AuditedOffset offset{.partition = {"orders", 0}, .place = {Offset{100}, Offset{100}}, .copy = Offset{100}};
  const GroupFacts group{
      .name = "app", .offsets = std::vector{offset}, .copy_read = absl::OkStatus(), .runs_at_copy = false};
  const std::set<std::string> acls = {"ALLOW READ"};
  return {.promise = promise, .topics = {topic}, .groups = {group}, .acls = AclFacts{acls, acls}};
}

// The parts of WholeCopy that the cases change.
struct Parts {
  explicit Parts(AuditFacts& facts) : all(facts) {}
  void Share() const { all.no_topics_excuse = NoTopicsExcuse::kOthersCopy; }
  void Search(const HoleSearch& search) const { AddHoleSearch(search, 0, topic); }
  void Retain(const char* setting, const char* value) const {
    (*topic.asked)[setting] = (*topic.copy_settings)[setting] = value;
  }
  // The copy ends with a batch of epoch 3. The source has had an election, and says where that epoch ends.
  void Elect(int32_t epoch, int64_t end) const {
    note.last_epoch = EpochEndOffset{LeaderEpoch{3}, Offset{200}};
    topic.epoch_ends[0] = EpochEndOffset{LeaderEpoch{epoch}, Offset{end}};
  }

  AuditFacts& all;
  TopicFacts& topic = all.topics[0];
  LogEnds &source = *topic.source->partitions[0], &copy = *topic.copy->partitions[0];
  ExpectedCopy& note = topic.notes[0];
  GroupFacts& group = all.groups[0];
  AuditedOffset& offset = group.offsets->front();
};

struct JudgedCase {
  Cause cause;
  std::set<Promise> breaks;
  std::function<void(const Parts&)> change;
};

std::vector<JudgedCase> JudgedCases() {
  using enum Cause;
  const std::set<Promise> all = kAllPromises, ends = {kGoal, kRestore, kComplete}, gate = {kComplete}, none;
  static const absl::Status silent = absl::UnavailableError("silent"), refused = absl::PermissionDeniedError("refused"),
                            unknown = absl::NotFoundError("unknown");
  return {
      {kNothingSelected, all, [](auto& p) { p.all.topics.clear(); }},
      {kSourceUnknown, all, [](auto& p) { p.all.topics_listed = silent; }},
      {kSourceUnknown, all, [](auto& p) { p.all.groups_listed = silent; }},
      {kSourceUnknown, all, [](auto& p) { p.topic.source = refused; }},
      {kSourceUnknown, all, [](auto& p) { p.topic.source->partitions.clear(); }},
      {kSourceUnknown, all, [](auto& p) { p.topic.source->partitions[0] = silent; }},
      {kCopyUnknown, all, [](auto& p) { p.topic.copy = refused; }},
      {kCopyUnknown, all, [](auto& p) { p.topic.copy->partitions[0] = silent; }},
      {kDeletedAtSource, none, [](auto& p) { p.Share(), p.topic.was_copied = true, p.topic.source = unknown; }},
      {kNotAtSource, gate, [](auto& p) { p.Share(), p.topic.source = unknown; }},
      {kTopicMissing, all, [](auto& p) { p.topic.copy = unknown; }},
      {kTopicReplaced, all, [](auto& p) { p.topic.copy->id = TopicIdOf('x'), p.all.groups.clear(); }},
      {kTopicReplaced, all, [](auto& p) { p.topic.source->id = TopicIdOf('x'), p.all.groups.clear(); }},
      {kAgrees, none, [](auto& p) { p.topic.source->id = Uuid(); }},
      {kFewerReplicas, all,
       [](auto& p) { p.topic.min_isr = 2, (*p.topic.copy_settings)["min.insync.replicas"] = "1"; }},
      {kFewerReplicas, all, [](auto& p) { p.topic.copy->replicas = 1; }},
      {kMorePartitions, {kRestore, kComplete}, [](auto& p) { p.topic.copy->partitions[1] = LogEnds{}; }},
      {kPartitionMissing, all, [](auto& p) { p.topic.source->partitions[1] = p.source; }},
      {kAgrees, none, [](auto& p) { p.topic.source->partitions[1] = p.source, p.topic.share = {0}; }},

      {kKeepsLess, all, [](auto& p) { (*p.topic.copy_settings)["retention.ms"] = "1"; }},
      {kKeepsLess, all, [](auto& p) { (*p.topic.asked)["cleanup.policy"] = "compact"; }},
      {kAgrees, none, [](auto& p) { (*p.topic.asked)["retention.ms"] = "1"; }},
      {kSettingIgnored, gate, [](auto& p) { p.topic.copy_settings->erase("retention.ms"); }},
      {kAgrees, none, [](auto& p) { p.Retain("retention.ms", "9"), p.topic.copy_settings->erase("retention.ms"); }},
      {kUnprotected, all, [](auto& p) { p.topic.protecting["cleanup.policy"] = "compact"; }},
      {kCopyUnknown, gate, [](auto& p) { p.topic.copy_settings = refused; }},
      {kCopyUnknown, gate, [](auto& p) { p.topic.copy_settings->clear(); }},
      {kCopyUnknown, all, [](auto& p) { p.topic.copy_settings = silent; }},
      {kSourceUnknown, gate, [](auto& p) { p.topic.asked = refused; }},
      {kSourceUnknown, gate, [](auto& p) { p.topic.source_settings_read = refused; }},
      {kSourceUnknown, all, [](auto& p) { p.topic.source_settings_read = silent; }},
      {kFlag, none, [](auto& p) { p.topic.settings_excuse = "--topic-config"; }},

      {kEndLost, all, [](auto& p) { p.copy.end = Offset{99}; }},
      {kForeignRecords, all, [](auto& p) { p.copy.end = Offset{101}; }},
      {kAgrees, none, [](auto& p) { p.copy.end = p.note.sent_to = Offset{101}; }},
      {kAgrees, none, [](auto& p) { p.copy.end = Offset{101}, p.topic.is_handed_over = true; }},
      {kSourceLost, all, [](auto& p) { p.source.end = Offset{199}; }},
      {kAgrees, none, [](auto& p) { p.Elect(3, 200); }},
      {kSourceLost, all, [](auto& p) { p.Elect(3, 190); }},
      {kSourceLost, all, [](auto& p) { p.Elect(2, 200); }},
      {kSourceLost, all, [](auto& p) { p.Elect(3, 190), p.source.end = Offset{205}; }},
      {kSourceUnknown, all, [](auto& p) { p.Elect(3, 200), p.topic.epoch_ends[0] = silent; }},
      {kEndLost, all, [](auto& p) { p.note.replaced = 10; }},
      {kMissedTombstones, all, [](auto& p) { p.note.has_keys_in_doubt = true; }},
      {kLag, ends, [](auto& p) { p.source.end = Offset{201}; }},
      {kLag, gate, [](auto& p) { p.source.end = Offset{201}, p.note.goal = Offset{200}; }},
      {kGap, all,
       [](auto& p) {
         p.source = {Offset{201}, Offset{300}};
       }},
      {kAcceptedStart, none,
       [](auto& p) {
         p.source = {Offset{300}, Offset{300}}, p.note.gap_excuse = "--on-gap";
       }},
      {kNoNote, all, [](auto& p) { p.topic.notes.clear(); }},
      {kLag, ends, [](auto& p) { p.copy.end = Offset{0}, p.topic.notes.clear(); }},

      {kStartLost, all, [](auto& p) { p.copy.start = Offset{1}; }},
      {kStartLost, all, [](auto& p) { p.note.pairs.back().source = Offset{10}; }},
      {kAcceptedStart, none,
       [](auto& p) { p.note.pairs.back().source = Offset{10}, p.note.start_excuse = "--start-at"; }},
      {kAgrees, none, [](auto& p) { p.source.start = p.source.end, p.copy.start = p.copy.end; }},
      {kStartInDoubt, gate, [](auto& p) { p.source.start = Offset{100}, p.copy.start = Offset{50}; }},
      {kAgrees, none, [](auto& p) { p.source.start = Offset{100}, p.note.first_place = p.copy.start = Offset{50}; }},
      {kStartLost, all,
       [](auto& p) { p.source.start = Offset{100}, p.copy.start = Offset{51}, p.note.first_place = Offset{50}; }},
      {kRetention, none,
       [](auto& p) {
         p.Retain("retention.ms", "9"), p.copy.start = Offset{10}, p.topic.retained_from[0] = Offset{10};
       }},
      {kStartLost, all,
       [](auto& p) {
         p.Retain("retention.ms", "9"), p.copy.start = Offset{11}, p.topic.retained_from[0] = Offset{10};
       }},
      {kSourceUnknown, all, [](auto& p) { p.Retain("retention.ms", "9"), p.copy.start = Offset{10}; }},
      {kRetention, none,
       [](auto& p) { p.Retain("retention.bytes", "9"), p.copy.start = Offset{10}, p.topic.copy_bytes[0] = 9; }},
      {kStartLost, all,
       [](auto& p) { p.Retain("retention.bytes", "9"), p.copy.start = Offset{10}, p.topic.copy_bytes[0] = 8; }},
      {kCopyUnknown, gate,
       [](auto& p) { p.Retain("retention.bytes", "9"), p.copy.start = Offset{10}, p.topic.copy_bytes[0] = refused; }},
      {kStartLost, all,
       [](auto& p) { p.Retain("retention.ms", "9"), p.Retain("cleanup.policy", "compact"), p.copy.start = Offset{1}; }},

      {kGroupLag, ends, [](auto& p) { p.offset.copy = std::nullopt; }},
      {kGroupLag, ends, [](auto& p) { p.offset.copy = Offset{99}; }},
      {kGroupLag, ends, [](auto& p) { p.offset.is_copied = false; }},
      {kGroupMissing, all, [](auto& p) { p.offset.copy = std::nullopt, p.all.may_omit_groups = true; }},
      {kGroupLag, ends, [](auto& p) { p.offset.copy = Offset{99}, p.all.may_omit_groups = true; }},
      {kGroupAhead, gate, [](auto& p) { p.offset.copy = Offset{101}; }},
      {kAgrees, none, [](auto& p) { p.offset.copy = Offset{101}, p.group.is_handed_over = true; }},
      {kGroupRuns, gate, [](auto& p) { p.group.runs_at_copy = true; }},
      {kGroupRuns, gate, [](auto& p) { p.group.runs_at_copy = true, p.offset.copy = Offset{99}; }},
      {kGroupRefused, all, [](auto& p) { p.group.refusal = refused, p.offset.copy = std::nullopt; }},
      {kAcceptedStart, none, [](auto& p) { p.offset.lacking = 80; }},
      {kCopyUnknown, all, [](auto& p) { p.group.copy_read = refused; }},
      {kSourceUnknown, all, [](auto& p) { p.group.offsets = refused; }},
      {kNotAtSource, gate, [](auto& p) { p.group.offsets = unknown; }},

      // The search for a hole passes only if it has looked.
      {kAgrees, none, [](const Parts& p) { p.Search({}); }},
      {kCompacted, all, [](const Parts& p) { p.Search({.lacking = std::optional(Offset{0})}); }},
      {kCopyUnknown, gate, [](const Parts& p) { p.Search({.copy_read = refused}); }},
      {kCopyUnknown, all, [](const Parts& p) { p.Search({.copy_read = silent}); }},
      {kCopyUnknown, all, [](const Parts& p) { p.Search({.copy_read = absl::DataLossError("wrong CRC")}); }},
      {kSourceUnknown, gate, [](const Parts& p) { p.Search({.lacking = refused}); }},
      {kSourceUnknown, all, [](const Parts& p) { p.Search({.source_settings_read = silent}); }},
      {kAgrees, none, [](const Parts& p) { p.Search({.source_settings_read = refused}); }},
      {kSourceUnknown, gate,
       [](const Parts& p) { p.Search({.source_settings_read = refused, .lacking = std::optional(Offset{0})}); }},

      // What a job or a comparison knows besides.
      {kCompacted, all, [](auto& p) { p.topic.compacted[0] = Offset{0}; }},
      {kSourceUnknown, all, [](auto& p) { p.topic.compacted[0] = silent; }},
      {kLag, ends, [](auto& p) { p.topic.copy = unknown, p.topic.uncopied[0].is_being_created = true; }},
      {kTopicMissing, all, [](auto& p) { p.topic.copy = unknown, p.topic.uncopied[0].is_beginning = true; }},
      {kLag, ends, [](auto& p) { p.topic.notes.clear(), p.topic.uncopied[0].is_beginning = true; }},
      {kLag, none, [](auto& p) { p.source.end = Offset{201}, p.topic.beyond_goal = {0}; }},
      {kEndLost, all, [](auto& p) { p.copy.end = Offset{99}, p.topic.beyond_goal = p.topic.same_records = {0}; }},
      {kEndLost, all,
       [](auto& p) { p.all.is_copy_stored = true, p.topic.copy->partitions[0] = absl::DataLossError("lost"); }},
      {kAgrees, none, [](auto& p) { p.topic.notes.clear(), p.topic.same_records = {0}; }},
      {kMissedTombstones, all, [](auto& p) { p.note.has_keys_in_doubt = true, p.topic.same_records = {0}; }},
      {kAgrees, none, [](auto& p) { p.note.has_keys_in_doubt = true, p.topic.same_keys = {0}; }},
      {kGroupLag, ends, [](auto& p) { p.group.skipped_elsewhere = "no leader"; }},
      {kGroupLag, ends, [](auto& p) { p.offset.copy = Offset{99}, p.all.group_lag_max = 1; }},
      {kGroupLag, all, [](auto& p) { p.offset.copy = Offset{98}, p.all.group_lag_max = 1; }},
      {kGroupLag, all, [](auto& p) { p.offset.copy = std::nullopt, p.all.group_lag_max = 1; }},

      {kSchemaLag, ends,
       [](const Parts& p) {
         p.all.subjects = {{"a-value", SubjectState::kBehind}};
       }},
      {kSchemaDiffers, all,
       [](const Parts& p) {
         p.all.subjects = {{"a-value", SubjectState::kDiffers}};
       }},
      {kRegistryUnknown, all,
       [](const Parts& p) {
         p.all.subjects = {{"a-value", SubjectState::kUnknown}};
       }},

      {kSavedRecords, all, [](auto& p) { p.topic.saved_from[0] = Offset{5}; }},
      {kExpiredUncopied, all,
       [](auto& p) {
         p.topic.expired[0] = {Offset{5}, Offset{9}};
       }},
      {kAclsRevoked, all, [](auto& p) { p.all.acls->revoked = {"ALLOW READ"}; }},
      {kAclsMissing, all, [](auto& p) { p.all.acls->present->clear(); }},
      {kCopyUnknown, gate, [](auto& p) { p.all.acls->present = refused; }},
  };
}

TEST(Judge, ProvesEachItemOfAWholeCopy) {
  for (const Promise promise : kAllPromises) {
    const AuditReport report = Judge(WholeCopy(promise));
    EXPECT_EQ(report.Count(Verdict::kProven), 5u);
    EXPECT_EQ(report.items().size(), 5u);
    EXPECT_TRUE(report.Conclude().ok());
  }
}

TEST(Judge, ProvesNothingThatNobodyHasAsked) {
  EXPECT_FALSE(AuditReport().Conclude().ok());
  EXPECT_FALSE(Judge({}).holds());
  const AuditReport report = Judge({.topics = {TopicFacts()}, .groups = {GroupFacts()}, .acls = AclFacts()});
  EXPECT_EQ(report.Count(Verdict::kUnknown), report.items().size());
  EXPECT_TRUE(std::ranges::all_of(report.items(), &AuditItem::fails));
}

TEST(Judge, DeletedTopicsAloneAreNotComplete) {
  for (const Promise promise : kAllPromises) {
    AuditFacts facts = WholeCopy(promise);
    TopicFacts deleted;
    deleted.name = "gone";
    deleted.was_copied = true;
    deleted.source = absl::NotFoundError("unknown");
    facts.topics.push_back(deleted);
    EXPECT_TRUE(Judge(facts).holds());
    facts.topics = {deleted};
    EXPECT_EQ(Judge(facts).holds(), promise != kComplete);
  }
}

TEST(Judge, AnExcusedLostEndCountsWhatTheSourceStillHas) {
  AuditFacts facts = WholeCopy(kComplete);
  Parts(facts).copy.end = Offset{90};
  facts.excused = {"partition:*"};
  const std::vector<AuditLine> lines = SummarizeItems(Judge(facts).items());
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_EQ(lines[0].after_end, 10);
}

TEST(Judge, EachExcuseHasOneLineWhateverItsText) {
  AuditFacts facts = WholeCopy(kComplete);
  Parts(facts).offset.copy = Offset{101};
  facts.groups.push_back(facts.groups[0]);
  facts.groups[0].name = "app;a";
  facts.groups[1].name = "app;b";

  facts.excused = {"group:app;a", "group:app;b"};
  EXPECT_EQ(SummarizeItems(Judge(facts).items()).size(), 2u);
  facts.excused = {"group:*"};
  EXPECT_EQ(SummarizeItems(Judge(facts).items()).size(), 1u);
}

TEST(Judge, APromiseAboutGroupsNamesThoseWithoutCheckpoints) {
  AuditFacts facts = WholeCopy(kGroups);
  Parts(facts).offset.copy = std::nullopt;
  facts.topics[0].notes.clear();

  const AuditReport report = Judge(facts);
  ASSERT_EQ(report.items().size(), 1u);
  EXPECT_EQ(report.items()[0].Label(), "group:app");
  EXPECT_EQ(report.items()[0].cause, Cause::kNoNote);
  EXPECT_TRUE(report.holds());
}

TEST(Judge, NoGroupIsAheadInAReplacedOrDivergedTopic) {
  const std::vector<std::function<void(const Parts&)>> changes = {
      [](const Parts& p) { p.topic.source->id = TopicIdOf('x'); },
      [](const Parts& p) { p.topic.copy->id = TopicIdOf('x'); }, [](const Parts& p) { p.source.end = Offset{199}; },
      [](const Parts& p) { p.Elect(3, 190); }, [](const Parts& p) { p.copy.end = Offset{101}; }};
  for (const auto& change : changes) {
    for (const Promise promise : kAllPromises) {
      AuditFacts facts = WholeCopy(promise);
      change(Parts(facts));
      Parts(facts).offset.copy = Offset{101};
      const AuditReport report = Judge(facts);
      EXPECT_FALSE(report.holds());
      EXPECT_EQ(report.Count(ItemKind::kGroup, Verdict::kUnknown), 1u);

      facts.excused = {"topic:*"};
      EXPECT_EQ(Judge(facts).holds(), promise != kComplete);
    }
  }
}

TEST(Judge, CallsNoAclsCorrectIfThereAreNone) {
  AuditFacts facts = WholeCopy(kComplete);
  facts.acls->wanted->clear();
  EXPECT_TRUE(Judge(facts).holds());
  EXPECT_EQ(Judge(facts).Count(ItemKind::kAcls, Verdict::kProven), 0u);
}

TEST(Judge, EachChangeHasOneCauseAndBreaksItsPromises) {
  size_t number = 0;
  for (const auto& [cause, breaks, change] : JudgedCases()) {
    ++number;
    for (const Promise promise : kAllPromises) {
      SCOPED_TRACE(testing::Message() << "case " << number << ", " << NameOf(cause) << ", promise "
                                      << static_cast<int>(promise));
      AuditFacts facts = WholeCopy(promise);
      change(Parts(facts));
      const AuditReport report = Judge(facts);
      const std::vector<AuditLine> lines = SummarizeItems(report.items());
      EXPECT_EQ(report.holds(), !breaks.contains(promise));
      ASSERT_LE(lines.size(), 1u);
      const bool is_beyond_goal = cause == Cause::kLag && breaks.size() == 1 && promise != kComplete;
      EXPECT_EQ(NameOf(lines.empty() ? Cause::kAgrees : lines[0].example.cause),
                NameOf(is_beyond_goal ? Cause::kAgrees : cause));
      if (report.holds()) continue;
      EXPECT_THAT(std::string(report.Conclude().message()), testing::EndsWith(std::string(lines[0].Remedy())));
      facts.excused = {"group:other", "partition:orders-9"};
      EXPECT_FALSE(Judge(facts).holds());
      facts.excused = {lines[0].example.Label()};
      EXPECT_TRUE(CheckExcuse(facts.excused[0]).ok());
      EXPECT_TRUE(Judge(facts).holds());
    }
  }
}

TEST(ExpectedCopy, BoundsHoldThePlaceOfEachRecord) {
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    std::vector<Offset> places = {Offset{0}};  // by the source's offset
    ExpectedCopy note{.pairs = {{Offset{0}, Offset{0}}}};
    for (int64_t source = 1; source <= 60; ++source) {
      places.push_back(places.back() + (random() % 3 == 0 ? 0 : 1));
      if (source == 60 || random() % 10 == 0) note.pairs.insert(note.pairs.begin(), {Offset{source}, places.back()});
    }
    for (size_t source = 0; source < places.size(); ++source) {
      const CopyBounds bounds = note.PlaceOf(Offset{static_cast<int64_t>(source)});
      ASSERT_LE(bounds.lowest, places[source]);
      ASSERT_GE(bounds.highest, places[source]);
      ASSERT_GE(places[static_cast<size_t>(note.FirstSourceFrom(places[source]).value)], places[source]);
    }
  }
}

// A letter for each audit: the copy is (w)hole, (s)hort, its (p)artition or (t)opic does not respond. Returns a letter
// for the trouble after each: (-) none, (s)hort or (u)nknown.
std::string TroublesAfter(const std::string& audits) {
  AuditFindings findings;
  std::string troubles;
  for (const char audit : audits) {
    AuditFacts facts = WholeCopy(kRunning);
    if (audit == 's') Parts(facts).copy.start = Offset{1};
    if (audit == 'p') facts.topics[0].copy->partitions[0] = absl::UnavailableError("silent");
    if (audit == 't') facts.topics[0].copy = absl::UnavailableError("silent");
    findings.Take(Judge(facts));
    const bool is_short = std::ranges::count(findings.troubles(), Verdict::kShort, &AuditItem::verdict) > 0;
    troubles += is_short ? 's' : findings.troubles().empty() ? '-' : 'u';
  }
  return troubles;
}

TEST(AuditFindings, TwoAuditsMakeATroubleThatOnlyProofEnds) {
  EXPECT_EQ(TroublesAfter("swswtwpw"), "--------");
  EXPECT_EQ(TroublesAfter("sssw"), "-ss-");
  EXPECT_EQ(TroublesAfter("ssppttsw"), "-ssssss-");
  EXPECT_EQ(TroublesAfter("pswpssw"), "-----s-");
  EXPECT_EQ(TroublesAfter("ttwppswppss"), "-u--uu--uus");
}

}  // namespace
}  // namespace slipstream
