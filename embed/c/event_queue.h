// The events of one handle, until its owner polls them.
#pragma once

#include <exception>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "embed/c/c_types.h"

namespace slipstream::c {

// Each kind adds what its pointers lead to.
class Event : public Allocated<slipstream_event> {
 public:
  explicit Event(int32_t kind, uint64_t tag = 0) {
    shown()->kind = kind;
    shown()->tag = tag;
    shown()->message = "";
  }
  void SetResult(const Replicas::Status& status);  // does not throw
  void SetResult(const slipstream_error& error);   // likewise
  void SetMessage(const std::string& message);
  template <class Partition>
  void SetPartitions(const std::vector<Partition>& partitions) {
    for (const Partition& partition : partitions)
      partitions_.push_back(ShowPartition(partition.topic, partition.index));
    shown()->partitions = partitions_.data();
    shown()->partition_count = partitions_.size();
  }

 private:
  friend class EventQueue;
  std::string message_;
  std::vector<slipstream_partition> partitions_;
  Event* next_ = nullptr;
};

// `Notice`: an event of Follower or of Replicas.
template <class Notice>
std::unique_ptr<Event> MakeNotice(const Notice& notice, int32_t about, int32_t leader) {
  struct NoticeEvent final : Event {
    NoticeEvent() : Event(SLIPSTREAM_EVENT_NOTICE) {}
    slipstream_notice details{};
    std::vector<slipstream_offsets> offsets;
  };
  auto event = std::make_unique<NoticeEvent>();
  event->SetMessage(notice.text);
  event->SetPartitions(notice.partitions);
  for (const auto& lost : notice.offsets) event->offsets.push_back({lost.from, lost.to});
  const int32_t severity = notice.severity == Notice::Severity::kError     ? SLIPSTREAM_ERROR
                           : notice.severity == Notice::Severity::kWarning ? SLIPSTREAM_WARNING
                                                                           : SLIPSTREAM_INFO;
  event->details = {
      sizeof(slipstream_notice), severity, about, leader, event->offsets.empty() ? nullptr : event->offsets.data(),
      notice.trouble.data()};
  event->shown()->notice = &event->details;
  return event;
}

// Any thread may call its functions.
class EventQueue {
 public:
  EventQueue();  // throws if the system refuses a descriptor
  ~EventQueue();
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;

  // Lets Poll run the callbacks of `replicas`, which push the events. An event then passes no further thread, and no
  // system call. Call it once, before Poll.
  void RunCallbacksOf(Replicas& replicas);

  void Push(std::unique_ptr<Event> event);
  void PushAndWake(std::unique_ptr<Event> event);  // for threads other than that of Poll
  // Pushes what `make` returns. If that throws, the queue has failed: a later delivery must not hide a lost one.
  template <class Make>
  void PushMade(const Make& make) {
    try {
      Push(make());
    } catch (...) {
      End(State::kFailed);
    }
  }
  void Close() { End(State::kClosed); }

  // As slipstream_replicas_poll, but throws a Failure.
  void Poll(slipstream_event** events, size_t capacity, int32_t timeout_ms, size_t& count);
  int descriptor() const { return both_ >= 0 ? both_ : signal_; }

 private:
  enum class State { kOpen, kFailed, kClosed };

  void End(State state);
  size_t Take(slipstream_event** events, size_t capacity);
  void UpdateSignal();  // REQUIRES: the mutex is held

  const int signal_;  // an eventfd; readable while there are events, and after the end
  int both_ = -1;     // an epoll descriptor with that and the descriptor of the replicas
  Replicas* replicas_ = nullptr;
  std::mutex mutex_;
  Event *first_ = nullptr, *last_ = nullptr;  // linked by next_, so that Push allocates nothing
  State state_ = State::kOpen;
  bool is_signaled_ = false;
};

}  // namespace slipstream::c
