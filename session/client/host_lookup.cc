#include "session/client/host_lookup.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/ip/tcp.hpp>

#include <memory>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

absl::StatusOr<HostAddresses> AskSystem(const std::string& host) {
  asio::io_context io;
  boost::system::error_code error;
  const auto found = asio::ip::tcp::resolver(io).resolve(host, "", error);
  if (error) return absl::UnavailableError(absl::StrCat("cannot resolve host: ", error.message()));
  HostAddresses addresses;
  for (const auto& entry : found) addresses.push_back(entry.endpoint().address());
  return addresses;
}

}  // namespace

HostLookup::HostLookup(const asio::any_io_executor& executor, BlockingLookup look_up)
    : call_(executor), look_up_(look_up ? std::move(look_up) : AskSystem) {}

asio::awaitable<absl::StatusOr<HostAddresses>> HostLookup::Find(std::string host) {
  boost::system::error_code error;
  const asio::ip::address literal = asio::ip::make_address(host, error);
  if (!error) co_return HostAddresses{literal};
  const auto found = std::make_shared<absl::StatusOr<HostAddresses>>();
  std::function<void()> work = [found, host, look_up = look_up_] { *found = look_up(host); };
  const absl::Status ran = co_await call_.Run(std::move(work));
  if (!ran.ok()) co_return Annotate(ran, "cannot resolve host");
  co_return std::move(*found);
}

void HostLookup::Cancel() { call_.Cancel(); }

}  // namespace slipstream
