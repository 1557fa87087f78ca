#include "embed/node/leader/commit_round.h"

#include <algorithm>
#include <ranges>

namespace slipstream::node {
namespace {

constexpr int32_t kConflictsBeforeClaim = 1;  // in earlier runs
// A slow function gets more time with each conflict.
constexpr std::chrono::milliseconds kClaimPerConflict{50}, kClaimMax{1'000};

}  // namespace

CommitRound::CommitRound(std::optional<KeyClaim>& claim, Time now) : claim_(claim), now_(now) {
  if (claim_ && now_ >= claim_->until) claim_.reset();
}

CommitRound::Verdict CommitRound::Judge(const Commit& commit, Values& values) {
  const Write& write = commit.write;
  if (claim_ && claim_->transaction == write.transaction) claim_.reset();
  if (commit.is_duplicate) return Verdict::kAppend;  // which only finds its offset

  bool has_changed = values != write.reads;
  if (write.batch == nullptr && !has_changed) return Verdict::kConfirmed;  // as of the moment before this round
  for (auto& [key, value] : values) {
    const auto pending = written_.find(key);
    if (pending == written_.end()) continue;
    value = pending->second;
    has_changed = true;
  }

  if (has_changed) {
    if (write.conflicts >= kConflictsBeforeClaim && (!claim_ || commit.began_at < claim_->began_at))
      claim_ = {write.transaction,
                commit.began_at,
                now_ + std::min(kClaimPerConflict * write.conflicts, kClaimMax),
                {std::from_range, std::views::keys(write.reads)}};
    return Verdict::kConflict;
  }
  if (MustWait(commit)) return Verdict::kLater;

  for (const auto& [key, value] : commit.writes) written_[key] = value;
  read_.insert_range(std::views::keys(write.reads));
  return Verdict::kAppend;
}

bool CommitRound::MustWait(const Commit& commit) const {
  const bool yields = claim_ && commit.began_at >= claim_->began_at;
  return std::ranges::any_of(std::views::keys(commit.writes), [&](const std::string& key) {
    return read_.contains(key) || (yields && claim_->keys.contains(key));
  });
}

}  // namespace slipstream::node
