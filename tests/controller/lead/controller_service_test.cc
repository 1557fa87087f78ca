#include "controller/lead/controller_service.h"

#include <absl/strings/match.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <tuple>

#include "tests/support/failing_io.h"
#include "tests/support/simulated_disk.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr BrokerId k1{1}, k2{2}, k3{3};

// Requests only: nothing runs on `io_`, so no broker is ever connected to.
class ControllerServiceTest : public ::testing::Test {
 protected:
  ControllerServiceTest() {
    files_.before_write_at = [this](const std::filesystem::path& path) {
      return absl::StrContains(path.native(), ControllerService::kStateFile) ? io_error_ : absl::OkStatus();
    };
    service_ = *ControllerService::Open(io_, files_, {.log_dir = dir_.path()}, [](const std::string&) {});
    for (const BrokerId broker : {k1, k2, k3}) epochs_[broker] = Register(broker);
    CreateTopicsRequest create;
    create.topics.push_back(
        {.name = "t", .num_partitions = -1, .replication_factor = -1, .assignments = {{0, {k2, k3}}}});
    EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kNone);
  }
  template <class Request>
  typename Request::Response Ask(const Request& request) {
    typename Request::Response response;
    service_->Handle(request, response);
    return response;
  }
  // `previous`: the epoch of this process's last registration; -1: it has just started.
  static BrokerRegistrationRequest RegistrationOf(BrokerId broker, int64_t previous = -1) {
    BrokerRegistrationRequest request;
    request.broker_id = broker;
    request.previous_broker_epoch = previous;
    request.listeners.push_back(
        {.name = "PLAINTEXT", .host = "127.0.0.1", .port = static_cast<uint16_t>(broker.value)});
    return request;
  }
  int64_t Register(BrokerId broker, int64_t previous = -1) {
    return Ask(RegistrationOf(broker, previous)).broker_epoch;
  }
  KafkaError Heartbeat(BrokerId broker, int64_t epoch, bool stops = false) {
    return Ask(BrokerHeartbeatRequest{.broker_id = broker, .broker_epoch = epoch, .want_shut_down = stops}).error_code;
  }
  void RestartController() {
    service_ = *ControllerService::Open(io_, SystemFileIo(), {.log_dir = dir_.path()}, [](const std::string&) {});
  }
  const Leadership& led() const { return service_->context().leadership.at({"t", 0}); }
  std::optional<std::string> SettingOf(const std::string& name) {
    const TopicSettings& settings = service_->context().topic_settings.at("t");
    const auto found = settings.find(name);
    return found == settings.end() ? std::nullopt : std::optional(found->second);
  }

  const TempDir dir_;
  FailingIo files_;
  absl::Status io_error_;  // of writes to the state file
  asio::io_context io_;
  std::unique_ptr<ControllerService> service_;
  std::map<BrokerId, int64_t> epochs_;
};

TEST_F(ControllerServiceTest, El09_AHeartbeatNamesReplicasThatCannotWrite) {
  for (const BrokerId broker : {k2, k3}) {
    Ask(BrokerHeartbeatRequest{.broker_id = broker,
                               .broker_epoch = epochs_[broker],
                               .unwritable = {{service_->context().topic_ids.at("t"), 0}}});
    EXPECT_EQ(led().leader, k3);
    EXPECT_EQ(led().isr, std::vector{k3});
  }
}

TEST_F(ControllerServiceTest, El23_AHeartbeatNamesStalledAndDamagedReplicas) {
  const BrokerHeartbeatRequest unfit{.broker_id = k2, .broker_epoch = epochs_[k2], .damaged = {{"t", 0}, {"gone", 0}}};
  Ask(BrokerHeartbeatRequest{.broker_id = k3, .broker_epoch = epochs_[k3], .stalled = {{"t", 0}}});
  Ask(unfit);
  EXPECT_EQ(led().leader, k2);
  Heartbeat(k3, epochs_[k3]);
  Ask(unfit);
  RestartController();
  EXPECT_EQ(led().leader, k3);
}

