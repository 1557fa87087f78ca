#include "log/dir/log_directory.h"

#include <gmock/gmock.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "log/segment/segment_name.h"
#include "tests/log/dir/log_directory_fixture.h"
#include "tests/support/batches.h"
#include "tests/support/failing_io.h"
#include "tests/support/run.h"

namespace slipstream {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

TEST_F(LogDirectoryTest, Log54_Log55_NewDirectoryGetsItsIdentity) {
  config_.cluster_id = "cluster-1";
  config_.node_id = 7;
  Open();
  const Uuid directory_id = directory_->directory_id();
  EXPECT_FALSE(directory_id.IsZero());
  EXPECT_EQ(directory_->cluster_id(), "cluster-1");
  ASSERT_TRUE(directory_->Close().ok());
  config_.cluster_id = "";
  Open();
  EXPECT_EQ(directory_->cluster_id(), "cluster-1") << "taken from meta.properties";
  EXPECT_EQ(directory_->directory_id(), directory_id);
}

TEST_F(LogDirectoryTest, Log54_WhatMetaPropertiesDoesNotNameIsAdded) {
  MakeDirectory("");
  ASSERT_TRUE(ReplaceFile(SystemFileIo(), config_.log_dir / "meta.properties", "# nothing\n").ok());
  config_.cluster_id = "cluster-1";
  config_.node_id = 3;
  Open();
  EXPECT_THAT(Content("meta.properties"), AllOf(HasSubstr("cluster.id=cluster-1\n"), HasSubstr("directory.id="),
                                                HasSubstr("node.id=3\nversion=1\n")));
}

// If the log dir stored a node.id that the cluster then refuses, it would refuse the correct one afterwards.
TEST_F(LogDirectoryTest, Log54_ANodeThatMayBeRefusedLeavesNoTrace) {
  config_.node_id = 7;
  config_.identity_is_final = false;
  Open();
  ASSERT_TRUE(directory_->BelongToCluster("cluster-1").ok());
  ASSERT_TRUE(directory_->Close().ok());
  EXPECT_FALSE(Has("meta.properties"));
  config_.node_id = 8;
  Open();
  ASSERT_TRUE(directory_->BelongToCluster("cluster-1").ok());
  ASSERT_TRUE(directory_->WriteIdentity().ok());
  EXPECT_THAT(Content("meta.properties"), AllOf(HasSubstr("cluster.id=cluster-1\n"), HasSubstr("node.id=8\n")));
}

TEST_F(LogDirectoryTest, Log56_ACleanStopKeepsTheBrokerEpoch) {
  Open();
  EXPECT_EQ(directory_->previous_broker_epoch(), -1);
  directory_->SetBrokerEpoch(42);
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  EXPECT_EQ(directory_->previous_broker_epoch(), 42);
  ASSERT_TRUE(directory_->Close().ok());  // a run that was no broker may have changed the logs
  Open();
  EXPECT_EQ(directory_->previous_broker_epoch(), -1);
}

TEST_F(LogDirectoryTest, Log56_AMissingLogMakesOnlyOneStartUnclean) {
  const auto stop = [this](int64_t epoch) {
    directory_->SetBrokerEpoch(epoch);
    ASSERT_TRUE(directory_->Close().ok());
  };
  Open();
  for (const int32_t index : {0, 1, 2}) ASSERT_TRUE(directory_->GetOrCreate({"orders", index}, kTopicId).ok());
  for (const int32_t index : {0, 1, 2}) {  // the last one leaves the log dir empty
    SCOPED_TRACE(index);
    stop(index == 1 ? -1 : 42);  // a start that is unclean anyway counts too
    std::filesystem::remove_all(config_.log_dir / TopicPartition{"orders", index}.ToString());
    Open();
    EXPECT_EQ(directory_->previous_broker_epoch(), -1);
    stop(43);
    Open();
    EXPECT_EQ(directory_->previous_broker_epoch(), 43);
  }
}

TEST_F(LogDirectoryTest, Log55_OtherClusterOrNodeIsRefused) {
  config_.cluster_id = "cluster-1";
  Open();
  ASSERT_TRUE(directory_->GetOrCreate(kOrders, kTopicId).ok());
  ASSERT_TRUE(directory_->Close().ok());
  config_.cluster_id = "cluster-2";
  const absl::Status other_cluster = TryOpen();
  EXPECT_TRUE(absl::IsFailedPrecondition(other_cluster));
  EXPECT_THAT(std::string(other_cluster.message()), HasSubstr("cluster-1"));
  config_.cluster_id = "cluster-1";
  config_.node_id = 3;
  EXPECT_TRUE(absl::IsFailedPrecondition(TryOpen()));
  EXPECT_TRUE(Has(".kafka_cleanshutdown")) << "a refused start changes nothing";
}

TEST_F(LogDirectoryTest, ADirectoryWithoutPartitionsTakesTheClustersIdAndOneWithThemKeepsIts) {
  Open();
  ASSERT_TRUE(directory_->BelongToCluster("cluster-1").ok());
  ASSERT_TRUE(directory_->GetOrCreate({"orders", 0}, Uuid{}).ok());
  EXPECT_TRUE(directory_->BelongToCluster("cluster-1").ok());
  const absl::Status other = directory_->BelongToCluster("cluster-2");
  EXPECT_TRUE(absl::IsFailedPrecondition(other));
  EXPECT_THAT(std::string(other.message()), HasSubstr("cluster-1"));
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  EXPECT_EQ(directory_->cluster_id(), "cluster-1");
}

// A disk that is formatted for a broker belongs to that cluster even before it is used, so its cluster id stays.
TEST_F(LogDirectoryTest, Log55_AnEmptyDirectoryOfAnotherClusterIsRefusedTooAndToldHowToGetIt) {
  config_.cluster_id = "cluster-1";
  Open();
  ASSERT_TRUE(directory_->Close().ok());
  config_.cluster_id = "cluster-2";
  const std::string refused(TryOpen().message());
  EXPECT_THAT(refused, AllOf(HasSubstr("cluster-1"), HasSubstr("without that file")));
  EXPECT_THAT(Content("meta.properties"), HasSubstr("cluster.id=cluster-1"));
}

// Any directory can have subdirectories that look like partitions. Without meta.properties it is refused, because
// recovery would truncate its files as if they had a torn tail.
TEST_F(LogDirectoryTest, Log54_PartitionsWithoutAnIdentityAreSomebodyElsesAndStayAsTheyAre) {
  MakeDirectory("photos-2019");
  std::ofstream(config_.log_dir / "photos-2019" / "00000000000000000000.log") << "no batch at all";
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_THAT(std::string(TryOpen().message()),
                AllOf(HasSubstr(config_.log_dir.native()), HasSubstr("photos-2019"), HasSubstr("meta.properties")));
  EXPECT_EQ(Content("photos-2019/00000000000000000000.log"), "no batch at all");
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(config_.log_dir), {}), 1) << "nothing was added";
}

