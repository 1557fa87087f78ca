// Lets a thread that serves clients run the log's blocking code without waiting for a disk. Each call in a log dir that
// may wait goes through CallDisk, and the place where it runs decides what happens:
//
//   in IoQueue::DoPausable   the work pauses, a disk thread makes the call, and this thread serves others meanwhile
//   in TryWithoutDisk        the call fails, so that the caller can retry in DoPausable
//   anywhere else            the call blocks
//
// So a roll, or a search in an index, is written once, for brokers, fetchers and tools. Paused work continues on its
// own thread, and needs no lock.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <optional>
#include <type_traits>
#include <utility>

namespace slipstream {

enum class DiskWait { kBlocks, kPauses, kIsRefused };
DiskWait CurrentDiskWait();

// Makes `call` as the table above says. kResourceExhausted: it was refused.
absl::Status WaitForDisk(absl::FunctionRef<void()> call);

// Does the same for a `call` that returns a Status or a StatusOr. Several calls inside of one need only one change of
// thread. REQUIRES: `call` changes nothing that this thread may use while the work is paused.
template <typename Call>
std::invoke_result_t<const Call&> CallDisk(const Call& call) {
  std::optional<std::invoke_result_t<const Call&>> result;
  absl::Status waited = WaitForDisk([&] { result.emplace(call()); });
  if (!result) return waited;
  return *std::move(result);
}

// Runs `work` with what is in memory. Returns false if it needed the disk: its result then means nothing.
bool TryWithoutDisk(absl::FunctionRef<void()> work);

}  // namespace slipstream
