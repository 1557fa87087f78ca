#include "session/advertised_addresses.h"

#include <absl/strings/str_cat.h>

#include <atomic>
#include <mutex>
#include <set>
#include <string>

namespace slipstream {
namespace {

std::atomic<AddressWarningSink> address_warning_sink = nullptr;

}  // namespace

void SetAddressWarningSink(AddressWarningSink sink) { address_warning_sink = sink; }

bool TakeAddressCheck(const Endpoint& bootstrap) {
  if (address_warning_sink.load() == nullptr) return false;

  static std::mutex mutex;
  static auto& checked = *new std::set<std::string>;  // never destroyed: threads may use it while the process ends
  const std::lock_guard lock(mutex);
  return checked.insert(bootstrap.ToString()).second;
}

void WarnOfAdvertisedAddress(const Endpoint& bootstrap, const Endpoint& advertised) {
  if (const AddressWarningSink warn = address_warning_sink.load())
    warn(absl::StrCat(bootstrap.ToString(), " responds, but its cluster advertises ", advertised.ToString(),
                      ", which cannot be reached from here: check the brokers' advertised.listeners and the network"));
}

}  // namespace slipstream
