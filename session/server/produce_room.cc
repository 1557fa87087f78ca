#include "session/server/produce_room.h"

#include <algorithm>
#include <utility>

#include "log/base/check.h"

namespace slipstream {

bool ProduceRoom::Share::Take(size_t bytes, TimePoint now, std::shared_ptr<asio::steady_timer> wake) {
  const std::lock_guard guard(room_->mutex_);
  if (state_ == State::kIdle) room_->Become(*this, State::kWaiting, std::min(bytes, kAnnouncedBytesMax));
  room_->AdmitWaiting(room_->rooms_[log_dir_], now);
  if (state_ != State::kWaiting) return true;

  wake_ = std::move(wake);
  return false;
}

void ProduceRoom::Share::OnArrived(size_t bytes) {
  const std::lock_guard guard(room_->mutex_);
  room_->Become(*this, State::kArrived, bytes);
}

void ProduceRoom::Share::Release() {
  const std::lock_guard guard(room_->mutex_);
  if (state_ == State::kIdle) return;

  wake_ = nullptr;
  room_->Become(*this, State::kIdle, 0);
  room_->AdmitWaiting(room_->rooms_[log_dir_], std::chrono::steady_clock::now());
}

void ProduceRoom::Share::MoveTo(LogDirKey log_dir) {
  SLIP_CHECK(state_ == State::kIdle);  // no other thread knows an idle share
  log_dir_ = log_dir;
}

void ProduceRoom::Become(Share& share, Share::State state, size_t bytes) {
  using enum Share::State;
  SLIP_CHECK(state != kWaiting || share.state_ == kIdle);
  SLIP_CHECK(state != kArriving || share.state_ == kWaiting);
  SLIP_CHECK(state != kLate || share.state_ == kArriving);

  OfLogDir& room = rooms_[share.log_dir_];
  if (share.state_ == kWaiting) room.waiting.erase(room.waiting.iterator_to(share));
  if (share.state_ == kArriving) room.arriving.erase(room.arriving.iterator_to(share));
  if (share.state_ == kArriving || share.state_ == kArrived) room.bytes -= share.bytes_;

  share.state_ = state;
  share.bytes_ = bytes;

  if (state == kWaiting) room.waiting.push_back(share);
  if (state == kArriving) room.arriving.push_back(share);
  if (state == kArriving || state == kArrived) room.bytes += bytes;
}

void ProduceRoom::AdmitWaiting(OfLogDir& room, TimePoint now) {
  while (!room.arriving.empty() && now - room.arriving.front().admitted_at_ >= kArrivalMax)
    Become(room.arriving.front(), Share::State::kLate, 0);

  while (!room.waiting.empty()) {
    Share& next = room.waiting.front();
    if (room.bytes > 0 && room.bytes + next.bytes_ > bytes_max_) return;

    Become(next, Share::State::kArriving, next.bytes_);
    next.admitted_at_ = now;
    if (next.wake_ == nullptr) continue;
    const asio::any_io_executor its_thread = next.wake_->get_executor();
    asio::post(its_thread, [wake = std::move(next.wake_)] { wake->cancel(); });
  }
}

}  // namespace slipstream
