// Moves the work of a connection to another thread: receiving, TLS, parsing, and the CRCs of the batches.
#pragma once

#include <memory>

#include "log/base/io_thread.h"
#include "session/leader_endpoint.h"

namespace slipstream {

// Returns an endpoint for the thread of `io`, which has `thread` carry out each call. Frames must be released on the
// thread of `io`; they return to `thread` from there. FetchExchange::landing is called, but does not place the records.
// REQUIRES: `leader` belongs to thread->io(), and is not used yet.
std::unique_ptr<LeaderEndpoint> UseOnThread(asio::io_context& io, std::shared_ptr<IoThread> thread,
                                            std::unique_ptr<LeaderEndpoint> leader);

// Returns true if such an endpoint has received the frame, and has found the CRCs of all its whole batches right.
bool HasValidCrcs(const std::shared_ptr<void>& frame);

}  // namespace slipstream
