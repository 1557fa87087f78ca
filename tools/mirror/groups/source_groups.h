// Reads the offsets of the selected groups from all brokers of the source, and warns of groups that are left out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fetcher/follow_notice.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// Used on one thread.
class SourceGroups {
 public:
  // Gets the groups of each broker as soon as that has responded. Calls overlap.
  using Sink = std::function<asio::awaitable<void>(std::vector<FetchedOffsetsOfGroup>)>;

  // All outlive this.
  SourceGroups(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
               const std::function<void(const FollowNotice&)>& notice);

  // Returns why groups may be missing. One call at a time; `sink` outlives it.
  asio::awaitable<absl::Status> ReadAll(const Sink& sink);
  // Leaves out the brokers that have not responded to an earlier call yet.
  asio::awaitable<void> ReadFromFreeBrokers(const Sink& sink);

  // ReadAll asks for these by name if no broker lists them, as for named groups and those that it has found before.
  void Expect(const std::vector<std::string>& groups) { expected_.insert(groups.begin(), groups.end()); }
  const std::set<std::string>& expected() const { return expected_; }
  // Warns if the last ReadAll has found no group. `has_worked`: that and all that followed had no error.
  void ReportNoGroups(bool has_worked);
  Admin& admin() { return admin_; }

 private:
  asio::awaitable<GroupsWithOffsets> ReadAt(BrokerId broker, const Admin::GroupFilter& is_wanted);
  void ReportShareGroup(const std::string& group);
  // Gives each warning of ExplainGroupSelection once.
  void ReportSelection(const std::vector<std::string>& listed);
  // Warns of each pattern that matches no group, in the first pass that finds groups.
  void ReportMisses(const std::vector<std::string>& listed);

  asio::io_context& io_;
  const MirrorConfig& config_;
  const std::function<void(const FollowNotice&)>& notice_;
  Admin admin_;
  std::map<BrokerId, int> reads_;        // that are under way
  std::set<std::string> expected_;       // the source had them before, or the target has them
  std::set<std::string> share_groups_;   // that were reported
  std::set<std::string> reported_;       // subjects of ExplainGroupSelection
  std::optional<size_t> listed_groups_;  // when they were last looked for
  bool has_found_any_ = false;
  bool has_sought_misses_ = false;
  bool lacks_groups_ = false;  // as reported
};

}  // namespace slipstream
