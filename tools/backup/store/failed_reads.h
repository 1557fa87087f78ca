// What a failed read says about its object.
#pragma once

#include <absl/status/status.h>

namespace slipstream {

// Returns true if the store works, but cannot deliver this object. The caller continues with the others.
inline bool IsLost(const absl::Status& read) { return absl::IsNotFound(read) || absl::IsDataLoss(read); }

// Returns true if the object must first be retrieved from the store's archive. Archived records are not lost. Any other
// archived object is, until it is retrieved.
bool IsArchived(const absl::Status& read);

// Returns kDataLoss for an error of the disk that repeats while other objects can be read.
absl::Status BadSectorError(const absl::Status& cause);
bool IsBadSector(const absl::Status& read);

}  // namespace slipstream