TEST_F(ControllerServiceTest, DefaultsOfBrokersAreCheckedAndStored) {
  const auto alter = [&](ConfigOperation operation, const char* value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {ConfigResourceType::kBroker, "", {{"leader.replication.throttled.rate", operation, value}}});
    return Ask(request).responses.at(0).error_code;
  };
  EXPECT_EQ(alter(ConfigOperation::kSet, "1000"), KafkaError::kNone);
  EXPECT_EQ(alter(ConfigOperation::kSet, "fast"), KafkaError::kInvalidRequest);
  RestartController();
  EXPECT_EQ(service_->context().broker_defaults.at("leader.replication.throttled.rate"), "1000");

  EXPECT_EQ(alter(ConfigOperation::kDelete, ""), KafkaError::kNone);
  EXPECT_THAT(service_->context().broker_defaults, IsEmpty());
}

TEST_F(ControllerServiceTest, RequestsOfAnOlderRegistrationAreStale) {
  BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = k2;
  heartbeat.broker_epoch = epochs_[k2];
  EXPECT_EQ(Ask(heartbeat).error_code, KafkaError::kNone);
  EXPECT_GT(Register(k2), epochs_[k2]);
  EXPECT_EQ(Ask(heartbeat).error_code, KafkaError::kStaleBrokerEpoch);
  AlterPartitionRequest alter;
  alter.broker_id = k2;
  alter.broker_epoch = epochs_[k2];
  EXPECT_EQ(Ask(alter).error_code, KafkaError::kStaleBrokerEpoch);
}

TEST_F(ControllerServiceTest, AFollowerThatStartedAgainIsNotInSyncOnOldOffsets) {
  const auto propose = [&](const Leadership& known) {
    AlterPartitionRequest request;
    request.broker_id = k2;
    request.broker_epoch = epochs_[k2];
    AlterPartitionChange change{
        .partition_index = 0, .leader_epoch = known.leader_epoch, .partition_epoch = known.partition_epoch};
    change.new_isr_with_epochs = {{.broker_id = k2}, {.broker_id = k3}};
    request.topics.push_back({service_->context().topic_ids.at("t"), {change}});
    return Ask(request).topics[0].partitions[0].error_code;
  };
  Register(k3);
  const Leadership without_3 = service_->context().leadership.at({"t", 0});
  Register(k3);
  EXPECT_EQ(propose(without_3), KafkaError::kFencedLeaderEpoch);
  EXPECT_EQ(propose(service_->context().leadership.at({"t", 0})), KafkaError::kNone);
}

TEST_F(ControllerServiceTest, AReassignmentIsListedUntilItIsCancelled) {
  AlterPartitionReassignmentsRequest change;
  change.topics = {{"t", {{0, std::vector{k1, k2}}}}};
  EXPECT_EQ(Ask(change).responses[0].partitions[0].error_code, KafkaError::kNone);
  const std::vector<OngoingTopicReassignment> expected{{"t", {{0, {k1, k2, k3}, {k1}, {k3}}}}};
  EXPECT_EQ(Ask(ListPartitionReassignmentsRequest{}).topics, expected);
  ListPartitionReassignmentsRequest other;
  other.topics = {{"t", {1}}};
  EXPECT_THAT(Ask(other).topics, IsEmpty());
  change.allow_replication_factor_change = false;
  change.topics[0].partitions[0].replicas = {k1};
  EXPECT_EQ(Ask(change).responses[0].partitions[0].error_code, KafkaError::kInvalidReplicationFactor);
  change.topics[0].partitions[0].replicas = std::nullopt;
  EXPECT_EQ(Ask(change).responses[0].partitions[0].error_code, KafkaError::kNone);
  EXPECT_THAT(Ask(ListPartitionReassignmentsRequest{}).topics, IsEmpty());
}

