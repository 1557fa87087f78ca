#include "link/topics/state_groups.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/status.h"
#include "session/admin/request_parts.h"

namespace slipstream {

// For DivideAmongRequests. The coordinator writes a request as one batch, and a topic's metadata has up to 4 kB.
static size_t WeightInRequest(const OffsetCommitTopic& topic) { return 9 + topic.partitions.size(); }

asio::awaitable<absl::Status> StoreInGroup(Admin& target, std::string group, std::vector<OffsetCommitTopic> topics) {
  absl::Status result;
  std::vector<std::vector<OffsetCommitTopic>> requests = DivideAmongRequests(std::move(topics));
  for (std::vector<OffsetCommitTopic>& some : requests) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto refused, co_await target.CommitOffsets(group, std::move(some), /*keep=*/true));
    if (!refused.empty())
      result = target.GroupRefusal(group, absl::StrCat("writing group ", group), refused.front().error);
  }
  co_return result;
}

}  // namespace slipstream