TEST_F(LogDirectoryTest, Log57_SecondManagerOfTheProcessIsRefused) {
  Open();
  const auto second = LogDirectory::Open(SystemFileIo(), config_);
  EXPECT_TRUE(absl::IsFailedPrecondition(second.status())) << second.status();
  LogDirectoryConfig same = config_;
  same.log_dir = dir_.path() / "." / "logs";
  EXPECT_TRUE(absl::IsFailedPrecondition(LogDirectory::Open(SystemFileIo(), same).status()));
  ASSERT_TRUE(directory_->Close().ok());
  EXPECT_FALSE(Has(".lock"));
  EXPECT_TRUE(TryOpen().ok());
}

TEST_F(LogDirectoryTest, Log57_OtherProcessIsRefused) {
  Open();
  const pid_t child = fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    // What this process knows of its own locks is a copy here: only the record lock can refuse.
    const auto file = SystemFileIo().Open(config_.log_dir / ".lock", OpenMode::kCreate);
    struct flock whole_file {};
    whole_file.l_type = F_WRLCK;
    whole_file.l_whence = SEEK_SET;
    _exit(fcntl((*file)->descriptor(), F_SETLK, &whole_file) == -1 ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

TEST_F(LogDirectoryTest, Log57_TheErrorNamesTheProcessThatUsesTheLogDir) {
  std::filesystem::create_directories(config_.log_dir);
  int locked[2], done[2];
  ASSERT_EQ(pipe(locked), 0);
  ASSERT_EQ(pipe(done), 0);
  char byte = 0;
  const pid_t child = fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    const auto lock = DirectoryLock::Acquire(SystemFileIo(), config_.log_dir);
    const bool told = write(locked[1], &byte, 1) == 1 && read(done[0], &byte, 1) == 1;
    _exit(lock.ok() && told ? 0 : 1);
  }
  ASSERT_EQ(read(locked[0], &byte, 1), 1);
  EXPECT_EQ(TryOpen().message(), absl::StrCat("log dir ", config_.log_dir.native(), " is in use by process ", child,
                                              ": stop it, or choose another log dir"));
  ASSERT_EQ(write(done[1], &byte, 1), 1);
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  for (const int descriptor : {locked[0], locked[1], done[0], done[1]}) close(descriptor);
}

TEST_F(LogDirectoryTest, Log35_ForeignDirectoryStopsTheStart) {
  MakeDirectory("backups");
  const absl::Status opened = TryOpen();
  EXPECT_TRUE(absl::IsFailedPrecondition(opened));
  EXPECT_THAT(std::string(opened.message()), HasSubstr("backups"));
}

// LOG-40
TEST_F(LogDirectoryTest, Log35_KnownForeignersAndFilesAreLeftAlone) {
  Open();
  for (const char* name : {"lost+found", "remote-log-index-cache", "__cluster_metadata-0",
                           "a-0.0123456789abcdef0123456789abcdef-stray", "a-1.0123456789abcdef0123456789abcdef-future"})
    MakeDirectory(name);
  std::ofstream(config_.log_dir / "notes") << "x";
  Open();
  EXPECT_THAT(directory_->partitions(), IsEmpty());
  EXPECT_TRUE(Has("__cluster_metadata-0") && Has("notes") && Has("a-0.0123456789abcdef0123456789abcdef-stray"));
}

TEST_F(LogDirectoryTest, Log130_Log142_CleanStopIsMarkedAndTheMarkTakenAtTheStart) {
  Open();
  Append(kOrders, 5);
  EXPECT_FALSE(Has(".kafka_cleanshutdown"));
  ASSERT_TRUE(directory_->Close().ok());
  EXPECT_TRUE(Has(".kafka_cleanshutdown"));
  EXPECT_EQ(Content(kRecoveryPointCheckpoint), "0\n1\norders 0 5\n");
  Open();
  EXPECT_FALSE(Has(".kafka_cleanshutdown"));
  PartitionLog* log = directory_->Find(kOrders);
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->log_end_offset(), Offset{5});
  EXPECT_EQ(log->recovery_point(), Offset{5});
  EXPECT_EQ(log->topic_id(), kTopicId);
}