TEST_F(ControllerServiceTest, SettingsAreCheckedKeptAndChangedOneByOne) {
  const auto change = [&](ConfigOperation operation, const char* name, const char* value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = ConfigResourceType::kTopic,
                                 .resource_name = "t",
                                 .configs = {{.name = name, .config_operation = operation, .value = value}}});
    return Ask(request).responses[0];
  };
  EXPECT_EQ(change(ConfigOperation::kSet, "retention.ms", "1000").error_code, KafkaError::kNone);
  EXPECT_EQ(change(ConfigOperation::kSet, "segment.bytes", "20000").error_code, KafkaError::kNone);
  EXPECT_EQ(change(ConfigOperation::kDelete, "retention.ms", "").error_code, KafkaError::kNone);
  EXPECT_EQ(SettingOf("retention.ms"), std::nullopt);
  EXPECT_EQ(SettingOf("segment.bytes"), "20000");
  const AlterConfigsResourceResponse refused = change(ConfigOperation::kSet, "retention", "1");
  EXPECT_EQ(refused.error_code, KafkaError::kInvalidConfig);
  EXPECT_THAT(refused.error_message.value_or(""), HasSubstr("unknown topic setting 'retention'"));
}

// After a full disk the controller resumes without a restart, as soon as it can write again.
TEST_F(ControllerServiceTest, AStateThatCannotBeStoredIsStoredLater) {
  AlterPartitionRequest without_k3;
  without_k3.broker_id = k2;
  without_k3.broker_epoch = epochs_[k2];
  without_k3.topics.push_back(
      {.topic_id = service_->context().topic_ids.at("t"),
       .partitions = {{.partition_index = 0,
                       .leader_epoch = service_->context().leadership.at({"t", 0}).leader_epoch,
                       .new_isr_with_epochs = {{.broker_id = k2}},
                       .partition_epoch = service_->context().leadership.at({"t", 0}).partition_epoch}}});
  io_error_ = absl::ResourceExhaustedError("No space left on device");
  EXPECT_EQ(Ask(without_k3).topics[0].partitions[0].error_code, KafkaError::kNotController);
  io_error_ = absl::OkStatus();
  CreateTopicsRequest create;
  create.topics.push_back({.name = "later", .num_partitions = 1, .replication_factor = 1});
  EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kNone);
  service_ = *ControllerService::Open(io_, SystemFileIo(), {.log_dir = dir_.path()}, [](const std::string&) {});
  EXPECT_THAT(service_->context().leadership.at({"t", 0}).isr, ElementsAre(k2));
}

TEST_F(ControllerServiceTest, NothingOfARequestIsReportedAsDoneUntilItIsStored) {
  io_error_ = absl::ResourceExhaustedError("No space left on device");
  CreateTopicsRequest create;
  for (const char* const name : {"a", "b"})
    create.topics.push_back({.name = name, .num_partitions = 1, .replication_factor = 1});
  create.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 1});
  const std::vector<CreatableTopicResult> created = Ask(create).topics;
  EXPECT_EQ(created[0].error_code, KafkaError::kKafkaStorageError);
  EXPECT_EQ(created[1].error_code, KafkaError::kKafkaStorageError);
  EXPECT_THAT(created[1].error_message.value_or(""), HasSubstr("the change is pending"));
  EXPECT_EQ(created[2].error_code, KafkaError::kTopicAlreadyExists) << "that has its own reason";

  const DeletableTopicResult deleted = Ask(DeleteTopicsRequest{.topics = {{.name = "t"}}}).responses.at(0);
  EXPECT_THAT(deleted.error_message.value_or(""), HasSubstr("nothing has changed")) << "while a change is pending";
  io_error_ = absl::OkStatus();
  for (const CreatableTopicResult& topic : Ask(create).topics)
    EXPECT_EQ(topic.error_code, KafkaError::kTopicAlreadyExists) << "stored meanwhile";
}

