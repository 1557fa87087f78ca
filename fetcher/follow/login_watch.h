// Turns the trouble of a login into notices, on the thread of an io_context.
#pragma once

#include <boost/asio/post.hpp>

#include <functional>
#include <memory>
#include <utility>

#include "fetcher/follow_notice.h"
#include "log/base/asio.h"
#include "session/login/login.h"
#include "session/security/security_config.h"

namespace slipstream {

class LoginWatch {
 public:
  using Sink = std::function<void(const FollowNotice&)>;

  // Does nothing for a login by password. `io` outlives this.
  LoginWatch(asio::io_context& io, const SecurityConfig& security, Sink sink)
      : login_(security.sasl.login), sink_(std::make_shared<Sink>(std::move(sink))) {
    if (login_ == nullptr) return;
    login_->SetNoticeSink([&io, weak = std::weak_ptr(sink_)](const LoginNotice& notice) {
      asio::post(io, [weak, notice] {
        if (const std::shared_ptr<Sink> alive = weak.lock())
          (*alive)({.severity = notice.ends_trouble ? NoticeSeverity::kInfo : NoticeSeverity::kWarning,
                    .text = notice.text,
                    .ends_trouble = notice.ends_trouble});
      });
    });
  }
  ~LoginWatch() {
    if (login_ != nullptr) login_->SetNoticeSink(nullptr);
  }
  LoginWatch(const LoginWatch&) = delete;
  LoginWatch& operator=(const LoginWatch&) = delete;

 private:
  const std::shared_ptr<Login> login_;
  const std::shared_ptr<Sink> sink_;
};

}  // namespace slipstream
