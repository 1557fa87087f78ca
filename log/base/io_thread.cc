#include "log/base/io_thread.h"

#include <absl/strings/str_cat.h>
#include <pthread.h>

#include <boost/asio/steady_timer.hpp>

#include <stdexcept>
#include <utility>

#include "log/base/block_signals.h"

namespace slipstream {

absl::StatusOr<std::unique_ptr<IoThread>> IoThread::Start(std::string name) {
  try {
    std::unique_ptr<IoThread> started(new IoThread);
    const asio::steady_timer opens_descriptors(started->io_);
    started->thread_ = std::thread([&io = started->io_, name = std::move(name)] {
      BlockSignals();
      ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str());
      io.run();
    });
    return started;
  } catch (const std::runtime_error& error) {
    return absl::ResourceExhaustedError(absl::StrCat("cannot start a thread: ", error.what()));
  }
}

void IoThread::Join() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
}

}  // namespace slipstream
