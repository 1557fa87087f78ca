#include "session/client/client_warnings.h"

#include <absl/strings/str_cat.h>

#include <atomic>
#include <mutex>
#include <set>
#include <string>

namespace slipstream {
namespace {

std::atomic<ClientWarningSink> client_warning_sink = nullptr;

}  // namespace

void SetClientWarningSink(ClientWarningSink sink) { client_warning_sink = sink; }

bool TakeAddressCheck(const Endpoint& bootstrap) {
  if (client_warning_sink.load() == nullptr) return false;

  static std::mutex mutex;
  static auto& checked = *new std::set<std::string>;  // never destroyed: threads may use it while the process ends
  const std::lock_guard lock(mutex);
  return checked.insert(bootstrap.ToString()).second;
}

void WarnOfAdvertisedAddress(const Endpoint& bootstrap, const Endpoint& advertised) {
  if (const ClientWarningSink warn = client_warning_sink.load())
    warn(absl::StrCat(bootstrap.ToString(), " responds, but its cluster advertises ", advertised.ToString(),
                      ", which cannot be reached from here: check the brokers' advertised.listeners and the network"));
}

void WarnOfFailedBootstrap(const absl::Status& why) {
  const ClientWarningSink warn = client_warning_sink.load();
  if (warn != nullptr && !absl::IsDeadlineExceeded(why)) warn(absl::StrCat(why.message(), "; trying again"));
}

}  // namespace slipstream
