// How `slipstream mirror promote` talks to the link: by a socket in the link's log dir, which only its
// user can open. One line is the command, every line of the response is text for the user, and the last one is the
// result.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <boost/asio/local/stream_protocol.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "log/base/asio.h"
#include "tools/cli/mirror/mirror_settings.h"

namespace slipstream {

// Used on the thread of `io`.
class LinkControl {
 public:
  using Tell = std::function<void(const std::string& line)>;
  // Carries out a command.
  using Handler = std::function<asio::awaitable<absl::Status>(std::string command, Tell tell)>;

  // Listens. Commands are carried out one at a time, until Close.
  static absl::StatusOr<std::shared_ptr<LinkControl>> Start(asio::io_context& io, const std::filesystem::path& log_dir,
                                                            Handler handler);
  void Close();

 private:
  LinkControl(asio::io_context& io, std::filesystem::path log_dir, Handler handler)
      : log_dir_(std::move(log_dir)), handler_(std::move(handler)), acceptor_(io) {}
  static asio::awaitable<void> Serve(std::shared_ptr<LinkControl> self);

  const std::filesystem::path log_dir_;
  const Handler handler_;
  asio::local::stream_protocol::acceptor acceptor_;
};

// Returns the line that tells the link these flags. kInvalidArgument: a pattern or an excuse is wrong.
absl::StatusOr<std::string> PrintPromoteCommand(const PromoteFlags& flags);
absl::StatusOr<PromoteFlags> ParsePromoteCommand(absl::string_view command);

// Sends the command to the link with this log dir and prints its response. kNotFound: no link runs there.
absl::Status CallLink(const std::filesystem::path& log_dir, const std::string& command);

}  // namespace slipstream
