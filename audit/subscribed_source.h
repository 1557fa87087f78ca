// The source's side of an audit, for jobs that read it through a Subscription and keep its offsets: follow, backup and
// the import. Their copy lies in no cluster, so they fill that side themselves.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "audit/audited_cluster.h"
#include "fetcher/source/subscription.h"

namespace slipstream {

// Returns the `refresh` of AuditWatch::Run for such a job.
std::chrono::milliseconds AuditRefreshOf(const ClientConfig& client);

// Waits until the job has taken in metadata that is newer than this call. The result is AuditFacts::topics_listed.
asio::awaitable<absl::Status> AwaitFreshSelection(TaskGroup& owner, Subscription& source);

// Returns what was asked for: the topics that are selected now, those that the user named, and those of `copied` that
// the patterns still select. Each has a copy without partitions. SelectionRules::also counts only within `copied`.
std::vector<TopicFacts> ListAskedTopics(Subscription& source, const std::set<std::string>& copied);

// What a job does about a source whose topic is a new one, or whose log ends before the copy.
enum class OnOtherHistory : uint8_t { kStops, kCopiesAgain };

// Fills the source's side. A partition that the copy has not begun gets an empty log there, so it is behind.
asio::awaitable<void> AskSubscribedSource(AuditedCluster& source, AuditFacts& facts, OnOtherHistory other_history);

}  // namespace slipstream
