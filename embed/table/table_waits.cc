#include "embed/table/table_waits.h"

#include <algorithm>
#include <exception>
#include <utility>

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kTableWaitMax = std::chrono::hours(24 * 365);  // more could overflow the clock
constexpr std::chrono::milliseconds kTickInterval{10};  // for timeouts, and for changes that the table has not seen
// A wait with a shorter timeout gets this long for one look or proof. Otherwise a timeout of 0 could never succeed.
constexpr std::chrono::milliseconds kFirstLookTime{200};

bool HasFailed(const TableLog::Result& seen) {
  return !seen.status.ok() && seen.status.code != Replicas::Code::kUnavailable;
}

}  // namespace

TableWaits::TableWaits(TableLog log, TableThreads& timer, TableState state)
    : log_(log), timer_(timer), state_(std::move(state)) {}

TableWaits::~TableWaits() { all_.clear_and_dispose(std::default_delete<Wait>()); }

void TableWaits::Add(TableGoal goal, std::chrono::milliseconds timeout, Done done) {
  const TimePoint now = std::chrono::steady_clock::now();
  const TimePoint deadline = now + std::clamp(timeout, std::chrono::milliseconds(0), kTableWaitMax);

  Lock lock(mutex_);
  if (is_closed_) return done(TableIsClosed(state_.position.partition), -1);
  TickLater();
  Wait& wait = *new Wait{goal, deadline, std::max(deadline, now + kFirstLookTime), std::move(done)};
  all_.insert(all_.end(), wait);
  Stage& first = goal ? unseen_ : unproven_;
  first.insert(first.end(), wait);
  Advance(std::move(lock));
}

void TableWaits::Publish(TableState state) {
  Lock lock(mutex_);
  state_ = std::move(state);
  const auto is_due = [this](const Stage& stage) {
    return !stage.empty() && stage.begin()->goal <= state_.position.next;
  };
  needs_look_ = needs_look_ || !state_.status.ok() || is_due(seen_) || is_due(proven_) || is_due(looking_);
  Advance(std::move(lock));
}

void TableWaits::Close() {
  timer_.Stop();
  const std::lock_guard guard(mutex_);
  is_closed_ = true;
  while (!all_.empty()) End(*all_.begin(), TableIsClosed(state_.position.partition));
}

// Without memory for a look or a proof, the next tick tries again.
void TableWaits::Advance(Lock lock) {
  const bool has_stale_waits = needs_look_ && !(seen_.empty() && proven_.empty());
  bool looks = !is_looking_ && (!unseen_.empty() || has_stale_waits);
  bool proves = !is_proving_ && !unproven_.empty();
  if (!looks && !proves) return;

  if (looks) {
    is_looking_ = true;
    needs_look_ = false;
    looking_.swap(unseen_);
  }
  if (proves) {
    is_proving_ = true;
    proving_.swap(unproven_);
  }
  try {
    const TableState state = state_;
    const std::shared_ptr<TableWaits> self = shared_from_this();
    lock.unlock();
    if (proves) log_.Prove(state.position, [self, state](TableLog::Result& seen) { self->OnProof(state, seen); });
    proves = false;
    if (looks) log_.Inspect(state.position, [self, state](TableLog::Result& seen) { self->OnLook(state, seen); });
  } catch (const std::exception&) {
    if (!lock.owns_lock()) lock.lock();
    if (looks) {
      is_looking_ = false;
      Move(looking_, unseen_);
    }
    if (proves) {
      is_proving_ = false;
      Move(proving_, unproven_);
    }
  }
}

void TableWaits::OnLook(const TableState& state, const TableLog::Result& seen) {
  Lock lock(mutex_);
  is_looking_ = false;
  Move(looking_, seen_, [this](Wait& wait) { EndGrace(wait); });

  if (HasFailed(seen)) {
    EndAll(seen_, seen.status);
    EndAll(proven_, seen.status);
  } else if (seen.facts) {
    Judge(state, *seen.facts, seen_);
    // In a later epoch the log may never reach their offset, and their callers' writes would be refused.
    if (!seen.facts->leads || seen.facts->leader_epoch != proven_in_)
      Move(proven_, unproven_, [](Wait& wait) { wait.goal.reset(); });
    Judge(state, *seen.facts, proven_);
  }
  EndOverdue();
  Advance(std::move(lock));
}

void TableWaits::OnProof(const TableState& state, const TableLog::Result& seen) {
  Lock lock(mutex_);
  is_proving_ = false;
  if (seen.status.ok()) {
    if (std::exchange(proven_in_, seen.proof.leader_epoch) != proven_in_)
      Move(proven_, unproven_, [](Wait& wait) { wait.goal.reset(); });
    Move(proving_, proven_, [&](Wait& wait) {
      wait.goal = seen.proof.log_end;
      EndGrace(wait);
    });
    if (seen.facts->leads && seen.facts->leader_epoch == proven_in_) Judge(state, *seen.facts, proven_);
    needs_look_ = needs_look_ || !proven_.empty();  // the table may have advanced during the proof
  } else {
    EndAll(proving_, seen.status);
  }
  Advance(std::move(lock));
}

void TableWaits::Judge(const TableState& state, const TableLogFacts& log, Stage& stage) {
  if (stage.empty()) return;
  const auto verdict = JudgeWaits(state, log);
  if (!verdict) return;
  if (const auto* const error = std::get_if<Replicas::Status>(&*verdict)) return EndAll(stage, *error);

  while (!stage.empty() && stage.begin()->goal <= std::get<Offset>(*verdict)) End(*stage.begin(), {}, log.leader_epoch);
}

void TableWaits::Move(Stage& from, Stage& to, const std::function<void(Wait&)>& change) {
  from.clear_and_dispose([&](Wait* wait) {
    if (change) change(*wait);
    to.insert(to.end(), *wait);
  });
}

void TableWaits::EndGrace(Wait& wait) {
  if (wait.ends_at == wait.deadline) return;
  wait.in_all.unlink();
  wait.ends_at = wait.deadline;
  all_.insert(wait);
}

void TableWaits::End(Wait& wait, Replicas::Status status, LeaderEpoch leader_epoch) {
  wait.done(std::move(status), leader_epoch.value);
  delete &wait;  // which takes it out of its sets
}

void TableWaits::EndAll(Stage& stage, const Replicas::Status& status) {
  while (!stage.empty()) End(*stage.begin(), status);
}

void TableWaits::EndOverdue() {
  const TimePoint now = std::chrono::steady_clock::now();
  while (!all_.empty() && all_.begin()->ends_at <= now) End(*all_.begin(), ExplainTimeout(all_.begin()->goal, state_));
}

void TableWaits::TickLater() {
  if (is_tick_posted_) return;
  timer_.Post([this] { Tick(); }, std::chrono::steady_clock::now() + kTickInterval);
  is_tick_posted_ = true;
}

void TableWaits::Tick() {
  Lock lock(mutex_);
  is_tick_posted_ = false;
  EndOverdue();
  if (!all_.empty()) TickLater();
  needs_look_ = true;
  Advance(std::move(lock));
}

}  // namespace slipstream