TEST_F(LogDirectoryTest, Log142_NoMarkWhenALogDidNotCloseWell) {
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 2);
  queue_.fail_syncs = true;
  ASSERT_FALSE(RunToEnd(directory_->Find(kOrders)->Flush(queue_)).ok());
  EXPECT_FALSE(directory_->Close().ok());
  EXPECT_FALSE(Has(".kafka_cleanshutdown"));
  EXPECT_FALSE(Has(".lock")) << "the lock goes whatever failed";
  EXPECT_FALSE(Has(kRecoveryPointCheckpoint)) << "nothing is said of a disk that failed";
}

TEST_F(LogDirectoryTest, Log130_WithoutTheMarkEveryPartitionIsRecovered) {
  Open();
  for (int i = 0; i < 9; ++i) Append({"orders", i}, 4);
  directory_.reset();  // as a crash leaves it
  const size_t batch = MakeBatch({}).size();
  for (int i = 0; i < 9; ++i) {
    const auto path = config_.log_dir / TopicPartition{"orders", i}.ToString() / SegmentFileName(Offset{0}, kLogSuffix);
    std::filesystem::resize_file(path, 3 * batch + static_cast<size_t>(i));
  }
  config_.num_recovery_threads = 4;
  Open();
  ASSERT_EQ(directory_->partitions().size(), 9u);
  for (int i = 0; i < 9; ++i) EXPECT_EQ(directory_->Find({"orders", i})->log_end_offset(), Offset{3}) << i;
}

