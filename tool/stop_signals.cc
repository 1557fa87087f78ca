#include "tool/stop_signals.h"

#include <unistd.h>

#include <boost/asio/post.hpp>

#include <utility>

#include "tool/systemd.h"

namespace slipstream {

void EndFirstProcessOnSignals() {
  constexpr int kShellSignalBase = 128;
  if (::getpid() != 1) return;
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGALRM}) {
    struct sigaction before {};
    if (::sigaction(number, nullptr, &before) != 0 || before.sa_handler != SIG_DFL) continue;  // as with nohup
    std::signal(number, [](int received) { ::_exit(kShellSignalBase + received); });
  }
}

StopSignals::StopSignals(asio::io_context& io, std::function<void()> on_stop) : signals_(waiting_, SIGINT, SIGTERM) {
  AddHangup(signals_);
  signals_.async_wait([this, &io, on_stop = std::move(on_stop)](const boost::system::error_code& error, int) {
    if (error) return;
    BecomeStopping();
    stopped_ = true;
    asio::post(io, on_stop);
  });
  thread_ = std::thread([this] { waiting_.run(); });
}

StopSignals::~StopSignals() {
  waiting_.stop();
  thread_.join();
}

}  // namespace slipstream
