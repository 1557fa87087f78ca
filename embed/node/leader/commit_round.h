// Decides which commits of a table go into one round of appends. Pure.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "embed/node/transport/awaited.h"
#include "embed/node/transport/messages.h"

namespace slipstream::node {

struct Commit {
  Write write;
  Values writes = {};  // of its batch
  Time began_at = {};  // of its first run
  bool is_duplicate = false;
  Respond respond = {};
};

// A caller on another node needs a round trip for each run, so it would always lose a hot key to the leader's own
// callers. After two conflicts its keys are therefore kept from younger writes, until it returns or `until` has come.
struct KeyClaim {
  uint64_t transaction = 0;
  Time began_at, until;
  std::set<std::string, std::less<>> keys;
};

// The accepted commits of a round neither read nor write what another one has read. So each is right whichever of the
// others the log takes, and in any order.
class CommitRound {
 public:
  enum class Verdict {
    kAppend,
    kConfirmed,  // it has no batch, and its reads hold
    kConflict,
    kLater,  // judge it in the next round
  };

  // `claim` outlives this, and lasts from round to round.
  CommitRound(std::optional<KeyClaim>& claim, Time now);

  // Call it for the oldest commit first. `values`: what the table has for the keys of its reads, at the log's end.
  // After a conflict they are what its next run should assume.
  Verdict Judge(const Commit& commit, Values& values);

 private:
  bool MustWait(const Commit& commit) const;

  std::optional<KeyClaim>& claim_;
  const Time now_;
  Values written_;
  std::set<std::string, std::less<>> read_;
};

}  // namespace slipstream::node
