// What still holds after an entry of the catalog is lost. Each later entry has the whole mark or tail of the partitions
// that it changes, so only the others may be out of date. Pure.
#pragma once

#include "tools/backup/catalog_entry.h"

namespace slipstream {

// Marks a restore point that came after a lost entry as one that may lack records of any partition.
void DoubtRestorePoint(RestorePointSummary& summary);
void DoubtRestorePoint(RestorePoint& restore_point);

// Makes the tails safe for a writer to continue. Each gets a branch that no lost entry can have used.
void BranchOffAllTails(CatalogHead& head);

}  // namespace slipstream
