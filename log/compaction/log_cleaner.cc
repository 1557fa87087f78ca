#include "log/compaction/log_cleaner.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <exception>
#include <functional>
#include <system_error>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/io/disk_call.h"

namespace slipstream {
namespace {

// Runs on compaction's own thread: an exception must end the round and nothing else.
absl::StatusOr<bool> CleanOrFail(Compaction& compaction) {
  try {
    return compaction.CleanNext();
  } catch (const std::exception& thrown) {
    compaction.Discard();
    return absl::InternalError(absl::StrCat(compaction.plan().directory.native(), ": ", thrown.what()));
  }
}

}  // namespace

absl::Status LogCleaner::Start(PartitionLog& log, Timestamp now, std::optional<Offset> tombstone_bound) {
  SLIP_CHECK(log_ == nullptr);
  SLIP_ASSIGN_OR_RETURN(std::optional<CompactionPlan> plan, log.PlanCompaction(now));
  if (!plan) return absl::OkStatus();
  plan->tombstone_bound = tombstone_bound;
  compaction_.emplace(*std::move(plan), limits_);
  log_ = &log;
  CleanNext();
  return absl::OkStatus();
}

void LogCleaner::CleanNext() {
  try {
    step_ = std::async(limits_.has_own_thread ? std::launch::async : std::launch::deferred, CleanOrFail,
                       std::ref(*compaction_));
  } catch (const std::system_error& refused) {
    std::promise<absl::StatusOr<bool>> failed;
    failed.set_value(absl::ResourceExhaustedError(absl::StrCat("cannot start a compaction thread: ", refused.what())));
    step_ = failed.get_future();
  }
}

bool LogCleaner::IsPollDue() const {
  return log_ != nullptr && step_.wait_for(std::chrono::seconds(0)) != std::future_status::timeout;
}

absl::Status LogCleaner::Poll() {
  if (!IsPollDue()) return absl::OkStatus();
  const absl::StatusOr<bool> more = log_->TakeCompacted(*compaction_, step_.get());
  if (more.ok() && *more) {
    CleanNext();
    return absl::OkStatus();
  }
  log_ = nullptr;
  compaction_.reset();
  return absl::IsAborted(more.status()) ? absl::OkStatus() : more.status();
}

void LogCleaner::Stop() {
  if (log_ == nullptr) return;
  compaction_->Cancel();
  if (step_.valid()) WaitForDisk([this] { step_.wait(); }).IgnoreError();
  log_->AbandonCompaction(*compaction_);
  compaction_.reset();
  log_ = nullptr;
}

}  // namespace slipstream
