#include "broker/broker.h"

#include <gtest/gtest.h>

#include "log/io/blocking_queue.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

// Its controller may have given it a partition of a new topic while a log of the deleted one was still there.
TEST(BrokerTest, OnlyAMemberOpensLogsWithTwoTopicIds) {
  const TempDir dir;
  BrokerConfig config;
  config.logs.log_dirs = {dir.path()};
  const std::unique_ptr<LogManager> logs = *LogManager::Open(SystemFileIo(), config.logs);
  ASSERT_TRUE(logs->GetOrCreate({"orders", 0}, Uuid{1, 1}).ok());
  ASSERT_TRUE(logs->GetOrCreate({"orders", 1}, Uuid{2, 2}).ok());
  ASSERT_TRUE(logs->Close().ok());
  for (const bool is_member : {false, true}) {
    asio::io_context io;
    BlockingIoQueue queue;
    config.is_member = is_member;
    const auto broker = Broker::Open(io, SystemFileIo(), queue, config, [](const std::string&) {});
    EXPECT_EQ(broker.ok(), is_member) << broker.status();
  }
}

}  // namespace
}  // namespace slipstream
