#include "session/server/connection_table.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/machine_limits.h"

namespace slipstream {
namespace {

// A request that waits for longer, such as a Fetch without new records, counts as idle.
constexpr std::chrono::seconds kBusyMax{30};

constexpr size_t kKeptBytesOfAll = 32 << 20;
constexpr size_t kUnreadBytesOfAll = 64 << 20;
constexpr std::chrono::milliseconds kReadsNothing{500};
constexpr int kRefusalsPerDelay = 10;

absl::Status Refused(const std::string& ip, const auto&... why) {
  return absl::ResourceExhaustedError(absl::StrCat("connection from ", ip, " refused: ", why...));
}

// Counts a connection. After a pause, as many as the rate allows in a second may come at once.
void Count(int32_t per_second_max, ConnectionTable::TimePoint now, ConnectionTable::TimePoint& next) {
  if (per_second_max == kUnlimited) return;
  next = std::max(next, now - std::chrono::seconds(1)) +
         std::chrono::nanoseconds(std::chrono::seconds(1)) / per_second_max;
}

}  // namespace

size_t FitToBrokerMemory(size_t bytes) {
  constexpr size_t kCopies = 2;  // all budgets of a broker together are as large as the buffers of two mirrors
  return static_cast<size_t>(FitToMemory(static_cast<int64_t>(bytes), kCopies));
}

ConnectionTable::ConnectionTable(ConnectionLimits limits, uint64_t open_files_max)
    : limits_(std::move(limits)),
      connections_max_(std::min<uint64_t>(static_cast<uint64_t>(limits_.connections_max), open_files_max / 2)),
      kept_bytes_max_(FitToBrokerMemory(kKeptBytesOfAll)),
      unread_bytes_max_(FitToBrokerMemory(kUnreadBytesOfAll)) {}

absl::StatusOr<std::unique_ptr<ConnectionTable::Place>> ConnectionTable::Admit(Listener& listener,
                                                                               const std::string& ip,
                                                                               std::function<void()> close,
                                                                               TimePoint now) {
  const std::lock_guard guard(mutex_);
  Count(limits_.new_per_second_max, now, next_accept_);
  Count(listener.limits_.new_per_second_max, now, listener.next_accept_);
  const auto special = limits_.per_ip_override.find(ip);
  const int32_t per_ip_max = special == limits_.per_ip_override.end() ? limits_.per_ip_max : special->second;
  const auto of_ip = of_ip_.find(ip);
  if ((of_ip == of_ip_.end() ? 0 : of_ip->second.connections) >= per_ip_max)
    return Refused(ip, "it has ", per_ip_max, " connections already, the most allowed (max.connections.per.ip)");
  const auto known = listener.addresses_.find(ip);
  const size_t own = known == listener.addresses_.end() ? 0 : known->second.size();
  const auto free_one_of = [&](const Listener* only) {
    Place* const place = FindIdle(only, own, now);
    if (place != nullptr) place->GiveUp();
    return place != nullptr;
  };
  if (listener.connections_ >= static_cast<size_t>(listener.limits_.connections_max) && !free_one_of(&listener))
    return Refused(ip, "all ", listener.connections_,
                   " connections of this listener are busy, the most allowed (max.connections)");
  if (connections_ >= connections_max_ && !free_one_of(nullptr) && !listener.limits_.is_of_brokers)
    return Refused(ip, "all ", connections_,
                   " connections are busy, the most allowed (max.connections, and half of the open files)");
  return std::unique_ptr<Place>(new Place(listener, ip, std::move(close), now));
}

bool ConnectionTable::CloseOne(TimePoint now) {
  const std::lock_guard guard(mutex_);
  Place* const place = FindIdle(nullptr, 0, now);
  if (place != nullptr) place->GiveUp();
  return place != nullptr;
}

ConnectionTable::TimePoint ConnectionTable::NextAccept(const Listener& listener) const {
  const std::lock_guard guard(mutex_);
  return std::max(next_accept_, listener.next_accept_);
}

// Looks at `only`, or at all listeners of clients, for addresses with at least `size_min` connections.
ConnectionTable::Place* ConnectionTable::FindIdle(const Listener* only, size_t size_min, TimePoint now) const {
  Place* found = nullptr;
  size_t most = std::max<size_t>(size_min, 1);
  for (const Listener* listener : listeners_) {
    if (only != nullptr ? listener != only : listener->limits_.is_of_brokers) continue;
    for (const auto& [ip, address] : listener->addresses_) {
      if (address.size() < most) continue;
      Place* const longest = !address.idle.empty()                            ? address.idle.front()
                             : now - address.busy.front()->since_ >= kBusyMax ? address.busy.front()
                                                                              : nullptr;
      if (longest == nullptr || (found != nullptr && address.size() == most && found->since_ <= longest->since_))
        continue;
      found = longest;
      most = address.size();
    }
  }
  return found;
}

ConnectionTable::Listener::Listener(ConnectionTable& table, const ListenerLimits& limits)
    : table_(table), limits_(limits) {
  const std::lock_guard guard(table_.mutex_);
  table_.listeners_.push_back(this);
}

ConnectionTable::Listener::~Listener() {
  const std::lock_guard guard(table_.mutex_);
  std::erase(table_.listeners_, this);
}

ConnectionTable::Place::Place(Listener& listener, std::string ip, std::function<void()> close, TimePoint now)
    : listener_(listener),
      ip_(std::move(ip)),
      close_(std::move(close)),
      address_(&listener.addresses_[ip_]),
      position_(address_->idle.insert(address_->idle.end(), this)),
      since_(now) {
  ++listener_.connections_;
  ++listener_.table_.connections_;
  ++listener_.table_.of_ip_[ip_].connections;
}

void ConnectionTable::Place::MoveTo(List Address::*list, TimePoint now) {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (address_ == nullptr) return;
  List& other = address_->*list;
  other.splice(other.end(), address_->*list_, position_);
  list_ = list;
  since_ = now;
}

bool ConnectionTable::Place::Keep(size_t bytes) {
  const std::lock_guard guard(listener_.table_.mutex_);
  size_t& of_all = listener_.table_.kept_bytes_;
  of_all -= std::exchange(kept_bytes_, 0);
  if (address_ == nullptr || bytes > listener_.table_.kept_bytes_max_ - of_all) return false;
  kept_bytes_ = bytes;
  of_all += bytes;
  return true;
}

ConnectionTable::TimePoint ConnectionTable::Place::RefuseLogin(std::chrono::milliseconds delay, TimePoint now) {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (address_ == nullptr) return now;
  TimePoint& last = listener_.table_.of_ip_[ip_].last_refusal;
  last = std::max(now + delay, last + std::chrono::nanoseconds(delay) / kRefusalsPerDelay);
  return last;
}

void ConnectionTable::Place::BeginSending(size_t bytes, TimePoint now) {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (address_ == nullptr || bytes == 0) return;
  ConnectionTable& table = listener_.table_;
  unread_bytes_ = bytes;
  table.unread_bytes_ += bytes;
  reader_ = table.readers_.insert(table.readers_.end(), this);
  last_read_ = now;
  while (table.unread_bytes_ > table.unread_bytes_max_ && now - table.readers_.front()->last_read_ >= kReadsNothing)
    table.readers_.front()->GiveUp();
}

void ConnectionTable::Place::HasRead(TimePoint now) {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (unread_bytes_ == 0) return;
  List& readers = listener_.table_.readers_;
  readers.splice(readers.end(), readers, reader_);
  last_read_ = now;
}

void ConnectionTable::Place::EndSending() {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (unread_bytes_ == 0) return;
  listener_.table_.readers_.erase(reader_);
  listener_.table_.unread_bytes_ -= std::exchange(unread_bytes_, 0);
}

void ConnectionTable::Place::GiveUp() {
  Leave();
  close_();
}

void ConnectionTable::Place::Leave() {
  const std::lock_guard guard(listener_.table_.mutex_);
  if (address_ == nullptr) return;
  Keep(0);
  EndSending();
  (address_->*list_).erase(position_);
  if (address_->size() == 0) listener_.addresses_.erase(ip_);
  address_ = nullptr;
  --listener_.connections_;
  ConnectionTable& table = listener_.table_;
  --table.connections_;
  if (const auto of_ip = table.of_ip_.find(ip_); --of_ip->second.connections == 0) table.of_ip_.erase(of_ip);
}

}  // namespace slipstream
