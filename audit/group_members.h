// Finds out which groups of a cluster have members.
#pragma once

#include <set>
#include <string>

#include "session/admin/admin.h"

namespace slipstream {

// Returns those of `groups` that have members now. Errors are those of Admin.
asio::awaitable<absl::StatusOr<std::set<std::string>>> FindGroupsWithMembers(Admin& cluster,
                                                                             std::set<std::string> groups);

}  // namespace slipstream
