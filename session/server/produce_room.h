// Bounds the memory of Produce requests that are not written yet. Without room, a connection's socket is not read.
//
// Each log dir has its own room, so that a stalled disk stops only its own producers. The log dir of a request is not
// known before it is read, so that of the connection's last request counts. New connections, and those that write to
// several log dirs, share one more room.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <mutex>

#include "log/base/asio.h"
#include "log/io/file_io.h"

namespace slipstream {

// Thread-safe.
class ProduceRoom {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr size_t kDefaultBytes = 64 << 20;
  // A client that only announces a request must not stop the others. So until all of a request has arrived, it counts
  // with at most these bytes, and for at most this time.
  static constexpr size_t kAnnouncedBytesMax = 1 << 20;
  static constexpr std::chrono::seconds kArrivalMax{1};

  // What one connection has of the room. Used by one thread at a time.
  class Share : public boost::intrusive::list_base_hook<> {
   public:
    explicit Share(std::shared_ptr<ProduceRoom> room) : room_(std::move(room)) {}
    ~Share() { Release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Returns true if a request of this size may be read. Otherwise it waits in line: call this again once `wake` is
    // cancelled, and after kArrivalMax. An empty room takes any request.
    bool Take(size_t bytes, TimePoint now, std::shared_ptr<asio::steady_timer> wake = nullptr);
    void OnArrived(size_t bytes);
    void Release();
    // Sets where later requests count. REQUIRES: Release was called last.
    void MoveTo(LogDirKey log_dir);

   private:
    friend class ProduceRoom;
    enum class State { kIdle, kWaiting, kArriving, kLate, kArrived };

    const std::shared_ptr<ProduceRoom> room_;
    LogDirKey log_dir_ = nullptr;
    // The room's mutex guards these.
    State state_ = State::kIdle;
    size_t bytes_ = 0;
    TimePoint admitted_at_;
    std::shared_ptr<asio::steady_timer> wake_;
  };

  explicit ProduceRoom(size_t bytes_max) : bytes_max_(bytes_max) {}  // for each log dir

 private:
  struct OfLogDir {
    size_t bytes = 0;                                 // of the shares that are arriving or have arrived
    boost::intrusive::list<Share> waiting, arriving;  // the oldest first
  };

  // Both REQUIRE the mutex.
  void Become(Share& share, Share::State state, size_t bytes);
  void AdmitWaiting(OfLogDir& room, TimePoint now);

  const size_t bytes_max_;
  std::mutex mutex_;
  std::map<LogDirKey, OfLogDir> rooms_;
};

}  // namespace slipstream