// Broker 2 leads the topic "t", whose preferred leader is broker 3. The reserve holds some dozen changes.
class FullControllerDiskTest : public ControllerServiceTest {
 protected:
  enum class Change {
    kSetting,
    kAllSettings,
    kBrokerDefault,
    kDeletion,
    kElection,
    kReassignment,
    kTopic,
    kPartitions
  };
  static constexpr std::array kChangesOfWhatExists = {Change::kSetting,  Change::kAllSettings, Change::kBrokerDefault,
                                                      Change::kDeletion, Change::kElection,    Change::kReassignment};
  static constexpr std::array kAdditions = {Change::kTopic, Change::kPartitions};
  static constexpr int32_t kManyPartitions = 20;

  ~FullControllerDiskTest() override { service_ = nullptr; }

  void BeginWithFullDisk() {
    service_ = nullptr;
    disk_ = std::make_unique<SimulatedDisk>();
    ASSERT_TRUE(disk_->CreateDirectories("/log-dir").ok());
    OpenService();
    for (const BrokerId broker : {k1, k2, k3}) epochs_[broker] = Register(broker);
    CreateTopicsRequest create;
    for (const char* const name : {"t", "other"})
      create.topics.push_back(
          {.name = name, .num_partitions = -1, .replication_factor = -1, .assignments = {{0, {k2, k3}}}});
    Ask(create);
    ASSERT_TRUE(Reassign("t", {k3, k2}).ok());
    disk_->SetFull("/log-dir");
  }
  void OpenService() {
    service_ = *ControllerService::Open(io_, *disk_, {.log_dir = "/log-dir", .reserve_bytes_min = 0},
                                        [](const std::string&) {});
  }
  void UseUpReserve() {
    for (int changes = 0; changes < 1000; ++changes)
      if (!Reassign("other", changes % 2 == 0 ? std::vector{k3, k2} : std::vector{k2, k3}).ok()) return;
    FAIL() << "the reserve has no end";
  }

  static ApiError ErrorOf(const auto& result) { return {result.error_code, result.error_message.value_or("")}; }
  ApiError Reassign(const char* topic, const std::vector<BrokerId>& replicas) {
    AlterPartitionReassignmentsRequest request;
    request.topics = {{topic, {{0, replicas}}}};
    return ErrorOf(Ask(request).responses.at(0).partitions.at(0));
  }
  ApiError Set(ConfigResourceType type, const char* name, const char* setting) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, name, {{setting, ConfigOperation::kSet, "1000"}}});
    return ErrorOf(Ask(request).responses.at(0));
  }
  ApiError Make(Change change) {
    switch (change) {
      case Change::kSetting: return Set(ConfigResourceType::kTopic, "t", "retention.ms");
      case Change::kBrokerDefault: return Set(ConfigResourceType::kBroker, "", "leader.replication.throttled.rate");
      case Change::kAllSettings: {
        AlterConfigsRequest request;
        request.resources.push_back({ConfigResourceType::kTopic, "t", {{"retention.ms", "1000"}}});
        return ErrorOf(Ask(request).responses.at(0));
      }
      case Change::kDeletion: return ErrorOf(Ask(DeleteTopicsRequest{.topics = {{.name = "t"}}}).responses.at(0));
      case Change::kElection: {
        ElectLeadersRequest request;
        request.topic_partitions = {{{"t", {0}}}};
        return ErrorOf(Ask(request).replica_election_results.at(0).partition_result.at(0));
      }
      case Change::kReassignment: return Reassign("t", {k1, k2});
      case Change::kTopic: {
        CreateTopicsRequest request;
        request.topics.push_back({.name = "new", .num_partitions = kManyPartitions, .replication_factor = 1});
        return ErrorOf(Ask(request).topics.at(0));
      }
      case Change::kPartitions: break;
    }
    CreatePartitionsRequest request;
    request.topics.push_back({.name = "t", .count = kManyPartitions, .assignments = std::nullopt});
    return ErrorOf(Ask(request).results.at(0));
  }

  static auto TopicsOf(const ControllerContext& c) {
    return std::tuple(c.topic_ids, c.topic_settings, c.being_deleted, c.assignments, c.reassignments, c.leadership,
                      c.broker_defaults);
  }
  auto StoredTopics() { return TopicsOf((*ControllerState::Open(*disk_, "/log-dir"))->Load()); }

  void ExpectDone(Change change) {
    const auto before = StoredTopics();
    EXPECT_EQ(Make(change).code, KafkaError::kNone);
    EXPECT_TRUE(StoredTopics() != before);
  }
  void ExpectRefusedUntilThereIsRoom(Change change) {
    const auto before = StoredTopics();
    const ApiError refusal = Make(change);
    EXPECT_EQ(refusal.code, KafkaError::kKafkaStorageError);
    EXPECT_THAT(refusal.message, HasSubstr("nothing has changed"));
    EXPECT_TRUE(TopicsOf(service_->context()) == before);

    disk_->SetFull("");
    EXPECT_EQ(Heartbeat(k1, epochs_[k1]), KafkaError::kNone);  // the first one is stored
    EXPECT_TRUE(StoredTopics() == before);
    ExpectDone(change);
  }

  std::unique_ptr<SimulatedDisk> disk_;
};

