// ServerConnection: all that passes between the server's thread and a network thread.
//
//   network thread:   read, decrypt, Prepare --.             .--> Finish, encrypt, send
//   server's thread:                           '--> Handle --'
//
// 1. One thread at a time works on a request. The other one's coroutine is suspended in HandOver, so nothing is locked.
// 2. The next request is read after the response is sent, so requests take effect in their order.
// 3. The handler and the functions of the ServerConfig are called on the server's thread only.
// 4. A socket changes its thread only between two requests, after its last callback on the old thread has run.
// 5. Only two messages pass beside a request: Close to the network thread, and OnClientLeft from it.
//
// A thread that is awake takes all hand-overs that have arrived, so under load many share one wake-up.
#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>

#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"
#include "session/server/network_threads.h"
#include "session/server/server_connection.h"

namespace slipstream {
namespace {

template <typename Work, typename Resume>
asio::awaitable<void> WorkAndHandBack(const Work& work, absl::Status& result, Resume resume) {
  result = co_await work();
  asio::post(std::move(resume));  // from here on `work` and `result` may be gone
}

// Runs the coroutine that `work` returns on another thread, and continues on this one.
template <typename Work>
asio::awaitable<absl::Status> HandOver(const asio::any_io_executor& other, Work work) {
  absl::Status result;
  const auto start = [&](auto&& handler) {
    // With a copy of the executor, since the caller may have ended before co_spawn returns.
    asio::post(other, [&, here = other, resume = std::forward<decltype(handler)>(handler)]() mutable {
      asio::co_spawn(here, WorkAndHandBack(work, result, std::move(resume)), RethrowException{});
    });
  };
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(start, asio::use_awaitable);
  co_return result;
}

asio::awaitable<absl::Status> DoNothing() { co_return absl::OkStatus(); }

absl::Status ErrorOfThreadChange(const boost::system::error_code& error) {
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot pass the connection to another thread: ", error.message()));
}

}  // namespace

asio::awaitable<absl::Status> ServerConnection::Run() {
  servers_thread_ = std::this_thread::get_id();
  if (config_.threads != nullptr) config_.threads->MeasureLoad(begin_);

  absl::Status served;
  while (served.ok() && !closed_) {
    if (config_.threads != nullptr) network_thread_ = config_.threads->Next();
    if (network_thread_ == nullptr) {
      served = co_await ServeOnThisThread();
      continue;
    }

    const asio::any_io_executor network = network_thread_->get_executor();
    const auto serve = [this] { return ServeOnThisThread(); };
    served = DetachSocket();
    if (served.ok()) served = co_await HandOver(network, Work(serve));
    if (is_closing_) (void)co_await HandOver(network, Work(DoNothing));  // comes after the message of Close
    network_thread_ = nullptr;
    served.Update(AttachSocket(server_));  // so that nothing refers to that thread any more
  }
  attachment_.reset();
  co_return Annotate(served, peer_);
}

asio::awaitable<absl::Status> ServerConnection::ServeOnThisThread() {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  SLIP_CO_RETURN_IF_ERROR(AttachSocket(executor));
  WatchIdle();

  absl::Status served = co_await ServeRequests();
  if (is_in_room_) {
    buffer_ = std::vector<std::byte>();
    room_->Release();
  }

  served.Update(DetachSocket());
  while (looking_ || watches_idle_) {
    idle_timer_.cancel();
    co_await LetOthersRun();
  }
  co_return served;
}

absl::Status ServerConnection::AttachSocket(const asio::any_io_executor& executor) {
  SLIP_CHECK(!looking_ && !watches_idle_);
  if (socket_.is_open()) return absl::OkStatus();

  socket_ = asio::ip::tcp::socket(executor);
  idle_timer_ = asio::steady_timer(executor);
  refusal_timer_ = asio::steady_timer(executor);
  if (closed_) return absl::OkStatus();

  boost::system::error_code error;
  socket_.assign(protocol_, detached_socket_, error);
  if (!error) detached_socket_ = -1;
  return ErrorOfThreadChange(error);
}

absl::Status ServerConnection::DetachSocket() {
  SLIP_CHECK(!handling_);
  boost::system::error_code error;
  if (socket_.is_open()) detached_socket_ = socket_.release(error);  // also ends LookForTheEnd
  return ErrorOfThreadChange(error);
}

bool ServerConnection::ShouldChangeThread() const {
  return config_.threads != nullptr && config_.threads->are_used() != (network_thread_ != nullptr);
}

asio::awaitable<absl::Status> ServerConnection::OnServersThread(Work work) {
  return network_thread_ == nullptr ? work() : HandOver(server_, work);
}

void ServerConnection::Close() {
  if (std::exchange(is_closing_, true)) return;
  if (network_thread_ == nullptr) {
    CloseSocket();
  } else {
    CheckServersThread();
    asio::post(*network_thread_, [this] { CloseSocket(); });
  }
  if (const std::function<void()> left = std::exchange(left_, nullptr)) left();
}

void ServerConnection::CloseSocket() {
  if (std::exchange(closed_, true)) return;
  if (detached_socket_ >= 0) ::close(std::exchange(detached_socket_, -1));
  boost::system::error_code ignored;
  socket_.close(ignored);
  idle_timer_.cancel();
  refusal_timer_.cancel();
}

void ServerConnection::PostClientLeft() {
  asio::post(server_, [weak = weak_from_this()] {
    if (const std::shared_ptr<ServerConnection> self = weak.lock()) self->OnClientLeft();
  });
}

// A request that does not wait still gets its response: the client may have closed only its sending side.
void ServerConnection::OnClientLeft() {
  has_left_ = true;
  if (const std::function<void()> left = std::exchange(left_, nullptr)) {
    Close();
    left();
  }
}

void ServerConnection::Watch(std::function<void()> left) {
  CheckServersThread();
  left_ = std::move(left);
  if (has_left_ || is_closing_) {
    PostClientLeft();  // later, since the handler has not begun to wait yet
  } else if (network_thread_ == nullptr) {
    LookForTheEndSoon();
  }
}

void ServerConnection::Unwatch() { left_ = nullptr; }

void ServerConnection::CheckServersThread() const {
  SLIP_CHECK(network_thread_ == nullptr || std::this_thread::get_id() == servers_thread_);
}

}  // namespace slipstream
