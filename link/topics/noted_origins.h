// Finds out where the topics of a cluster came from: by the notes of links and mirrors, and by how a link's copies
// look.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "mirror/position/link_origin.h"
#include "session/admin/admin.h"

namespace slipstream {

// A link keeps what must outlast its disk as committed offsets in the target, with their metadata: in this group, and
// in kSettingsGroup (stored_settings.h).
inline constexpr char kPromotedGroup[] = "slipstream-mirror-promoted";  // promoted_notes.h

struct NotedOrigin {
  std::string topic;            // its name in the cluster that it came from; "": the note does not say
  std::chrono::sys_seconds at;  // when it was being copied, by the clock of the link or mirror
  bool operator==(const NotedOrigin&) const = default;
};
using OriginsOfTopic = std::map<std::string, NotedOrigin>;  // by cluster id

// Returns the line that a link stores with the source's settings of a copy, for ten years.
std::string PrintOriginLine(const std::string& cluster, const NotedOrigin& origin);
// Returns what the metadata of an offset in one of the groups of links and mirrors says; nothing for other groups.
OriginsOfTopic ParseNotedOrigins(absl::string_view group, absl::string_view metadata);

struct NotedOrigins {
  std::map<std::string, OriginsOfTopic> by_topic;
  absl::Status incomplete;  // why notes may be missing
};
// Reads only groups that the cluster lists to this client.
asio::awaitable<NotedOrigins> ReadNotedOrigins(Admin& cluster);

// Returns those of `topics` that a link of any release copies into the cluster, or would if it ran: only their first
// replica is in sync, and they have the settings of copies.
asio::awaitable<absl::StatusOr<std::set<std::string>>> FindCopiesOfLinks(Admin& cluster,
                                                                         std::vector<std::string> topics);

}  // namespace slipstream