TEST_F(LogDirectoryTest, Log141_OneBadPartitionIsNamed) {
  Open();
  Append(kOrders, 1);
  Append({"payments", 4}, 1);
  directory_.reset();
  std::ofstream(config_.log_dir / "payments-4" / "x.log") << "x";
  const absl::Status opened = TryOpen();
  EXPECT_TRUE(absl::IsDataLoss(opened));
  EXPECT_THAT(std::string(opened.message()), HasSubstr("payments-4"));
}

// The error must not name any other partition than the one whose file cannot be read.
TEST_F(LogDirectoryTest, Log141_ADiskThatFailsIsToldWithTheFileThatItFailedOn) {
  Open();
  for (const char* topic : {"first", "second", "third"}) Append({topic, 0}, 1);
  directory_.reset();
  config_.num_recovery_threads = 1;
  FailingIo io;
  io.before_write = [](const std::filesystem::path& path) {
    return path.native().find("second-0") == std::string::npos ? absl::OkStatus()
                                                               : absl::UnavailableError("open " + path.native());
  };
  const absl::Status opened = LogDirectory::Open(io, config_).status();
  EXPECT_THAT(std::string(opened.message()),
              AllOf(HasSubstr("cannot load " + config_.log_dir.native() + ": "), HasSubstr("second-0/"),
                    Not(HasSubstr("first-0")), Not(HasSubstr("third-0"))));
}

TEST_F(LogDirectoryTest, ARecoveryIsWatchedAndEndsWhereItsWatchSays) {
  Open();
  for (const char* topic : {"first", "second", "third"}) Append({topic, 0}, 1);
  directory_.reset();
  config_.num_recovery_threads = 1;
  std::vector<size_t> loaded;
  config_.on_loaded = [&](const LoadProgress& progress) {
    EXPECT_EQ(progress.partitions, 3u);
    loaded.push_back(progress.loaded);
    return loaded.size() == 2 ? absl::CancelledError("enough") : absl::OkStatus();
  };
  EXPECT_EQ(TryOpen(), absl::CancelledError("enough"));
  EXPECT_THAT(loaded, ElementsAre(1, 2));
  Open();
  EXPECT_THAT(loaded, ElementsAre(1, 2, 1, 2, 3));
  EXPECT_EQ(directory_->Find({"third", 0})->log_end_offset(), Offset{1});
}

TEST_F(LogDirectoryTest, ACleanStartThatItsWatchEndsCostsTheNextOneNoRecovery) {
  Open();
  for (const char* topic : {"first", "second", "third"}) Append({topic, 0}, 1);
  ASSERT_TRUE(directory_->Close().ok());
  config_.num_recovery_threads = 1;
  config_.on_loaded = [](const LoadProgress&) { return absl::CancelledError("enough"); };
  EXPECT_EQ(TryOpen(), absl::CancelledError("enough"));
  EXPECT_TRUE(Has(".kafka_cleanshutdown"));
  config_.on_loaded = nullptr;
  Open();
  EXPECT_EQ(directory_->partitions().size(), 3u);
}

TEST_F(LogDirectoryTest, Rel47_APartitionTakenAwayDuringAFlushCostsOnlyItself) {
  config_.log.segment_bytes = static_cast<int32_t>(2 * MakeBatch({}).size());
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 5);
  std::filesystem::rename(config_.log_dir / "orders-0", config_.log_dir / "orders-0.gone-stray");
  PartitionLog* const log = directory_->Find(kOrders);
  EXPECT_TRUE(absl::IsNotFound(RunToEnd(log->Flush(queue_))));
  EXPECT_EQ(log->recovery_point(), Offset{0});
  EXPECT_FALSE(directory_->health().offline());
  EXPECT_TRUE(RunToEnd(directory_->Find({"orders", 1})->Flush(queue_)).ok());
}

