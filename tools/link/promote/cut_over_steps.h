// Decides which step a cut-over takes next. Pure.
//
//   kLinked --kBegin--> kBegun --kEnd--> kComplete
//
// Only these two steps change what the link's file says. All others can be repeated, so a call that is interrupted
// leaves nothing else to remember.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

namespace slipstream {

enum class CutOverKind : uint8_t { kAll, kByTopic, kWithoutSource };

// What the link's file says of the chosen topics.
enum class CutOverState : uint8_t {
  kLinked,  // everything can be taken back
  kBegun,   // the copies may have what the source lacks
  kComplete,
};

enum class CutOverStep : uint8_t {
  // While the link copies.
  kCheck,     // the link, its partitions and the target's brokers
  kProve,     // that the copies have what the source has
  kTellLoss,  // instead, without the source
  kAwaitLead,
  kSkipProducerIds,
  kPause,
  // While nothing is copied.
  kRefreshSource,
  kResume,  // and start again: only a link that copies finds a partition's position
  kCheckAgain,
  kAwaitFollowers,
  kProveAgain,
  kBegin,  // cannot be undone
  // These steps cannot be undone. After a failure, promote has to run again.
  kStoreNotes,
  kAbortTransactions,
  kResetSharedIds,
  kGiveAway,
  kRestoreSettings,
  kAwaitReplicas,
  kEnd,
};
const char* NameOf(CutOverStep step);

// How the chosen copies stand now.
struct CutOverFacts {
  bool is_settled = true;  // no partition looks for its position, or waits to be added
  bool leads_all = true;   // this broker leads each partition that it has not given away
  bool has_safe_producer_ids = true;
  bool followers_have_all = true;  // those that are alive
  bool has_open_transactions = false;
  bool is_giving_away = false;  // an earlier call has started that, so the link takes no lead any more
  bool has_left = false;        // this broker is no replica, and brokers that were left out for that are replicas again
  bool has_shared_ids = false;  // a log remembers batches of an id that a producer of the target may have
};

// The steps that one call has taken, and whose results still hold.
class StepsTaken {
 public:
  void Add(CutOverStep step);
  bool Has(CutOverStep step) const { return steps_.contains(step); }

 private:
  std::set<CutOverStep> steps_;
};

// Returns nullopt if nothing is left to do.
std::optional<CutOverStep> NextCutOverStep(CutOverKind kind, CutOverState state, const StepsTaken& taken,
                                           const CutOverFacts& facts);

}  // namespace slipstream
