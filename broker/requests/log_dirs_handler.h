// DescribeLogDirs: what kafka-log-dirs.sh shows of this broker.
#pragma once

#include "log/base/asio.h"
#include "log/log_manager.h"
#include "session/wire/messages/describe_log_dirs.h"

namespace slipstream {

// Reads the sizes of files on a thread of its own: there may be thousands. `logs` outlives the call.
asio::awaitable<void> HandleDescribeLogDirs(const DescribeLogDirsRequest& request, LogManager& logs,
                                            DescribeLogDirsResponse& response);

}  // namespace slipstream
