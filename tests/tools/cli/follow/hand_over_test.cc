#include "tools/cli/follow/hand_over.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "log/dir/partition_metadata.h"
#include "log/record/record_batch_writer.h"
#include "tests/support/temp_dir.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

class HandOverTest : public ::testing::Test {
 protected:
  HandOverTest() {
    for (const char* name : {"orders-0", "orders-1", "payments-0.0123-stray"}) AddPartition(name);
    RecordBatchWriter batch(BatchOptions{});
    batch.Append({.timestamp = Timestamp{0}, .value = AsBytes("\x01\x0c\x00")});
    Write("bootstrap.checkpoint", AsText(*std::move(batch).Finish()));
    EXPECT_TRUE(WriteMetaProperties(io_, dir_.path(), {"new cluster", 1, Uuid::Random()}).ok());
  }
  void AddPartition(const std::string& name) {
    EXPECT_TRUE(io_.CreateDirectories(dir_.path() / name).ok());
    EXPECT_TRUE(WritePartitionMetadata(io_, dir_.path() / name, topic_id_).ok());
  }
  void Write(const std::string& name, absl::string_view content) {
    EXPECT_TRUE(ReplaceFile(io_, dir_.path() / name, content).ok());
  }
  std::string Bootstrap() { return *ReadWholeFile(io_, dir_.path() / "bootstrap.checkpoint"); }
  std::string Run(bool dry_run = false) {
    ::testing::internal::CaptureStdout();
    const absl::Status status = RunHandOver(io_, {dir_.path(), dry_run});
    const std::string printed = ::testing::internal::GetCapturedStdout();
    if (status.ok()) return printed;
    EXPECT_EQ(ExitCodeOf(status), ExitCode::kCannotStart);
    return std::string(status.message());
  }

  FileIo& io_ = SystemFileIo();
  TempDir dir_;
  const Uuid topic_id_ = Uuid::Random();
};

TEST_F(HandOverTest, ListsTheTopicsAndWritesOneFile) {
  const std::string formatted = Bootstrap();
  EXPECT_THAT(Run(/*dry_run=*/true), HasSubstr("orders: 2 partitions\n"));
  EXPECT_EQ(Bootstrap(), formatted);
  EXPECT_THAT(Run(), ::testing::AllOf(HasSubstr("orders: 2 partitions\nIf the cluster has further controllers, copy "),
                                      HasSubstr("starts.\nStart broker 1.")));
  EXPECT_THAT(Bootstrap(), ::testing::StartsWith(formatted));
  EXPECT_THAT(Bootstrap(), HasSubstr("orders"));
  EXPECT_THAT(Bootstrap(), ::testing::Not(HasSubstr("payments")));
}

TEST_F(HandOverTest, RefusesALogDirInUse) {
  const std::string formatted = Bootstrap();
  const auto lock = DirectoryLock::Acquire(io_, dir_.path());
  ASSERT_TRUE(lock.ok());
  Run();
  EXPECT_EQ(Bootstrap(), formatted);
}

TEST_F(HandOverTest, RefusesALogDirThatABrokerHasStarted) {
  ASSERT_TRUE(io_.CreateDirectories(dir_.path() / "__cluster_metadata-0").ok());
  Write("__cluster_metadata-0/00000000000000000000.log", "");
  EXPECT_THAT(Run(), HasSubstr("was started by a broker already"));
}

TEST_F(HandOverTest, RefusesALogDirWithAJournal) {
  ASSERT_TRUE(io_.CreateDirectories(dir_.path() / "slipstream-journal").ok());
  EXPECT_THAT(Run(), HasSubstr("has a journal that Kafka cannot read"));
}

TEST_F(HandOverTest, RefusesATopicWithAMissingPartition) {
  AddPartition("orders-3");
  EXPECT_THAT(Run(), HasSubstr("lacks partition 2 of topic orders"));
}

TEST_F(HandOverTest, RefusesALogDirThatIsNotFormatted) {
  ASSERT_TRUE(io_.Remove(dir_.path() / "bootstrap.checkpoint").ok());
  EXPECT_THAT(Run(), HasSubstr("run kafka-storage format"));
}

}  // namespace
}  // namespace slipstream
