#include "session/login/login.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "log/base/block_signals.h"
#include "log/base/debug_log.h"
#include "session/client/backoff.h"
#include "session/security/wiping_scope.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kRenewalPauseMin{500}, kRenewalRetryMax{5'000};
constexpr std::chrono::seconds kRefusalPause{5};  // between two fetches that refusals cause
// Keys that do not expire are read again this often: somebody may have replaced them in their file.
constexpr std::chrono::minutes kReadAgainAfter{5};
constexpr std::chrono::milliseconds kLifetimeMax = std::chrono::hours(24 * 365);
// A credential is not used in the last tenth of its lifetime, at most for this long: it must still be valid when it
// reaches the broker.
constexpr std::chrono::milliseconds kUnusedEndMax{10'000};
// libcurl stops within a second. Kerberos cannot be stopped, and its thread is left to end by itself.
constexpr std::chrono::milliseconds kRenewerEndWait{1'500};

void (*default_login_sink)(const LoginNotice&) = nullptr;

}  // namespace

class Login::Renewer : public std::enable_shared_from_this<Renewer> {
 public:
  explicit Renewer(LoginSource from) : source(std::move(from)) {}

  absl::StatusOr<std::shared_ptr<const Credential>> Current(TimePoint deadline) {
    std::unique_lock lock(mutex_);
    if (stop_) return absl::CancelledError("the login has ended");
    if (const absl::Status started = Start(); !started.ok()) return started;
    if (!changed_.wait_until(lock, deadline, [this] { return credential_ != nullptr || !error_.ok(); }))
      return absl::UnavailableError(absl::StrCat("no ", source.kind,
                                                 " for the login yet: the token endpoint, KDC or AWS credentials "
                                                 "provider has not responded; run slipstream doctor to see which"));
    if (credential_ != nullptr && std::chrono::steady_clock::now() < usable_until_) return credential_;
    if (!error_.ok()) return error_;
    return absl::UnavailableError(absl::StrCat(credential_->description, " has expired and has not been renewed yet"));
  }

  void OnRefused() {
    const std::scoped_lock lock(mutex_);
    renew_at_ = std::min(renew_at_, fetched_at_ + kRefusalPause);
    changed_.notify_all();
  }

  void SetNoticeSink(NoticeSink sink) {
    const std::scoped_lock lock(sink_mutex_);
    sink_ = std::move(sink);
  }

  void Stop() {
    SetNoticeSink([](const LoginNotice&) {});
    std::unique_lock lock(mutex_);
    stop_ = true;
    changed_.notify_all();
    changed_.wait_for(lock, kRenewerEndWait, [this] { return !is_running_; });
  }

  const LoginSource source;

 private:
  absl::Status Start() {
    if (is_running_) return absl::OkStatus();
    try {
      std::thread([self = shared_from_this()] { self->Run(); }).detach();
    } catch (const std::system_error& thrown) {
      return absl::UnavailableError(absl::StrCat("cannot start the login thread: ", thrown.what()));
    }
    is_running_ = true;
    return absl::OkStatus();
  }

  void Run() {
    BlockSignals();
    std::unique_lock lock(mutex_);
    while (!stop_) {
      if (const TimePoint due = renew_at_; std::chrono::steady_clock::now() < due) {
        changed_.wait_until(lock, due);
        continue;
      }
      fetched_at_ = std::chrono::steady_clock::now();
      lock.unlock();
      absl::StatusOr<Credential> fetched = Fetch();
      lock.lock();
      const std::optional<LoginNotice> notice =
          fetched.ok() ? OnFetched(*std::move(fetched)) : OnFailed(fetched.status());
      changed_.notify_all();
      lock.unlock();
      if (notice) Report(*notice);
      lock.lock();
    }
    is_running_ = false;
    changed_.notify_all();
  }

  // On a thread that ends: the registers of one that sleeps would keep parts of the secret for a core file.
  absl::StatusOr<Credential> Fetch() {
    absl::StatusOr<Credential> fetched;
    try {
      std::thread([&] {
        const WipingScope wiping;
        fetched = source.fetch(stop_);
      }).join();
    } catch (const std::system_error& thrown) {
      return absl::UnavailableError(absl::StrCat("cannot start the login thread: ", thrown.what()));
    }
    return fetched;
  }

  std::optional<LoginNotice> OnFetched(Credential fetched) {
    const std::chrono::milliseconds lifetime = std::min(fetched.lifetime.value_or(kLifetimeMax), kLifetimeMax);
    usable_until_ = fetched_at_ + lifetime - std::min(lifetime / 10, kUnusedEndMax);
    renew_at_ = fetched_at_ + (fetched.lifetime ? std::max(lifetime / 2, kRenewalPauseMin) : kReadAgainAfter);
    credential_ = std::make_shared<const Credential>(std::move(fetched));
    SLIP_DEBUG("login", "got ", credential_->description, "; next renewal in ",
               std::chrono::duration_cast<std::chrono::seconds>(renew_at_ - fetched_at_).count(), " s");
    error_ = absl::OkStatus();
    failures_ = 0;
    if (!std::exchange(is_reported_, false)) return std::nullopt;
    return LoginNotice{absl::StrCat("renewed ", credential_->description), /*ends_trouble=*/true};
  }

  std::optional<LoginNotice> OnFailed(const absl::Status& why) {
    error_ = absl::IsUnavailable(why) ? why : absl::UnauthenticatedError(why.message());
    const TimePoint now = std::chrono::steady_clock::now();
    renew_at_ = now + BackoffAfter(++failures_, kRenewalPauseMin, kRenewalRetryMax, kNoJitter);
    // Without a first credential each connection fails with the error.
    if (credential_ == nullptr || std::exchange(is_reported_, true)) return std::nullopt;
    const int64_t left = std::chrono::duration_cast<std::chrono::seconds>(usable_until_ - now).count();
    return LoginNotice{absl::StrCat(
        "cannot renew the login's ", source.kind, ": ", why.message(),
        credential_->lifetime && left > 0 ? absl::StrCat("; new connections work for ", left, " s more") : "",
        "; trying again")};
  }

  void Report(const LoginNotice& notice) {
    const std::scoped_lock lock(sink_mutex_);
    if (sink_)
      sink_(notice);
    else if (default_login_sink != nullptr)
      default_login_sink(notice);
  }

  std::mutex sink_mutex_;
  NoticeSink sink_;

  std::mutex mutex_;  // for all below
  std::condition_variable changed_;
  std::atomic<bool> stop_ = false;  // a fetch reads it without the mutex
  bool is_running_ = false;
  std::shared_ptr<const Credential> credential_;  // nullptr: none has come yet
  absl::Status error_;                            // of the last fetch
  TimePoint fetched_at_, renew_at_, usable_until_;
  int failures_ = 0;  // in a row
  bool is_reported_ = false;
};

Login::Login(LoginSource source) : renewer_(std::make_shared<Renewer>(std::move(source))) {}
Login::~Login() { renewer_->Stop(); }

absl::StatusOr<std::shared_ptr<const Credential>> Login::Current(TimePoint deadline) {
  return renewer_->Current(deadline);
}
std::function<absl::StatusOr<std::shared_ptr<const Credential>>(Login::TimePoint)> Login::CurrentForOtherThread()
    const {
  return [renewer = renewer_](TimePoint deadline) { return renewer->Current(deadline); };
}
void Login::OnRefused() { renewer_->OnRefused(); }
const LoginSource& Login::source() const { return renewer_->source; }
void Login::SetNoticeSink(NoticeSink sink) { renewer_->SetNoticeSink(std::move(sink)); }
void Login::SetDefaultNoticeSink(void (*sink)(const LoginNotice&)) { default_login_sink = sink; }

}  // namespace slipstream