TEST_F(FullControllerDiskTest, TheReserveServesChangesOfWhatExists) {
  for (const Change change : kChangesOfWhatExists) {
    SCOPED_TRACE(static_cast<int>(change));
    BeginWithFullDisk();
    ExpectDone(change);
  }
}

TEST_F(FullControllerDiskTest, NewPartitionsMayNotUseTheReserve) {
  for (const Change change : kAdditions) {
    SCOPED_TRACE(static_cast<int>(change));
    BeginWithFullDisk();
    ExpectRefusedUntilThereIsRoom(change);
  }
}

TEST_F(FullControllerDiskTest, ARefusedChangeChangesNothing) {
  for (const Change change : kChangesOfWhatExists) {
    SCOPED_TRACE(static_cast<int>(change));
    BeginWithFullDisk();
    UseUpReserve();
    ExpectRefusedUntilThereIsRoom(change);
  }
}

TEST_F(FullControllerDiskTest, ClientsLeaveRoomForAnElection) {
  BeginWithFullDisk();
  UseUpReserve();
  Heartbeat(k2, epochs_[k2], /*stops=*/true);
  EXPECT_EQ((*ControllerState::Open(*disk_, "/log-dir"))->Load().leadership.at({"t", 0}).leader, k3);
}

TEST_F(FullControllerDiskTest, TheReserveOutlastsARestart) {
  BeginWithFullDisk();
  OpenService();
  ExpectDone(Change::kSetting);
}

TEST_F(ControllerServiceTest, NewNamesAreCheckedAsByASingleBroker) {
  CreateTopicsRequest create;
  create.topics.push_back({.name = "a.b", .num_partitions = 1, .replication_factor = 1});
  EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kNone);
  create.topics[0].name = "a_b";
  EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kInvalidTopicException);
  create.topics[0].name = "twice";
  create.topics.push_back(create.topics[0]);
  for (const CreatableTopicResult& topic : Ask(create).topics) EXPECT_EQ(topic.error_code, KafkaError::kInvalidRequest);
}

TEST_F(ControllerServiceTest, ReplicasOfANewTopicMayBeGivenInAnyOrder) {
  CreateTopicsRequest create;
  create.topics.push_back(
      {.name = "u", .num_partitions = -1, .replication_factor = -1, .assignments = {{1, {k1}}, {0, {k2, k3}}}});
  EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kNone);
  EXPECT_THAT(service_->context().assignments.at({"u", 0}), ElementsAre(k2, k3));
  EXPECT_THAT(service_->context().assignments.at({"u", 1}), ElementsAre(k1));
}

