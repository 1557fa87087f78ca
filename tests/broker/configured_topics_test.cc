#include "broker/replicas/configured_topics.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/failing_io.h"
#include "tests/support/temp_dir.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

class ConfiguredTopicsTest : public ::testing::Test {
 protected:
  static constexpr Uuid kOldId{7, 7}, kNewId{8, 8};
  static constexpr BrokerId kThisBroker{1};

  ConfiguredTopicsTest() {
    LogManagerConfig config;
    config.log_dirs = {dir_.path() / "a", dir_.path() / "b"};
    config.clock = &clock_;
    logs_ = *LogManager::Open(io_, config);
    Restart();
  }
  ~ConfiguredTopicsTest() override { logs_->Close().IgnoreError(); }

  void Restart() {
    notices_.clear();
    fences_.emplace();
    topics_.emplace(kThisBroker, defaults_, *logs_, *fences_,
                    [this](const FollowNotice& notice) { notices_.push_back(notice); });
  }
  // The settings differ from the defaults in min_isr.
  void Configure(const Uuid& id = {}, int32_t min_isr = 2) {
    topics_->Configure("t", {.min_isr = min_isr}, id);
    topics_->Save();
  }
  // These two do what a ReplicaManager does with a delta.
  TopicConfig Become(const Uuid& id, int32_t index = 0) {
    const MetadataDelta delta{.changed = {{.partition = {"t", index}, .topic_id = id, .replicas = {kThisBroker}}}};
    topics_->BeforeApply(delta);
    topics_->Save();
    fences_->NoteUse({"t", index}, id);
    EXPECT_TRUE(logs_->GetOrCreate({"t", index}, id).ok());
    const TopicConfig config = topics_->ConfigOf("t");
    topics_->AfterApply(delta, {.changed = {KafkaError::kNone}});
    return config;
  }
  void Remove(const Uuid& id, int32_t index = 0) {
    const MetadataDelta delta{.stopped = {{.partition = {"t", index}, .delete_records = true, .topic_id = id}}};
    topics_->BeforeApply(delta);
    fences_->Raise({"t", index}, id, {.is_topic_deleted = true});
    fences_->NoteUse({"t", index}, Uuid{});
    if (logs_->Find({"t", index}) != nullptr) logs_->Delete({"t", index}).IgnoreError();
    topics_->AfterApply(delta, {.stopped = {KafkaError::kNone}});
  }
  bool KeepsAll(const Uuid& id) { return Become(id).log.keep_all_records; }
  std::filesystem::path FileIn(const char* log_dir) const { return dir_.path() / log_dir / ConfiguredTopics::kFile; }
  bool IsStored(const Uuid& id) {
    return ReadWholeFile(io_, FileIn("a")).value_or("").find(id.ToString()) != std::string::npos;
  }

  TempDir dir_;
  FailingIo io_;
  VirtualClock clock_;
  std::unique_ptr<LogManager> logs_;
  TopicConfig defaults_;
  std::vector<FollowNotice> notices_;
  std::optional<ReplicaFences> fences_;
  std::optional<ConfiguredTopics> topics_;
};

TEST_F(ConfiguredTopicsTest, AfterARestartATopicKeepsAllUntilConfigure) {
  Configure();
  EXPECT_FALSE(KeepsAll(kOldId));
  for (const char* lost : {"a", "b"}) {  // one log dir is enough
    std::filesystem::remove(FileIn(lost));
    Restart();
    for (int times = 0; times < 2; ++times) EXPECT_TRUE(KeepsAll(kOldId));
    EXPECT_EQ(notices_.size(), 1U);
  }
  Configure();
  EXPECT_FALSE(KeepsAll(kOldId));
}

TEST_F(ConfiguredTopicsTest, OnlyDefaultsThatDeleteGetAWarning) {
  for (const bool deletes : {true, false}) {
    defaults_.log.retention_ms = std::chrono::milliseconds(deletes ? 1000 : -1);
    Restart();
    for (int times = 0; times < 2; ++times) EXPECT_FALSE(KeepsAll(kOldId));
    EXPECT_EQ(notices_.size(), deletes ? 1U : 0U);
    for (const FollowNotice& notice : notices_) EXPECT_EQ(notice.severity, NoticeSeverity::kWarning);
  }
  EXPECT_FALSE(IsStored(kOldId));
}

