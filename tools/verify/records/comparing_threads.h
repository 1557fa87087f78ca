// Spreads the partitions of `verify --records` over threads, and reports their findings in the partitions' order.
//
// Each thread compares a share of the partitions over connections of its own. A busy one gives the later half of what
// it has left to an idle thread, or to a new one. If a thread cannot reach a broker, the other threads' connections may
// be the cause. So all threads stop then, and the first one compares the rest alone.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "tools/verify/records/partition_findings.h"

namespace slipstream {

// Thread-safe. The first thread is the one that makes it; only that one calls Start, Join and ReportTheRest.
class ComparingThreads {
 public:
  using Share = std::vector<size_t>;  // numbers of partitions, ascending
  // What a further thread does: it compares this share and all that Next returns, or calls Stop.
  using Help = std::function<void(ComparingThreads&, Share)>;

  // `setting`: copy.threads.
  ComparingThreads(size_t partitions, int32_t setting, Help help);
  ~ComparingThreads();

  // Starts the threads that the setting fixes, and returns the share of the first one.
  Share Start();
  // Call it at the end of a share. Blocks until there is another one; nullopt: there will be none.
  std::optional<Share> Next();
  // Gives the later half of `share` from `next` on to an idle thread, if there is one. Otherwise a caller that
  // `is_overloaded` may get a new one.
  void Offer(Share& share, size_t next, bool is_overloaded);
  void Add(size_t partition, PartitionFindings findings);

  // Makes all threads stop after their present partitions. Returns false, and does nothing, if the caller is alone.
  bool Stop();
  bool is_stopping() const;
  size_t count() const;  // of the threads

  // Waits for the further threads, and starts none afterwards. Returns the partitions without findings. Throws what
  // one of the threads has thrown.
  Share Join();
  // Also reports the findings that wait for a partition without any. Returns the topics in which B has further keys.
  std::set<std::string> ReportTheRest();

 private:
  bool StartThread(const Share& share);  // false: the system refuses it. REQUIRES: mutex_ is locked
  void JoinThreads();

  const size_t partitions_;
  const int32_t setting_;
  const Help help_;

  mutable std::mutex mutex_;  // guards everything below
  std::condition_variable changed_;
  size_t threads_max_;
  std::vector<std::thread> further_;
  std::vector<Share> offered_;  // to idle threads
  size_t idle_ = 0;
  bool is_stopping_ = false;
  std::exception_ptr thrown_;
  size_t reported_ = 0;  // partitions
  std::map<size_t, PartitionFindings> waiting_;
  std::set<std::string> with_further_keys_;
};

}  // namespace slipstream