TEST_F(ControllerServiceTest, TopicsGetNumPartitionsIfTheClientDoesNotSayHowMany) {
  const TempDir dir;
  service_ =
      *ControllerService::Open(io_, SystemFileIo(), {.log_dir = dir.path(), .num_partitions = 4}, [](const auto&) {});
  Register(k1);
  CreateTopicsRequest create;
  create.topics.push_back({.name = "u", .num_partitions = -1, .replication_factor = 1});
  create.topics.push_back({.name = "two", .num_partitions = 2, .replication_factor = 1});
  const std::vector<CreatableTopicResult> created = Ask(create).topics;
  EXPECT_EQ(created[0].num_partitions, 4);
  EXPECT_EQ(created[1].num_partitions, 2);
  EXPECT_THAT(service_->context().PartitionsOf("u"), SizeIs(4));
}

// Some clients take TOPIC_ALREADY_EXISTS for a success, and would wait for a topic that is about to vanish.
TEST_F(ControllerServiceTest, ATopicThatIsStillBeingDeletedDoesNotCountAsThere) {
  DeleteTopicsRequest remove;
  remove.topics.push_back({.name = "t"});
  EXPECT_EQ(Ask(remove).responses[0].error_code, KafkaError::kNone);
  CreateTopicsRequest create;
  create.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 1});
  EXPECT_EQ(Ask(create).topics[0].error_code, KafkaError::kRequestTimedOut);
}

TEST_F(ControllerServiceTest, PartitionsAreOnlyAdded) {
  const struct {
    int32_t count;
    std::optional<std::vector<CreatePartitionsAssignment>> assignments;
    KafkaError error;
  } cases[] = {{1, std::nullopt, KafkaError::kInvalidPartitions},
               {2, {{{{k1}}, {{k2}}}}, KafkaError::kInvalidReplicaAssignment},
               {2, {{{{BrokerId{9}}}}}, KafkaError::kInvalidReplicaAssignment},
               {2, {{{{k3, k1}}}}, KafkaError::kNone},
               {5, std::nullopt, KafkaError::kNone}};
  for (const auto& [count, assignments, error] : cases) {
    CreatePartitionsRequest request;
    request.topics.push_back({"t", count, assignments});
    EXPECT_EQ(Ask(request).results[0].error_code, error) << count;
  }
  EXPECT_THAT(service_->context().PartitionsOf("t"), SizeIs(5));
  EXPECT_THAT(service_->context().assignments.at({"t", 1}), ElementsAre(k3, k1));
  EXPECT_THAT(service_->context().assignments.at({"t", 4}), SizeIs(2)) << "as many replicas as partition 0 has";
}

TEST_F(ControllerServiceTest, AnElectionSaysWhyNothingChanged) {
  ElectLeadersRequest request;
  request.topic_partitions = {{"t", {0, 7}}};
  const std::vector<ElectedTopic> elected = Ask(request).replica_election_results;
  EXPECT_EQ(elected[0].partition_result[0].error_code, KafkaError::kElectionNotNeeded);
  EXPECT_EQ(elected[0].partition_result[1].error_code, KafkaError::kUnknownTopicOrPartition);
  request.topic_partitions = std::nullopt;
  EXPECT_THAT(Ask(request).replica_election_results, IsEmpty()) << "all preferred leaders lead";
}

// The broker may have lost records in a power cut, so it must not lead as a member of the ISR.
TEST_F(ControllerServiceTest, ABrokerThatRestartsAfterTheControllerLeavesTheIsr) {
  RestartController();
  EXPECT_GE(Register(k2), 0);
  EXPECT_EQ(led().leader, BrokerId{-1}) << "broker 3 has yet to say that it has lost nothing";
  EXPECT_THAT(led().isr, ElementsAre(k3));
  EXPECT_GE(Register(k3, epochs_[k3]), 0) << "it went on running";
  EXPECT_EQ(led().leader, k3);
  EXPECT_THAT(led().isr, ElementsAre(k3));
}