TEST_F(ConfiguredTopicsTest, WithoutAFileTheDefaultsWaitBeforeTheyDelete) {
  Become(kOldId);
  for (const char* log_dir : {"a", "b"}) std::filesystem::remove(FileIn(log_dir));
  for (int starts = 0; starts < 2; ++starts) {
    Restart();
    EXPECT_TRUE(KeepsAll(kOldId));
    EXPECT_TRUE(topics_->TopicsThatHaveWaited().empty());
  }

  clock_.Advance(ConfiguredTopics::kWaitWithoutFile);
  EXPECT_EQ(topics_->TopicsThatHaveWaited(), std::vector<std::string>{"t"});
  EXPECT_FALSE(KeepsAll(kOldId));
  Restart();
  EXPECT_FALSE(KeepsAll(kOldId));
}

TEST_F(ConfiguredTopicsTest, WithoutAFileConfigureEndsTheWait) {
  Become(kOldId);
  for (const char* log_dir : {"a", "b"}) std::filesystem::remove(FileIn(log_dir));
  Restart();
  Configure();
  EXPECT_FALSE(KeepsAll(kOldId));

  Restart();
  clock_.Advance(ConfiguredTopics::kWaitWithoutFile);
  EXPECT_TRUE(KeepsAll(kOldId)) << "the call was stored at once";
}

TEST_F(ConfiguredTopicsTest, OnlyIdsWithALogAreStored) {
  Become(kOldId);
  Restart();
  Configure();
  Configure(kNewId);
  EXPECT_TRUE(IsStored(kOldId)) << "it needs no state";
  EXPECT_FALSE(IsStored(kNewId));

  Remove(kOldId);
  Become(kNewId);
  EXPECT_FALSE(IsStored(kOldId));
  EXPECT_TRUE(IsStored(kNewId));

  Remove(kNewId);
  Restart();
  EXPECT_FALSE(IsStored(kNewId));
}

TEST_F(ConfiguredTopicsTest, WithADamagedFileAllLogsCountAsConfigured) {
  Become(kOldId);
  for (const std::string& content : {std::string(), kNewId.ToString() + "\n", kNewId.ToString() + "\n12\n"}) {
    std::filesystem::remove(FileIn("a"));
    std::ofstream(FileIn("b")) << content;
    Restart();
    ASSERT_EQ(notices_.size(), 1U);
    EXPECT_EQ(notices_[0].trouble, TroubleKind::kStoreDamaged);
    Restart();
    EXPECT_TRUE(notices_.empty());
    EXPECT_TRUE(KeepsAll(kOldId));
  }
}

TEST_F(ConfiguredTopicsTest, AFullDiskIsReportedOnceAndTriedAgain) {
  io_.before_write = [](const std::filesystem::path& path) {
    const bool is_ours = path.filename().native().starts_with(ConfiguredTopics::kFile);
    return is_ours ? absl::ResourceExhaustedError("no space left") : absl::OkStatus();
  };
  Configure();
  for (int times = 0; times < 2; ++times) EXPECT_EQ(Become(kOldId).min_isr, 2);
  EXPECT_EQ(notices_.size(), 1U);
  EXPECT_TRUE(topics_->NeedsSave());

  io_.before_write = nullptr;
  topics_->Save();
  EXPECT_TRUE(IsStored(kOldId));
}

TEST_F(ConfiguredTopicsTest, ADoubtAboutTheOwnerOutlastsARestart) {
  Configure();
  Remove(kOldId);
  EXPECT_EQ(Become(kNewId).min_isr, 2);
  EXPECT_TRUE(KeepsAll(kNewId));
  Restart();
  EXPECT_TRUE(KeepsAll(kNewId));
}

TEST_F(ConfiguredTopicsTest, AnIdThatIsKnownAsDeletedTakesNoSettings) {
  Remove(kOldId);
  Configure();
  Remove(kOldId);
  EXPECT_FALSE(KeepsAll(kNewId));
  EXPECT_TRUE(notices_.empty());
}

TEST_F(ConfiguredTopicsTest, AFollowerBesideThoseOfADeletedTopicGetsItsSettings) {
  Configure(kNewId, 3);
  Configure(kOldId, 2);
  for (const int32_t index : {0, 1}) EXPECT_EQ(Become(kOldId, index).min_isr, 2);
  Remove(kOldId, 1);
  EXPECT_EQ(Become(kNewId, 1).min_isr, 3);
}

}  // namespace
}  // namespace slipstream
