#include "audit/checks.h"

#include <array>
#include <cstddef>
#include <initializer_list>

namespace slipstream {
namespace {

class CheckRow {
 public:
  constexpr CheckRow(AuditCheck check, std::initializer_list<Promise> promises) : check_(check) {
    for (const Promise promise : promises) promises_ |= BitOf(promise);
  }

  constexpr AuditCheck check() const { return check_; }
  constexpr bool IsNeededFor(Promise promise) const { return (promises_ & BitOf(promise)) != 0; }

 private:
  static constexpr unsigned BitOf(Promise promise) { return 1U << static_cast<unsigned>(promise); }

  AuditCheck check_;
  unsigned promises_ = 0;
};

// kGroups judges no partition. kRestore has a restore point as its source, which it has just read and written.
// The comments give the reasons for the other gaps.
constexpr std::array kChecksByPromise = std::to_array<CheckRow>({
    {AuditCheck::kCopy, {Promise::kRunning, Promise::kGroups, Promise::kGoal, Promise::kRestore, Promise::kComplete}},
    {AuditCheck::kSource, {Promise::kRunning, Promise::kGroups, Promise::kGoal, Promise::kComplete}},
    {AuditCheck::kSizes, {Promise::kRunning, Promise::kGoal, Promise::kComplete}},
    // A job reports missed tombstones itself, and compares leader epochs whenever it fetches.
    {AuditCheck::kStoredMarks, {Promise::kComplete}},
    {AuditCheck::kSourceEpochs, {Promise::kComplete}},
    {AuditCheck::kLastRecords, {Promise::kRunning, Promise::kGoal, Promise::kComplete}},
    {AuditCheck::kGroupPlaces, {Promise::kRunning, Promise::kGroups, Promise::kGoal, Promise::kComplete}},
    // Every minute, this would make the brokers read old segments.
    {AuditCheck::kFirstRecords, {Promise::kGoal, Promise::kComplete}},
    // A job has read these records when it translated the offsets. Without it, kGroups accepts the bounds.
    {AuditCheck::kGroupRecords, {Promise::kComplete}},
    // As kFirstRecords. A running job sees the setting that causes it.
    {AuditCheck::kCompaction, {Promise::kGoal, Promise::kComplete}},
    // Nothing is missing because of them. They matter once consumers move.
    {AuditCheck::kLeftoverOffsets, {Promise::kGroups, Promise::kComplete}},
    {AuditCheck::kSchemas, {Promise::kRunning, Promise::kGoal, Promise::kComplete}},
    // No job copies what this is about.
    {AuditCheck::kApplications, {Promise::kComplete}},
    {AuditCheck::kAcls, {Promise::kRunning, Promise::kGoal, Promise::kComplete}},
});

constexpr bool HasEachCheckInOrder() {
  for (size_t i = 0; i < kChecksByPromise.size(); ++i)
    if (static_cast<size_t>(kChecksByPromise[i].check()) != i) return false;
  return kChecksByPromise.back().check() == AuditCheck::kAcls;
}
static_assert(HasEachCheckInOrder());

}  // namespace

asio::awaitable<void> RunChecks(AuditedCopy& copy, Promise promise) {
  for (const CheckRow& row : kChecksByPromise)
    if (row.IsNeededFor(promise)) co_await copy.Ask(row.check());
}

}  // namespace slipstream