// No time passes in these tests. EL-03
TEST_F(ControllerServiceTest, AfterACleanStopOfAllNobodyWaitsForASession) {
  for (const BrokerId broker : {k3, k2, k1})
    ASSERT_EQ(Heartbeat(broker, epochs_[broker], /*stops=*/true), KafkaError::kNone);
  RestartController();
  EXPECT_THAT(service_->context().awaited, IsEmpty());
  BrokerRegistrationRequest request = RegistrationOf(k2);
  request.clean_stop_epoch = epochs_[k2];
  EXPECT_EQ(Ask(request).error_code, KafkaError::kNone);
  EXPECT_EQ(led().leader, k2);
}

TEST_F(ControllerServiceTest, El03_AnOlderCopyOfALogDirIsNotClean) {
  BrokerRegistrationRequest request = RegistrationOf(k3);
  request.clean_stop_epoch = epochs_[k3];
  Register(k2);
  Ask(request);
  ASSERT_EQ(led().leader, k3);
  Ask(request);
  EXPECT_EQ(led().leader, BrokerId{-1});
}

TEST_F(ControllerServiceTest, El03_ARepeatedRegistrationIsNoRestart) {
  BrokerRegistrationRequest request = RegistrationOf(k3);
  request.clean_stop_epoch = epochs_[k3];
  request.incarnation_id = {1, 2};
  Register(k2);
  Ask(request);
  Ask(request);
  EXPECT_EQ(led().leader, k3);
}

TEST_F(ControllerServiceTest, El06_AReplacedProcessIsRefusedForGood) {
  const int64_t successor = Register(k3);
  EXPECT_EQ(Ask(RegistrationOf(k3, epochs_[k3])).error_code, KafkaError::kDuplicateBrokerRegistration);
  EXPECT_EQ(Heartbeat(k3, successor), KafkaError::kNone);
  RestartController();
  EXPECT_EQ(Ask(RegistrationOf(k3, epochs_[k3])).error_code, KafkaError::kStaleBrokerEpoch);
  EXPECT_GE(Register(k3, successor), 0);
}

TEST_F(ControllerServiceTest, El06_ALateRequestOfADeadProcessReplacesNobody) {
  ASSERT_EQ(Heartbeat(k3, epochs_[k3]), KafkaError::kNone);
  Register(k3);
  RestartController();
  EXPECT_GE(Register(k3, epochs_[k3]), 0);
}

TEST(ControllerState, El07_AnOlderCopyLacksTheVersionsAfterIt) {
  const TempDir dir, copy;
  const auto open = [](const TempDir& in) { return *ControllerState::Open(SystemFileIo(), in.path()); };
  std::unique_ptr<ControllerState> state = open(dir);
  ASSERT_TRUE(state->Store({.controller_epoch = 2}).ok());
  const StateVersion copied = state->version();
  std::filesystem::copy_file(dir.path() / ControllerState::kFile, copy.path() / ControllerState::kFile);
  ASSERT_TRUE(state->Store({.controller_epoch = 2, .topic_ids = {{"t", {1, 2}}}}).ok());
  const StateVersion newest = state->version();
  EXPECT_TRUE(open(dir)->Includes(newest));
  for (int32_t epoch = 3; epoch < 6; ++epoch) {  // however often it starts
    state = open(copy);
    ASSERT_TRUE(state->Store({.controller_epoch = epoch}).ok());
    EXPECT_TRUE(state->Includes(copied));
    EXPECT_FALSE(state->Includes(newest));
  }
  EXPECT_FALSE(open(dir)->Includes(state->version()));
}

}  // namespace
}  // namespace slipstream
