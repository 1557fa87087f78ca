#include "broker/partition/partition_use.h"

#include <boost/asio/this_coro.hpp>

#include "log/base/check.h"

namespace slipstream {

void PartitionUsers::Leave() {
  SLIP_CHECK_GT(count_, 0);
  if (--count_ == 0 && waiting_ != nullptr) waiting_->cancel();
}

asio::awaitable<void> PartitionUsers::WaitForNone() {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  while (count_ > 0) {
    asio::steady_timer none(executor, asio::steady_timer::time_point::max());
    waiting_ = &none;
    co_await none.async_wait(kAwait);
    waiting_ = nullptr;
  }
}

}  // namespace slipstream
