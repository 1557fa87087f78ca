#include "embed/replicas/append_inbox.h"

#include <absl/container/flat_hash_map.h>

#include <string_view>

#include <new>

namespace slipstream {
namespace {

// The shard checks and writes the batches of a hand-over in one turn, and serves its followers only between turns.
constexpr size_t kHandOverBytesMax = 256 << 10;
constexpr size_t kPackedOverheadBytes = 8;

Replicas::AppendRequest TermsOfRecord(const Replicas::RecordRequest& request) {
  return {.partition = request.partition,
          .acks = request.acks,
          .timeout = request.timeout,
          .leader_epoch = request.leader_epoch,
          .flush = request.flush,
          .topic_id = request.topic_id};
}

bool MayJoin(const AppendCall& call, const Replicas::RecordRequest& request, bool reports_at_once) {
  const Replicas::AppendRequest& terms = call.request;
  return terms.acks == request.acks && terms.timeout == request.timeout && terms.flush == request.flush &&
         terms.leader_epoch == request.leader_epoch && terms.topic_id == request.topic_id &&
         call.reports_at_once == reports_at_once;
}

}  // namespace

// Its last owner may also be a thread that has ended before it could look.
struct AppendInbox::HandOver {
  explicit HandOver(AppendInbox& to) : inbox(to) {}
  ~HandOver() {
    if (!is_closed) Close();
    if (!calls.empty()) inbox.refuse_(calls);
  }
  HandOver(const HandOver&) = delete;
  HandOver& operator=(const HandOver&) = delete;

  void Close() {
    const std::lock_guard guard(inbox.mutex_);
    if (inbox.open_ == this) inbox.open_ = nullptr;
    is_closed = true;
  }

  AppendInbox& inbox;
  AppendCalls calls;                                                             // under the mutex until Close
  size_t bytes = 0;                                                              // likewise
  absl::flat_hash_map<std::pair<std::string_view, int32_t>, AppendCall*> packs;  // that records may join; likewise
  bool is_closed = false;
};

void AppendInbox::OpenHandOver(std::shared_ptr<HandOver>& made) {
  if (open_ != nullptr) return;
  made = std::make_shared<HandOver>(*this);
  // Under the mutex, because another caller may join it and then post work that must come later.
  thread_.Post([this, made] {
    made->Close();
    start_(made->calls);
  });
  open_ = made.get();
}

void AppendInbox::AddRecord(const Replicas::RecordRequest& request, RecordPack::Done& done, bool reports_at_once) {
  std::shared_ptr<HandOver> made;
  const std::lock_guard guard(mutex_);
  OpenHandOver(made);

  const auto last = open_->packs.find({request.partition.topic, request.partition.index});
  if (last != open_->packs.end() && MayJoin(*last->second, request, reports_at_once)) {
    last->second->pack->Add(request, done);
  } else {
    AppendCalls unfinished;
    AppendCall& call = unfinished.Add(TermsOfRecord(request), nullptr);
    call.reports_at_once = reports_at_once;
    call.pack = std::make_unique<RecordPack>();
    open_->packs.reserve(open_->packs.size() + 1);
    call.pack->Add(request, done);

    open_->calls.Take(call);
    open_->packs[{call.request.partition.topic, call.request.partition.index}] = &call;
  }

  open_->bytes += kPackedOverheadBytes + PayloadBytes(request);
  if (open_->bytes >= kHandOverBytesMax) open_ = nullptr;
}

void AppendInbox::Add(AppendCalls& calls) {
  try {
    while (!calls.empty()) {
      std::shared_ptr<HandOver> made;  // released after the mutex
      const std::lock_guard guard(mutex_);
      OpenHandOver(made);
      open_->packs.clear();  // later records must not overtake these batches

      while (!calls.empty() && open_->bytes < kHandOverBytesMax) {
        open_->bytes += calls.front().batch().size();
        open_->calls.Take(calls.front());
      }
      if (open_->bytes >= kHandOverBytesMax) open_ = nullptr;
    }
  } catch (const std::bad_alloc&) {
    refuse_(calls);
  }
}

void AppendInbox::EndHandOver() {
  const std::lock_guard guard(mutex_);
  open_ = nullptr;
}

}  // namespace slipstream
