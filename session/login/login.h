// A login whose credential comes from elsewhere and expires: an OAuth token, keys for AWS, a Kerberos ticket.
//
// A thread of its own fetches the credential at the first use, and again when half of its lifetime has passed.
// Connections only take the current one. So a server that is down harms nobody until the other half has passed too, and
// then only connections that must log in.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "session/security/sasl_exchange.h"

namespace slipstream {

struct Credential {
  std::string description;                            // "the token of client 'copy' from https://login.example/token"
  std::optional<std::chrono::milliseconds> lifetime;  // from the start of the fetch on; nullopt: it does not expire
  // Begins to log in at the broker with this host name. May block. Any thread.
  std::function<absl::StatusOr<std::unique_ptr<SaslExchange>>(const std::string& host)> begin;
};

struct LoginSource {
  std::string kind;    // "token", "keys" or "ticket"
  std::string advice;  // what to check if a broker refuses the credential
  // Blocks; may end early once `stop` is true. kUnavailable: a later try may work. Any other error needs the user.
  std::function<absl::StatusOr<Credential>(const std::atomic<bool>& stop)> fetch;
  std::string how_to_allow = {};  // what to do if it lacks a right; "": add an ACL
};

struct LoginNotice {
  std::string text;
  bool ends_trouble = false;
};

// Thread-safe. All connections to one cluster share it.
class Login {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using NoticeSink = std::function<void(const LoginNotice&)>;

  explicit Login(LoginSource source);
  ~Login();
  Login(const Login&) = delete;
  Login& operator=(const Login&) = delete;

  // Returns the current credential. Blocks only while the first one is fetched, at most until `deadline`. Without a
  // valid one it returns the error of the last fetch: kUnavailable, or kUnauthenticated if only the user can help.
  absl::StatusOr<std::shared_ptr<const Credential>> Current(TimePoint deadline);
  // Returns a function that does what Current does. It may outlive the login, and then returns kCancelled.
  std::function<absl::StatusOr<std::shared_ptr<const Credential>>(TimePoint)> CurrentForOtherThread() const;
  // Fetches a new one, at most every 5 s: a broker has refused this one, which may have been revoked.
  void OnRefused();
  const LoginSource& source() const;

  // Calls `sink` on the login's thread when a renewal begins to fail, and when it works again. Replaces the sink
  // before; once this has returned, that one is not called any more. nullptr: that of SetDefaultNoticeSink.
  void SetNoticeSink(NoticeSink sink);
  // For all logins without a sink of their own. Call it before there are any.
  static void SetDefaultNoticeSink(void (*sink)(const LoginNotice&));

 private:
  class Renewer;
  const std::shared_ptr<Renewer> renewer_;  // its thread owns it too
};

}  // namespace slipstream
