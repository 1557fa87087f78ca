// The groups of a link's audit. A committed offset is the same number in both clusters.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "audit/audited_cluster.h"
#include "audit/facts.h"
#include "tools/link/link.h"

namespace slipstream {

// Used on the thread of the catalog, for one audit.
class LinkedGroups {
 public:
  // All outlive this. REQUIRES: link.copies_groups(); `facts` has all its topics, with their notes.
  LinkedGroups(TaskGroup& owner, Link& link, AuditFacts& facts);
  ~LinkedGroups() { tasks_.Cancel(); }

  // Adds the source's groups that have offsets in partitions with a note. Call it before the copy is asked.
  // One that the source hides gets an error, if the user has named it or the link has carried it to `target`.
  asio::awaitable<void> Read(AuditedCluster& target);
  void AddMissingNames();  // groups that the user has named, and that Read has not found
  // Allows for commits that were copied since Read, and for those beyond the source's end. Call it last.
  asio::awaitable<void> Complete();

 private:
  asio::awaitable<GroupsWithOffsets> ReadSource();
  asio::awaitable<void> AddHidden(Admin& target);
  GroupFacts FactsOf(const FetchedOffsetsOfGroup& group);

  TaskGroup tasks_;
  Link& link_;
  AuditFacts& facts_;
  Admin source_;
  std::map<std::string, const TopicFacts*> by_source_name_, by_copy_name_;
  std::set<std::string> found_;
};

}  // namespace slipstream
