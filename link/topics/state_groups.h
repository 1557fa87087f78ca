// The groups in which a link keeps what must outlast its disk: as committed offsets in the target, with their metadata.
#pragma once

#include <string>
#include <vector>

#include "session/admin/admin.h"

namespace slipstream {

inline constexpr char kSettingsGroup[] = "slipstream-mirror-settings";  // stored_settings.h
inline constexpr char kPromotedGroup[] = "slipstream-mirror-promoted";  // promoted_notes.h

// Commits for ten years. Each topic is stored whole or not at all, and one that is refused keeps no other out.
asio::awaitable<absl::Status> StoreInGroup(Admin& target, std::string group, std::vector<OffsetCommitTopic> topics);

}  // namespace slipstream