TEST_F(LogDirectoryTest, Log33_NamesAreCheckedBeforeTheyBecomePaths) {
  Open();
  for (const TopicPartition& bad :
       {TopicPartition{"../x", 0}, TopicPartition{"", 0}, TopicPartition{"..", 0}, TopicPartition{"a", -1}})
    EXPECT_TRUE(absl::IsInvalidArgument(directory_->GetOrCreate(bad, kTopicId).status())) << bad.topic;
  EXPECT_THAT(*SystemFileIo().List(config_.log_dir, /*directories=*/true), IsEmpty());
}

TEST_F(LogDirectoryTest, Log48_OtherTopicIdIsRefused) {
  Open();
  Append(kOrders, 1);
  EXPECT_TRUE(absl::IsFailedPrecondition(directory_->GetOrCreate(kOrders, Uuid{99, 1}).status()));
}

TEST_F(LogDirectoryTest, ThreadCountIsChecked) {
  config_.num_recovery_threads = 0;
  EXPECT_TRUE(absl::IsInvalidArgument(TryOpen()));
}

TEST_F(LogDirectoryTest, Log143_Inv20_AfterAFailedFsyncEveryLogOfTheDirectoryIsOffline) {
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 2);
  queue_.fail_syncs = true;
  ASSERT_FALSE(RunToEnd(directory_->Find(kOrders)->Flush(queue_)).ok());
  queue_.fail_syncs = false;
  EXPECT_TRUE(directory_->health().offline());
  PartitionLog* other = directory_->Find({"orders", 1});
  const int syncs = queue_.syncs;
  const absl::Status flushed = RunToEnd(other->Flush(queue_));
  EXPECT_THAT(std::string(flushed.message()), HasSubstr("log dir is offline: orders-0"));
  EXPECT_EQ(queue_.syncs, syncs) << "nothing is tried on that disk any more";
  EXPECT_FALSE(other->TruncateTo(Offset{0}).ok());
  EXPECT_FALSE(directory_->GetOrCreate({"orders", 2}, kTopicId).ok());
}

TEST_F(LogDirectoryTest, Inv20_AFullDiskTakesNothingOffline) {
  Open();
  Append(kOrders, 5);
  queue_.write_bytes_left = 10;
  const std::vector<std::byte> batch = MakeBatch({.base_offset = 5});
  EXPECT_TRUE(absl::IsResourceExhausted(
      RunToEnd(directory_->Find(kOrders)->AppendAsFollower(queue_, batch, WriteHint::kCached))));
  EXPECT_FALSE(directory_->health().offline());
  queue_.write_bytes_left = 1 << 20;
  EXPECT_TRUE(RunToEnd(directory_->Find(kOrders)->AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
}

// The file system's "file name too long" is no disk failure, so the log dir and its other logs stay online.
TEST_F(LogDirectoryTest, Log33_Inv23_ANameThatIsTooLongCostsItsPartitionOnly) {
  Open();
  const TopicPartition too_long{std::string(249, 't'), 2'147'483'647}, long_for_a_move{std::string(230, 't'), 0};
  EXPECT_TRUE(absl::IsInvalidArgument(directory_->GetOrCreate(too_long, kTopicId).status()));
  directory_->CreateMissing({{too_long, kTopicId, {}}});
  EXPECT_TRUE(absl::IsInvalidArgument(directory_->GetOrCreateFuture(long_for_a_move, kTopicId).status()));
  EXPECT_FALSE(directory_->health().offline());
  Append(long_for_a_move, 1);
}

// The previous owner can remove the file between our open and our lock. A lock on that file keeps nobody out.
TEST_F(LogDirectoryTest, Log57_ALockFileThatIsRemovedWhileItIsOpenedIsNoLock) {
  FailingIo io;
  int opened = 0;
  io.after_open = [&](const std::filesystem::path& path) {
    if (path.filename() == ".lock" && ++opened == 1) std::filesystem::remove(path);
  };
  const auto directory = LogDirectory::Open(io, config_);
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_EQ(opened, 2);
  EXPECT_TRUE(Has(".lock"));
}

}  // namespace
}  // namespace slipstream
